/* Rollbacks of real servers, as a restore of volume snapshots causes them. */
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { withSession } from '../../../src/net/client/session.ts'
import type { TestEnsemble } from './ensemble.ts'

export interface Written {
  /** The zxid and time of the last create. */
  readonly zxid: bigint
  readonly timeMs: number
}

/** Creates a znode with `count` children, in a session of its own. */
export function writeZnodes(connect: string, parent: string, count: number): Promise<Written> {
  return withSession({ connect, timeoutMs: 30_000, routes: null }, async (session) => {
    let path = await session.create(parent, null)
    for (let i = 0; i < count; i++) path = await session.create(`${parent}/n${i}`, Buffer.from(parent))
    const { czxid, ctime } = (await session.exists(path))!
    return { zxid: czxid, timeMs: Number(ctime) }
  })
}

/**
 * Copies the files of these servers, or of all, into `directory`. The result stops all servers, puts the copies back,
 * and starts these servers.
 */
export function copyVolumes(ensemble: TestEnsemble, directory: string, ...ids: number[]): () => Promise<void> {
  const servers = ensemble.status.servers.filter(({ id }) => ids.length === 0 || ids.includes(id))
  const directories = [...new Set(servers.flatMap(({ dataDir, logDir }) => [dataDir, logDir]))].map((one) =>
    join(one, 'version-2'),
  )
  for (const [i, dir] of directories.entries()) cpSync(dir, join(directory, String(i)), { recursive: true })
  return async () => {
    await ensemble.kill()
    for (const [i, dir] of directories.entries()) {
      rmSync(dir, { recursive: true })
      cpSync(join(directory, String(i)), dir, { recursive: true })
    }
    await ensemble.start(...ids)
  }
}
