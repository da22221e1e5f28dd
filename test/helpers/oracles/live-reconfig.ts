/*
 * Sends random membership changes to a real ensemble without any check, and compares the outcome with the quorum
 * checker's prediction: whether the leader can commit the change, and which failures then stop the ensemble.
 */
import { expect } from 'vitest'
import { type Session, withSession } from '../../../src/net/client/session.ts'
import { entriesOf, lineOf } from '../../../src/operations/reconfig/observe/current-state.ts'
import { checkPlan, type QuorumPlan } from '../../../src/quorum/check-plan.ts'
import { type ParsedMembership, parseMembership } from '../../../src/quorum/membership.ts'
import { votersOf } from '../../../src/quorum/quorum.ts'
import type { TestEnsemble } from '../servers/ensemble.ts'

const WAIT = { timeout: 120_000, interval: 200 }
const SERVING_STATES = ['leading', 'following', 'observing']

type Open = <T>(work: (session: Session) => Promise<T>) => Promise<T>

export interface RandomChange {
  readonly from: ParsedMembership
  readonly to: ParsedMembership
  readonly down: readonly number[]
}

/** Picks a role for each server. Half of the changes have one server down, and a quarter use groups and weights. */
export function randomChange(from: ParsedMembership, random: () => number): RandomChange {
  const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)]!
  const ids = [...from.servers.keys()].sort((a, b) => a - b)
  let roles: string[]
  do roles = ids.map(() => pick(['participant', 'participant', 'participant', 'observer']))
  while (roles.filter((role) => role === 'participant').length < 2)
  const servers = ids.map((id, i) => lineOf(from, id).replace(/:(?:participant|observer);/, `:${roles[i]};`))
  const grouped = random() < 0.25
  const voters = ids.filter((_, i) => roles[i] === 'participant')
  const groups = [`group.1=${voters.join(':')}`, `weight.${pick(voters)}=2`]
  const down = random() < 0.5 ? [] : [pick(ids)]
  return { from, to: parseMembership([...servers, ...(grouped ? groups : [])]), down }
}

const planOf = ({ from, to, down }: RandomChange): QuorumPlan => ({
  from,
  steps: [{ kind: 'reconfig', to }],
  down,
  behind: [],
  empty: [],
  emptyReturns: false,
})

/** Returns the outcome: `refused`, `stopped before`, or `stopped by N` for the number of failures that it took. */
export async function tryChange(
  ensemble: TestEnsemble,
  change: RandomChange,
  auth: { scheme: string; credentials: string },
) {
  const { from, to, down } = change
  const states = async () => new Map((await ensemble.observe()).servers.map(({ id, state }) => [id, state]))
  const alive = async (lost: readonly number[]) =>
    [...(await states())].filter(([id]) => !lost.includes(id)).map(([, state]) => state)
  const allServe = (list: readonly string[]) =>
    list.includes('leading') && list.every((state) => SERVING_STATES.includes(state))
  const open: Open = (work) => withSession({ connect: ensemble.connect, timeoutMs: 20_000, auth }, work)

  await expect.poll(() => alive([]), WAIT).toSatisfy(allServe)
  if (down.length > 0) await ensemble.kill(...down)
  const title = `${entriesOf(from)} to ${entriesOf(to)} without ${down}`
  const before = checkPlan({ ...planOf(change), failures: 0 }).counterexample
  if (before?.step === 0) {
    await expect
      .poll(() => alive(down), { ...WAIT, message: title })
      .toSatisfy((list) => list.every((one: string) => one === 'looking'))
    await ensemble.start(...down)
    return 'stopped before'
  }
  await expect.poll(() => alive(down), WAIT).toSatisfy(allServe)
  const { version } = await open((session) => session.config())
  const members = entriesOf(to).join(',')
  const outcome = await open((session) => session.reconfig({ joining: null, leaving: null, members, version })).then(
    () => 'done',
    ({ code }) => code as string,
  )
  if (before !== null) {
    expect(outcome, title).toBe('server.new-config-no-quorum')
    if (down.length > 0) await ensemble.start(...down)
    return 'refused'
  }
  expect(['done', 'server.outcome-unknown'], title).toContain(outcome)
  const versionNow = () => open((session) => session.config().then((read) => read.version)).catch(() => 0n)
  await expect.poll(versionNow, WAIT).toBeGreaterThan(version)
  await expect.poll(() => alive(down), WAIT).toSatisfy(allServe)

  // Kills all but one server of the smallest set that stops the ensemble, and then the last. The plan must print that
  // set.
  const lost = checkPlan({ ...planOf(change), from: to, steps: [], failures: votersOf(to).length }).counterexample!.lost
  const printed = checkPlan(planOf(change)).counterexample
  if (printed?.phase === 'after') expect(printed.lost, title).toEqual(lost)
  const [first, ...others] = lost
  if (others.length > 0) await ensemble.kill(...others)
  const write = () => open((session) => session.create(`/model-${Math.random()}`, null)).catch(() => null)
  await expect.poll(write, { ...WAIT, message: `${title}: without ${others}` }).not.toBe(null)
  await ensemble.kill(first!)
  await expect
    .poll(() => alive([...down, ...lost]), { ...WAIT, message: `${title}: without ${lost}` })
    .toSatisfy((list) => list.every((one: string) => one === 'looking'))
  await ensemble.start(...new Set([...down, ...lost]))
  return `stopped by ${lost.length}`
}
