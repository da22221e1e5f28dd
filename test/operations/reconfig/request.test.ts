import { describe, expect, test } from 'vitest'
import type { ConfigRead, ReconfigRequest, Session } from '../../../src/net/client/session.ts'
import type { ObservedMember } from '../../../src/net/observe/model.ts'
import { request } from '../../../src/operations/reconfig/apply/request.ts'
import type { ReconfigStep } from '../../../src/operations/reconfig/plan/plan.ts'
import type { Sessions } from '../../../src/operations/reconfig/sessions.ts'
import { parseMembership } from '../../../src/quorum/membership.ts'
import { type ErrorCode, ZkopsError } from '../../../src/support/errors.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

const time = useTestClock()

const line = (id: number) => `server.${id}=zk${id}:2888:3888:participant;0.0.0.0:2181`
const OLD = [1, 2, 3].map(line)
const NEW = [1, 2, 3, 4].map(line)
const STEP: ReconfigStep = { joining: line(4), leaving: null, members: null, to: parseMembership(NEW) }

/** What the ensemble does with a request, and what of it the caller sees. */
interface Answer {
  readonly carriedOut: boolean
  readonly error: ErrorCode | null
}

/** A server side that holds one configuration and answers as the script says; then honestly. */
function ensemble(
  script: readonly Answer[],
  reads: readonly ErrorCode[] = [],
  members: readonly ObservedMember[] = [],
) {
  const state = { version: 5n, lines: OLD, sent: [] as ReconfigRequest[] }
  const answers = [...script]
  const failures = [...reads]
  const fail = (code: ErrorCode) => {
    throw new ZkopsError(code, `scripted: ${code}`)
  }
  const read = (): ConfigRead => ({
    text: [...state.lines, `version=${state.version.toString(16)}`].join('\n'),
    version: state.version,
  })
  const session = {
    sync: async () => {
      const failure = failures.shift()
      if (failure !== undefined) fail(failure)
    },
    config: async () => read(),
    reconfig: async (sent: ReconfigRequest) => {
      state.sent.push(sent)
      if (sent.version !== state.version) return fail('server.bad-version')
      const answer = answers.shift() ?? { carriedOut: true, error: null }
      if (answer.carriedOut) Object.assign(state, { lines: NEW, version: state.version + 10n })
      return answer.error === null ? read() : fail(answer.error)
    },
  } as unknown as Session
  const open = (work: (session: Session) => unknown) => work(session)
  const sessions = { with: open, withAuthorizedMember: open } as unknown as Sessions
  const observe = async () => ({ members, membership: null })
  return {
    state,
    run: () => request(STEP, 5n, { sessions, observe, signal: new AbortController().signal }),
  }
}

const LOST: readonly ErrorCode[] = [
  'server.connection-loss',
  'server.outcome-unknown',
  'server.timeout',
  'server.session-expired',
  'server.refused',
]

describe('a lost response', () => {
  test.each(LOST)('%s although the request was applied', async (error) => {
    const { run, state } = ensemble([{ carriedOut: true, error }], ['server.connection-loss'])
    expect((await run()).version).toBe(15n)
    expect(state.sent.length).toBe(1)
  })

  test.each(LOST)('%s and the request was not applied: it is resent with the same version', async (error) => {
    const { run, state } = ensemble([
      { carriedOut: false, error },
      { carriedOut: false, error },
    ])
    expect((await run()).version).toBe(15n)
    expect(state.sent.map(({ version }) => version)).toEqual([5n, 5n, 5n])
  })

  test('the request takes effect while it is being resent', async () => {
    const { run, state } = ensemble([{ carriedOut: false, error: 'server.connection-loss' }])
    time.after(50, () => Object.assign(state, { lines: NEW, version: 9n }))
    expect((await run()).version).toBe(9n)
  })

  test('waits for another change that is in progress', async () => {
    const { run } = ensemble([{ carriedOut: false, error: 'server.reconfig-in-progress' }])
    expect((await run()).version).toBe(15n)
  })
})

describe('refusals', () => {
  test('a concurrent change is refused with the new version', async () => {
    const { run, state } = ensemble([])
    Object.assign(state, { lines: OLD.slice(0, 2), version: 7n })
    await expect(run()).rejects.toMatchObject({
      code: 'refused.moved',
      message: expect.stringContaining('version is now 0x7, but the plan expects 0x5'),
      hint: expect.stringContaining('server.2=zk2'),
    })
  })

  test('an identical concurrent change counts as success', async () => {
    const { run, state } = ensemble([])
    Object.assign(state, { lines: [...NEW].reverse(), version: 7n })
    expect((await run()).version).toBe(7n)
  })

  test.each<[ErrorCode, string]>([
    ['server.reconfig-disabled', 'refused.reconfig-disabled'],
    ['server.unimplemented', 'refused.standalone'],
    ['server.bad-arguments', 'refused.bad-arguments'],
    ['server.marshalling-error', 'refused.bad-arguments'],
    ['server.new-config-no-quorum', 'refused.no-quorum'],
    ['server.no-auth', 'refused.not-authorised'],
  ])('%s', async (error, code) => {
    const { run, state } = ensemble([{ carriedOut: false, error }])
    await expect(run()).rejects.toMatchObject({ code, hint: expect.stringMatching(/\.$/) })
    expect(state.sent.length).toBe(1)
  })
})

describe('a request after which no session can be opened', () => {
  const failure = (unreached: boolean) => {
    const members = [1, 2, 3].map(
      (id): ObservedMember => ({
        address: { id, host: `zk${id}`, clientPort: 2181, securePort: null, admin: null, role: 'participant' },
        answer: null,
        failures: [{ source: '4lw', code: unreached ? 'server.timeout' : 'server.refused', message: '', unreached }],
      }),
    )
    const reads = new Array<ErrorCode>(1000).fill('server.timeout')
    return ensemble([{ carriedOut: true, error: 'server.timeout' }], reads, members)
      .run()
      .catch((error) => error)
  }

  test('an unreachable ensemble is reported as unknown, without advice to start members', async () => {
    const { code, message, hint } = await failure(true)
    expect(code).toBe('stopped.undecided')
    expect(message).toContain('no member can be reached from here; the state is unknown')
    expect(`${message} ${hint}`).not.toMatch(/start|0x5|recover/i)
    expect(hint).toContain('zkops reconfig resume')
  })

  test('members that refuse connections are down, and recover is named', async () => {
    expect((await failure(false)).hint).toMatch(/^Start the voters that are down.*zkops help recover/)
  })
})
