/* Properties of the verdict on the quorum, over every combination of member states. */
import { expect, test } from 'vitest'
import { memberHealth } from '../../../src/ensemble/member-status.ts'
import { overviewOf } from '../../../src/ensemble/overview.ts'
import { markCutOff, markUnreachable } from '../../../src/ensemble/reachability.ts'
import { type ObservedMember, stateOf } from '../../../src/net/observe/model.ts'
import { explainedBy, withMissingContainers } from '../../../src/net/observe/platform-state.ts'
import type { PlatformState } from '../../../src/net/platform/model.ts'
import { judge, statusOf } from '../../../src/operations/health/judge.ts'
import { chosenRules } from '../../../src/operations/health/limits.ts'
import { healthView } from '../../../src/operations/health/view.ts'
import { ensembleSentence } from '../../../src/render/ensemble/sentence.ts'
import { EXPECTED, limits, overview } from './rule-views.ts'

const RULES = chosenRules(['no-spare', 'no-quorum', 'no-answer', 'member-down', 'member-unreachable'], [])
const [MODEL] = overview({ membership: null }).members as [ObservedMember]
const KINDS = ['following', 'looking', 'refused', 'exec fails', 'down', 'missing', 'unknown'] as const
type Kind = (typeof KINDS)[number] | 'leading'

/** The last three kinds are members whose exec fails, with the answer of their platform. */
function memberOf(kind: Kind, id: number, synced: number | undefined): ObservedMember {
  const address = { ...MODEL.address, id }
  if (kind === 'leading' || kind === 'following' || kind === 'looking') {
    const metrics = new Map(kind === 'leading' && synced !== undefined ? [['synced_followers', synced]] : [])
    const answer = { ...MODEL.answer!, id, state: kind, metrics, relay: { isFallback: false, delayMs: 1 } }
    return { address, answer, failures: [] }
  }
  const flags = kind === 'refused' ? {} : { unreached: true, relayFailed: true }
  const member = {
    address,
    answer: null,
    failures: [{ source: '4lw', code: 'server.refused', message: 'raw', ...flags } as const],
  }
  if (kind === 'refused' || kind === 'exec fails') return member
  const platform: PlatformState = { state: kind, reason: `pod ${id} is ${kind}`, remedy: 'kubectl' }
  return explainedBy(member, platform)
}

/** The order of the members does not matter. */
function combinations(size: number, from = 0): Kind[][] {
  if (size === 0) return [[]]
  return KINDS.slice(from).flatMap((kind, i) => combinations(size - 1, from + i).map((rest) => [kind, ...rest]))
}

const CASES = [3, 4, 5].flatMap((size) => [
  ...combinations(size).map((kinds) => ({ kinds, synced: undefined })),
  ...combinations(size - 1).flatMap((others) => {
    const following = others.filter((kind) => kind === 'following').length
    return [undefined, following, following + 1].map((synced) => ({ kinds: ['leading' as const, ...others], synced }))
  }),
])

const VERDICTS = CASES.map(({ kinds, synced }) => {
  const observed = withMissingContainers(kinds.map((kind, i) => memberOf(kind, i + 1, synced)))
  const members = markCutOff(markUnreachable(observed, null, false), null)
  const seen = overviewOf({ at: new Date(), tookMs: 1, members, membership: null })
  const view = healthView(seen, EXPECTED, null)
  const findings = judge(view, RULES, limits, null)
  const summary = { ...seen, standalone: false, leader: null, leaderUptimeMs: null, findings }
  const sentence = ensembleSentence({ ...summary, members: members.map((one) => memberHealth(one, seen)) })
  const count = (...wanted: readonly Kind[]): number => kinds.filter((kind) => wanted.includes(kind)).length
  const text = [sentence, ...findings.map(({ message }) => message)].join('\n')
  return {
    name: `${kinds} (${synced})`,
    kinds,
    synced,
    members,
    findings,
    text,
    count,
    status: statusOf(view, findings),
  }
})

type Verdict = (typeof VERDICTS)[number]

function expectAll(applies: (one: Verdict) => boolean, holds: (one: Verdict) => boolean): void {
  const selected = VERDICTS.filter(applies)
  expect(selected.length).toBeGreaterThan(10)
  expect(
    selected
      .filter((one) => !holds(one))
      .map(({ name, text }) => `${name}: ${text}`)
      .slice(0, 3),
  ).toEqual([])
}

const isMajority = (count: number, { kinds }: Verdict): boolean => 2 * count > kinds.length
const mayBeLost = (one: Verdict): boolean =>
  !isMajority(Math.max(one.count('leading', 'following'), 1 + (one.synced ?? -1)), one)

test('a quorum that may be lost is never described as one that tolerates no further failure', () => {
  expectAll(mayBeLost, ({ text }) => !/one more failure|can lose/.test(text))
})

test('the check is critical if a member responds and the voters that may serve leave no spare', () => {
  expectAll(
    (one) =>
      one.count('leading', 'following', 'looking') > 0 &&
      one.synced === undefined &&
      !isMajority(one.count('leading', 'following', 'exec fails', 'unknown') - 1, one),
    ({ status }) => status === 'critical',
  )
})

test('the quorum is called lost only if the voters that may serve are no majority', () => {
  expectAll(
    (one) => one.synced === undefined && isMajority(one.count('leading', 'following', 'exec fails', 'unknown'), one),
    ({ text }) => !text.includes('quorum is lost'),
  )
})

test('a stopped container is down, with its reason, unless the leader counts more members than respond', () => {
  expectAll(
    (one) => one.count('down') > 0 && (one.synced ?? 0) <= one.count('following'),
    ({ kinds, members, text }) =>
      kinds.every(
        (kind, i) => kind !== 'down' || (stateOf(members[i]!) === 'down' && text.includes(`pod ${i + 1} is down`)),
      ),
  )
})

test('a container that does not exist is no outage if no exec works, or if the leader counts its member', () => {
  const isUnknown = ({ members }: Verdict): boolean =>
    members.every((one) => one.answer !== null || stateOf(one) === 'unknown')
  expectAll(
    (one) => one.count('missing', 'unknown') === one.kinds.length,
    (one) => isUnknown(one) && one.status === 'unknown',
  )
  expectAll(
    (one) =>
      one.count('leading', 'following', 'missing', 'down') === one.kinds.length && one.synced! > one.count('following'),
    isUnknown,
  )
})

test('members in containers get the remedies of their platform', () => {
  expectAll(
    (one) => one.count('refused', 'exec fails') === 0,
    ({ findings }) =>
      findings.every(
        ({ remedy }) =>
          !/network|another host|on that host|Log in|clientHost/.test(remedy!.replace('zkops health network', '')),
      ),
  )
})
