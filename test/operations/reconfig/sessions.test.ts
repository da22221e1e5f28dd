import { afterAll, beforeEach, describe, expect, test, vi } from 'vitest'
import type { Target } from '../../../src/ensemble/inventory/target.ts'
import type { Session, SessionOptions } from '../../../src/net/client/session.ts'
import type { MemberResponse, ObservedMember } from '../../../src/net/observe/model.ts'
import { identifyMember } from '../../../src/operations/reconfig/observe/identify.ts'
import { type Sessions, sessionsFor } from '../../../src/operations/reconfig/sessions.ts'
import { type ErrorCode, ZkopsError } from '../../../src/support/errors.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

const opened = { at: [] as string[], session: (_connect: string): unknown => ({}) }
replaceExports(await import('../../../src/net/client/session.ts'), {
  withSession: async ({ connect }: SessionOptions, work: (session: unknown) => unknown) => {
    opened.at.push(connect)
    return work(opened.session(connect))
  },
})
vi.stubEnv('ZKOPS_PASSWORD', 'secret')
afterAll(() => vi.unstubAllEnvs())
beforeEach(() => {
  opened.at = []
})

const fail = (code: ErrorCode) => {
  throw new ZkopsError(code, code)
}

describe('a request that needs permissions', () => {
  const target = {
    connect: [1, 2, 3].map((port) => ({ host: 'zk', port })),
    servers: [],
    timeoutMs: 100,
    tls: null,
    auth: { scheme: 'digest', user: 'super', password: { kind: 'environment', variable: 'ZKOPS_PASSWORD' } },
  } as unknown as Target
  const sessions = (of: Target = target): Promise<Sessions> =>
    sessionsFor(of, () => Promise.reject(new Error('asked')), new AbortController().signal)
  const send = async (answers: Readonly<Record<string, ErrorCode>>, of?: Target) => {
    opened.session = (connect) => ({ sync: async () => (answers[connect] && fail(answers[connect])) || connect })
    return (await sessions(of)).withAuthorizedMember((session: Session) => session.sync('/'))
  }

  test('goes to another member when the first does not know the superuser', async () => {
    const answers = { 'zk:1,zk:2,zk:3': 'server.no-auth', 'zk:1': 'server.refused' } as const
    expect(await send(answers)).toBe('zk:2')
  })
  test('is not sent to another member if it may have been applied', async () => {
    const answers = { 'zk:1,zk:2,zk:3': 'server.no-auth', 'zk:1': 'server.connection-loss' } as const
    await expect(send(answers)).rejects.toMatchObject({ code: 'server.connection-loss' })
    expect(opened.at).toEqual(['zk:1,zk:2,zk:3', 'zk:1'])
  })
  test('is refused if all members deny it, and immediately without a login', async () => {
    const all = Object.fromEntries(
      ['zk:1,zk:2,zk:3', 'zk:1', 'zk:2', 'zk:3'].map((at) => [at, 'server.no-auth'] as const),
    )
    await expect(send(all)).rejects.toMatchObject({ code: 'server.no-auth' })
    expect(opened.at.length).toBe(4)
    await expect(send(all, { ...target, auth: null })).rejects.toMatchObject({ code: 'server.no-auth' })
    expect(opened.at.length).toBe(5)
  })
})

describe('a server that answers only srvr', () => {
  const member = (answer: Partial<MemberResponse>) =>
    ({
      address: {},
      answer: { state: 'following', id: null, membership: null, ...answer },
    }) as unknown as ObservedMember
  const session = (config: () => Promise<unknown>) => ({ id: BigInt.asIntN(64, 0xc8_00_00_12_34_56_78_9an), config })
  const at = (own: unknown) => ({
    at: (_: ObservedMember, work: (session: Session) => unknown) => work(own as Session),
  })
  const text = 'server.1=zk1:2888:3888:participant;0.0.0.0:2181\nversion=100000000'

  test('is identified through a session id and its configuration znode', async () => {
    const { answer } = await identifyMember(member({}), at(session(async () => ({ text }))) as Sessions)
    expect([answer!.id, answer!.membership!.version]).toEqual([200, 0x100000000n])
  })
  test('is identified even without a stored configuration', async () => {
    const { answer } = await identifyMember(member({}), at(session(async () => fail('server.no-node'))) as Sessions)
    expect([answer!.id, answer!.membership]).toEqual([200, null])
  })
  test('is left unchanged if it accepts no session or is not serving', async () => {
    const shut = { at: async () => fail('server.timeout') } as unknown as Sessions
    expect((await identifyMember(member({}), shut)).answer!.id).toBe(null)
    const never = { at: () => Promise.reject(new Error('asked')) } as unknown as Sessions
    expect((await identifyMember(member({ state: 'looking' }), never)).answer!.id).toBe(null)
  })
})
