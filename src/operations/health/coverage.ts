/*
 * The building blocks for the `needs` of a rule. If any member lacks the data, the rule counts as not checked, even if it
 * found no fault.
 */

import { isNewerThanKnown } from '../../config/release.ts'
import { memberKey } from '../../ensemble/overview.ts'
import { type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { type Gap, isUnresponsive, type Reason, whyNotFromAdmin, whyUnreported } from './gaps.ts'
import { latencyOf, type Timer } from './latency.ts'
import type { LocalFacts } from './local.ts'
import { type Limits, metric, type Rule } from './rule.ts'
import type { HealthView } from './view.ts'

/** The reasons that concern access to a member's host rather than the server's responses. */
const HOST_REASONS: readonly Reason[] = ['host', 'exec', 'off']

/** Returns the gap in a rule's data, or undefined if nothing is missing. */
type Need = Rule['needs']
type HasData = (member: ObservedMember, view: HealthView, limits: Limits) => boolean
type Why = Reason | ((member: ObservedMember) => Reason)

/** Requires data about the ensemble as a whole. */
export const ensembleNeed =
  (reason: Reason, hasData: (view: HealthView) => boolean): Need =>
  (view) =>
    hasData(view) ? undefined : { reason }

/** Requires data from every member. `why` gives the reason for the gap. */
export const memberNeed =
  (why: Why, hasData: HasData): Need =>
  (view, limits) => {
    const membersWithoutData = view.members.filter((member) => !hasData(member, view, limits))
    if (membersWithoutData.length === 0) return undefined
    // A gap that affects all members names none.
    const members = membersWithoutData.length === view.members.length ? undefined : membersWithoutData
    const responsiveMember = membersWithoutData.find((member) => !isUnresponsive(member))
    const reason = typeof why === 'string' ? why : why(responsiveMember ?? membersWithoutData[0]!)
    // If only unresponsive members lack the data, their silence is the reason, unless the data comes from their hosts.
    const isDueToSilence = responsiveMember === undefined && !HOST_REASONS.includes(reason)
    return { reason: isDueToSilence ? 'silent' : reason, members }
  }

/** The first gap that is not explained by an unresponsive member, or else the first gap. */
export const allOf =
  (...needs: readonly Need[]): Need =>
  (view, limits) => {
    const gaps = needs.flatMap((need) => need(view, limits) ?? [])
    return gaps.find(({ reason }) => reason !== 'silent') ?? gaps[0]
  }

/** Applies the needs only to an ensemble, because a standalone server cannot have the faults of one. */
export const inEnsemble =
  (...needs: readonly Need[]): Need =>
  (view, limits) =>
    view.isEnsemble ? allOf(...needs)(view, limits) : undefined

/** Requires these metrics from every member. */
export const reports = (...names: readonly string[]): Need =>
  memberNeed(whyUnreported, (member) => names.every((name) => metric(member, name) !== null))

/** Like `reports`, for metrics that only the AdminServer provides. */
export const adminReports = (...names: readonly string[]): Need =>
  memberNeed(whyNotFromAdmin, (member) => names.every((name) => metric(member, name) !== null))

/** A need that any member's response can meet. */
export const reportedByAny = (hasData: (view: HealthView) => boolean): Need =>
  memberNeed(whyUnreported, (_member, view) => hasData(view))

export const leaderNeed = (hasData: (leader: ObservedMember) => boolean): Need =>
  inEnsemble(({ leader }) => {
    if (leader === null) return { reason: 'silent' }
    return hasData(leader) ? undefined : { reason: whyUnreported(leader) }
  })

export const hasLeader = leaderNeed(() => true)
export const stateFile = ensembleNeed('stateless', ({ expected, before }) => !expected.stateless || before !== null)
export const earlierSample = allOf(
  stateFile,
  memberNeed('history', (member, view) => member.answer !== null && view.lastSample(member) !== null),
)

/** Requires a counter and its value from an earlier run. */
export const counterGrowth = (name: string): Need =>
  allOf(
    reports(name),
    stateFile,
    memberNeed('history', (member, view) => view.delta(member, name) !== null),
  )

export const hostChecks = ensembleNeed('off', ({ skipsHosts }) => !skipsHosts)
export const hostSurvey = allOf(
  hostChecks,
  memberNeed('exec', (member, { hostFailures }) => !hostFailures?.has(memberKey(member))),
  memberNeed('host', (member, { local }) => local.has(memberKey(member))),
)

/** Requires a survey of each member's host whose facts satisfy `hasData`. */
export const onHost = (hasData: (facts: LocalFacts) => boolean): Need =>
  allOf(
    hostSurvey,
    memberNeed('process', (member, { local }) => {
      const facts = local.get(memberKey(member))
      return facts !== undefined && hasData(facts)
    }),
  )

/** Requires a latency from each member's `timer`, or else the data that the rule uses in its place. */
export const timed = (timer: Timer, hasFallbackData: HasData = () => false): Need =>
  memberNeed(
    whyUnreported,
    (member, view, limits) =>
      !['unreported', 'unsampled'].includes(latencyOf(member, view, timer, limits).kind) ||
      hasFallbackData(member, view, limits),
  )

export const noNeed: Need = () => undefined
export const responses = memberNeed('silent', ({ answer }) => answer !== null)
/** The state `serving` means that a member serves in an unknown role. */
export const knownRoles = memberNeed(whyUnreported, (member) => !['unknown', 'serving'].includes(stateOf(member)))
export const knownZxids = memberNeed(whyUnreported, ({ answer }) => answer?.zxid != null)
export const knownIds = inEnsemble(memberNeed(whyUnreported, ({ answer }) => answer?.id != null))
export const knownVoters = ensembleNeed(
  'membership',
  ({ moreVoters, expected }) => !moreVoters || expected.singleMember,
)
export const knownVersions = memberNeed(whyUnreported, ({ answer }) => answer?.version != null)
export const knownReleases = allOf(
  knownVersions,
  memberNeed('newer', ({ answer }) => !isNewerThanKnown(answer?.version ?? '')),
)
export const treeAndHeapSize = allOf(adminReports('heap_max'), reports('approximate_data_size', 'znode_count'))
export const configAndStartTime = onHost(({ config, startedAtMs }) => config !== null && startedAtMs !== null)

/** Undefined if the rule had all its data. */
export function gapOf({ needs }: Rule, view: HealthView, limits: Limits): Gap | undefined {
  const noneResponds = view.members.every((member) => ['down', 'unknown'].includes(stateOf(member)))
  return needs(view, limits) ?? (noneResponds ? { reason: 'silent' } : undefined)
}
