/* Reads the sessions and the tree of a real ensemble. */
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { type Session, withSession } from '../../../src/net/client/session.ts'
import type { TestEnsemble } from '../servers/ensemble.ts'

const WAIT_MS = 30_000

/** Returns the sorted ids of the sessions that are connected to any reachable member. */
export async function connectedSessions({ status }: TestEnsemble): Promise<readonly string[]> {
  const responses = await Promise.all(
    status.servers.map(({ clientPort }) =>
      fourLetterCommand('127.0.0.1', clientPort, 'cons', { timeoutMs: 5000 }).catch(() => ''),
    ),
  )
  return responses.flatMap((text) => text.match(/sid=0x[0-9a-f]+/g) ?? []).sort()
}

/** Returns the ids of all sessions that `dump` lists, whether they are connected or not. */
export async function allSessions({ status }: TestEnsemble): Promise<readonly string[]> {
  const responses = await Promise.all(
    status.servers.map(({ clientPort }) =>
      fourLetterCommand('127.0.0.1', clientPort, 'dump', { timeoutMs: 5000 }).catch(() => ''),
    ),
  )
  return [...new Set(responses.flatMap((text) => text.match(/^\t0x[0-9a-f]+$/gm) ?? []))].sort()
}

/** Lists every path with its czxid, mzxid and version, so that equal trees give equal lists. */
export async function treeOf({ connect }: TestEnsemble): Promise<readonly string[]> {
  return withSession({ connect, timeoutMs: WAIT_MS }, async (session) => {
    await session.sync('/')
    return (await subtree(session, '/')).toSorted()
  })
}

async function subtree(session: Session, path: string): Promise<string[]> {
  const stat = await session.exists(path)
  if (stat === null || path === '/zookeeper') return []
  const { names } = await session.children(path)
  const children = await Promise.all(names.map((name) => subtree(session, `${path === '/' ? '' : path}/${name}`)))
  return [`${path} ${stat.czxid} ${stat.mzxid} ${stat.version}`, ...children.flat()]
}
