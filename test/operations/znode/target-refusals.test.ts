/* The refusals of a change that has reached the wrong servers. The session and the server are MOCKS. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Connection } from '../../../src/change/znodes/connection.ts'
import { withLiveSession } from '../../../src/ensemble/session.ts'
import { targetRefusal } from '../../../src/operations/znode/change/target-refusal.ts'
import { otherOriginReason } from '../../../src/operations/znode/restore-origin.ts'
import { ZkopsError } from '../../../src/support/errors.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { openOfflineTree } from '../../helpers/commands/open-input.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { fakeMember } from '../../helpers/mocks/fake-member.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

replaceExports(await import('../../../src/ensemble/access.ts'), {
  accessOf: async ({ sasl }: { sasl?: object }) => ({ sasl: sasl ?? null }),
})
replaceExports(await import('../../../src/net/client/session.ts'), {
  withSession: async ({ sasl }: { sasl: object | null }, work: (session: object) => unknown) => {
    if (sasl !== null) throw new ZkopsError('server.auth-failed', 'the server rejected the credentials')
    return work({ id: 1n })
  },
})
replaceExports(await import('../../../src/support/own-sessions.ts'), { recordOwnSession: () => {} })

const { signal } = new AbortController()
const VOTERS = 'server.1=zk1:2888:3888\nserver.2=zk2:2888:3888'
const TARGET = { source: { kind: 'connect' }, servers: [], connect: [{ host: '127.0.0.1', port: 1 }], chroot: null }

/** A server with this /zookeeper/config and the znode /app. */
function connectionTo(config: string, port = 1, stat = { czxid: 7n, ctime: 7 }): Connection {
  const session = {
    id: 1n << 56n,
    config: async () => ({ text: config }),
    children: async () => ({ names: ['app'] }),
    acl: async () => ({ acl: [], stat }),
  }
  return {
    target: { ...TARGET, timeoutMs: 30_000 },
    login: { connect: `127.0.0.1:${port}`, timeoutMs: 30_000, tls: null, routes: null },
    signal,
    real: (path: string) => path,
    session: () => session,
    read: (request: (session: object) => unknown) => request(session),
  } as unknown as Connection
}

test.each([
  ['standalone', VOTERS, [], 'refused.split-off'],
  ['standalone', VOTERS, ['split-off'], undefined],
  ['standalone', 'server.1=zk1:2888:3888', [], undefined],
  ['standalone', '', [], undefined],
  ['follower', VOTERS, [], undefined],
])('a %s server that stores %j, with %j accepted: %s', async (mode, config, accept, code) => {
  await using server = await fakeMember({ kind: 'words', words: { srvr: `Zookeeper version: 3.9.5\nMode: ${mode}\n` } })
  expect((await targetRefusal(connectionTo(config, server.port), accept))?.code).toBe(code)
})

test('the backup of a standalone server belongs to the servers that share a znode or its host', async () => {
  const location = join(scratchDirectory(), 'snapshot.1')
  writeFileSync(location, snapshot([...BASE, node('/app')]))
  const tree = await openOfflineTree({ location, juteMaxbuffer: 1_048_575, signal, progress: noProgress })
  const reasonAt = (connection: Connection, host: string) =>
    otherOriginReason(connection, { tree, path: '/app', sourceHosts: [host] })
  const { stat } = await tree.stat('/app')

  expect(await reasonAt(connectionTo(VOTERS), '127.0.0.1')).toBe('the backup is of a standalone server')
  expect(await reasonAt(connectionTo(''), '127.0.0.2')).toContain('the backup is of 127.0.0.2')
  expect(await reasonAt(connectionTo(''), '127.0.0.1')).toBeUndefined()
  expect(await reasonAt(connectionTo(VOTERS, 1, stat), '127.0.0.2')).toBeUndefined()
})

test('only a read continues after the default login has failed', async () => {
  const found = { target: { ...TARGET, auth: null, sasl: {}, hostCredentials: 'default' }, findings: [] }
  const open = (context: object) => withLiveSession(found, { signal, ...context }, async () => 'anonymous')
  await expect(open({})).rejects.toMatchObject({ code: 'refused.login' })
  expect([await open({ readOnly: true }), await open({ onlyReads: true })]).toEqual(['anonymous', 'anonymous'])
})
