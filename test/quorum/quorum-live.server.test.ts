import { describe, expect, onTestFinished, test } from 'vitest'
import { type Session, withSession } from '../../src/net/client/session.ts'
import { type CurrentState, entriesOf } from '../../src/operations/reconfig/observe/current-state.ts'
import { planReconfig } from '../../src/operations/reconfig/plan/plan.ts'
import type { DesiredChange } from '../../src/operations/reconfig/plan/wanted.ts'
import { checkPlan } from '../../src/quorum/check-plan.ts'
import { counterexampleText } from '../../src/quorum/counterexample.ts'
import { type ParsedMembership, parseMembership } from '../../src/quorum/membership.ts'
import type { SandboxStatus } from '../../src/sandbox/observe.ts'
import { scenarioReleases } from '../helpers/runner/sample.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const WAIT = { timeout: 60_000, interval: 200 }

/** What planner and checker say, against what servers do. */
describe.each(scenarioReleases(['3.5.10', '3.6.4', '3.7.2', '3.8.6', '3.9.7', '3.10.0'], ['3.9.7']))(
  'an ensemble of %s',
  (zookeeper) => {
    let ensemble: TestEnsemble
    let auth: { scheme: string; credentials: string }
    /** Each test changes the membership, and so gets its own ensemble. */
    async function start(size: { members: number; observers?: number }): Promise<void> {
      ensemble = await startEnsemble({ zookeeper, ...size })
      onTestFinished(() => ensemble.down())
      auth = { scheme: 'digest', credentials: `super:${await ensemble.password()}` }
    }

    const states = async () => (await ensemble.observe()).servers.map(({ state }) => state)
    const open = <T>(work: (session: Session) => Promise<T>) =>
      withSession({ connect: ensemble.connect, timeoutMs: 20_000, auth }, work)
    const membershipIn = (text: string) =>
      parseMembership(text.split('\n').filter((line) => /^(server|group|weight)\./.test(line)))

    const seenAs = (state: SandboxStatus['servers'][number]['state']) =>
      state === 'leading' ? 'leader' : state === 'following' ? 'follower' : state === 'observing' ? 'observer' : null

    async function present(): Promise<CurrentState> {
      const { text, version } = await open((session) => session.config())
      const { servers } = await ensemble.observe()
      const seen = servers.map(({ id, state }) => {
        const connectedAs = seenAs(state)
        return [id, { runs: connectedAs !== null, synced: connectedAs !== null, connectedAs }] as const
      })
      const membership = membershipIn(text)
      return {
        ensemble: 'test',
        version,
        membership,
        seen: new Map(seen),
        retired: new Set(),
        standaloneEnabled: false,
      }
    }

    /** Sends each request when what it needs is there; the configuration behind the last. */
    async function carryOut(wanted: DesiredChange, ready: (step: number) => Promise<void> = async () => {}) {
      const { requests, refused } = planReconfig(wanted, await present())
      expect(refused).toBe(null)
      let last: ParsedMembership | undefined
      for (const [i, { joining, leaving, members, to }] of requests.entries()) {
        await ready(i)
        const { version } = await open((session) => session.config())
        const text = await open((session) => session.reconfig({ joining, leaving, members, version })).then(
          (config) => config.text,
          (error) => {
            // a member that changes drops its clients, the answer with them: whether it is done stands in the configuration
            if (error.code !== 'server.outcome-unknown') throw error
            return changed(version)
          },
        )
        last = membershipIn(text)
        expect(entriesOf(last)).toEqual(entriesOf(to))
      }
      return last!
    }

    async function changed(from: bigint): Promise<string> {
      let config = await open((session) => session.config())
      await expect
        .poll(async () => (config = await open((session) => session.config())).version, WAIT)
        .toBeGreaterThan(from)
      return config.text
    }

    test('an observer becomes a voter in two steps, a voter leaves and comes back', async () => {
      await start({ members: 3, observers: 1 })
      const following = (id: number) =>
        expect.poll(async () => (await states())[id - 1], WAIT).toMatch(/^(following|leading)$/)
      await carryOut({ kind: 'role', id: 4, role: 'participant' }, async (step) => {
        if (step === 1) await following(4)
      })
      await expect
        .poll(states, WAIT)
        .toSatisfy((all: string[]) => all.filter((state) => state === 'following').length === 3)
      const before = await present()
      const leaving = [...before.seen].find(([, { connectedAs }]) => connectedAs === 'follower')![0]
      await carryOut({ kind: 'remove', ids: [leaving] })
      const line = entriesOf(before.membership).find((entry) => entry.startsWith(`server.${leaving}=`))!
      await following(leaving)
      expect(entriesOf(await carryOut({ kind: 'add', servers: [line] }))).toEqual(entriesOf(before.membership))
    })

    test('the server rejects new voters that are down if the checker predicts no commit', async () => {
      await start({ members: 3 })
      const { membership, version } = await present()
      const dead = [11, 12, 13, 14, 15].map(
        (id) => `server.${id}=127.0.0.1:${id}:${id + 100}:participant;127.0.0.1:${id + 200}`,
      )
      const to = parseMembership([...entriesOf(membership), ...dead])
      const given = { from: membership, steps: [{ kind: 'reconfig', to } as const], down: [11, 12, 13, 14, 15] }
      const verdict = checkPlan({ ...given, behind: [], empty: [], emptyReturns: false })
      expect(verdict.counterexample).toMatchObject({ kind: 'undecided', step: 1 })
      await open(async (session) => {
        const request = { joining: dead.join(','), leaving: null, members: null, version }
        await expect(session.reconfig(request)).rejects.toMatchObject({ code: 'server.new-config-no-quorum' })
      })
    })

    test('the server accepts voters that are down, and the predicted failure stops the ensemble', async () => {
      await start({ members: 4 })
      const { membership, version } = await present()
      const dead = [11, 12].map((id) => `server.${id}=127.0.0.1:${id}:${id + 100}:participant;127.0.0.1:${id + 200}`)
      const to = parseMembership([...entriesOf(membership), ...dead])
      const given = { from: membership, steps: [{ kind: 'reconfig', to } as const], down: [11, 12] }
      const { counterexample } = checkPlan({ ...given, behind: [], empty: [], emptyReturns: false })
      expect(counterexampleText(counterexample!, (id) => `zk${id}`)).toBe(
        'after step 1, losing zk1 stops the ensemble: 4 of 6 voters needed, zk11 and zk12 are down',
      )
      const [first] = counterexample!.lost
      expect(membership.servers.get(first!)).toBe('participant')
      await open((session) => session.reconfig({ joining: dead.join(','), leaving: null, members: null, version }))
      await ensemble.kill(...counterexample!.lost)
      const left = async () => (await states()).filter((_, i) => !counterexample!.lost.includes(i + 1))
      await expect.poll(left, WAIT).toEqual(['looking', 'looking', 'looking'])
      await ensemble.start(...counterexample!.lost)
      await expect.poll(states, WAIT).toSatisfy((all: string[]) => all.includes('leading'))
    })
  },
)
