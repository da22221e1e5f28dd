/* Gathers everything that the rules of one health check need: the members' responses, details and measurements. */

import { setTimeout as sleep } from 'node:timers/promises'
import { type AssessOptions, assessEnsemble } from '../../ensemble/assess.ts'
import type { FoundTarget, Target } from '../../ensemble/inventory/target.ts'
import { type ObservedTarget, observeFound } from '../../ensemble/observe-target.ts'
import type { Overview } from '../../ensemble/overview.ts'
import { writeHazard } from '../../ensemble/stop/write-guard.ts'
import { idOf, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { ZkopsError } from '../../support/errors.ts'
import { collectDetails } from './details.ts'
import { applicableRules } from './keeper.ts'
import { chosenRules } from './limits.ts'
import { measureLatency } from './measure.ts'
import type { Run } from './prepare-run.ts'
import { measureProgress } from './progress.ts'
import { clientPort } from './rules/client-ports.ts'
import { noSession } from './rules/reachability.ts'
import { expectationsOf, type HealthView, healthView } from './view.ts'

export interface Sample extends Pick<ObservedTarget, 'name' | 'tookMs'> {
  readonly view: HealthView
}

/** The rules whose measurements may open a session. */
const SESSION_RULE_CODES: ReadonlySet<string> = new Set([
  'health.update-latency',
  'health.no-session',
  'health.znodes-differ',
  'health.digest-mismatches',
])

/** Observes the members, collects the details that the applicable rules need, and measures latency and progress. */
export async function takeSample(run: Run, before: HealthView['before']): Promise<Sample> {
  const { found: foundTarget, rules, limits, options } = run
  const { target } = foundTarget
  const stateless = run.file === null
  // `local` is true with --local, false with --no-local, and otherwise undefined, which allows host checks by exec.
  const { local, signal } = options
  const observed = await observeConfirmed(foundTarget, {
    ...options,
    knownMembers: before?.places,
    keeper: true,
    readsFiles: local !== false,
    triesPlainPort: rules.includes(clientPort),
    writeHazard:
      local === false
        ? undefined
        : (allMembers) => writeHazard(allMembers, target, { includeLocal: local === true, signal }),
  })

  const completed = mayLackMembers(observed.overview, target) ? await options.withAddedMembers?.() : undefined
  if (completed !== undefined && completed.target.servers.length > target.servers.length) {
    return takeSample({ ...run, found: completed }, before)
  }

  // Opening a session is a write, so the rules that do so are dropped if a write would endanger a member.
  const mayWrite = observed.writeHazard === undefined
  const appliedRules = applicableRules(rules, observed.overview).filter(
    ({ code }) => mayWrite || !SESSION_RULE_CODES.has(code),
  )
  // The client ports are spared only if --skip names their rule, not if --only merely omits it.
  const sparesClientPorts = !chosenRules([], options.skip).includes(clientPort)
  const { overview, details } = await collectDetails(observed.overview, target, {
    ...options,
    rules: appliedRules,
    before: stateless ? undefined : before,
    sparesClientPorts,
    reachedPorts: Object.values(before?.members ?? {}).flatMap(({ reachedPorts = [] }) => reachedPorts),
    avoidsSessions: !mayWrite,
  })
  options.onObserved?.(overview.members)

  const singleMember = options.server !== undefined
  const expected = { ...expectationsOf(target, options), singleMember, stateless }
  const view = healthView(overview, expected, before, details)
  const checksProgress = appliedRules.includes(noSession) && (overview.hasQuorum || singleMember)
  const [measured, progress] = await Promise.all([
    measureLatency(view, appliedRules, limits, { ...options, target }),
    checksProgress ? measureProgress(overview, target, signal) : undefined,
  ])
  return { name: observed.name, tookMs: observed.tookMs, view: { ...view, measured, progress } }
}

/** Only a quorum that reports its membership shows that the target lists all members. */
function mayLackMembers({ members, membership, hasQuorum }: Overview, { servers }: Target): boolean {
  if (members.every((member) => stateOf(member) === 'standalone')) return false
  const isListed = (member: ObservedMember): boolean => servers.some(({ id }) => id === idOf(member))
  return !hasQuorum || membership === null || !members.every(isListed)
}

const LEADER_RECHECK_DELAY_MS = 1000

/** A replaced leader may briefly still claim its role, so two leaders count only if a second sample confirms them. */
async function observeConfirmed(foundTarget: FoundTarget, options: AssessOptions): Promise<ObservedTarget> {
  const { server, signal } = options
  const firstSample = await assessEnsemble(foundTarget, options)
  if (server !== undefined) return confirmRole(restrictToServer(firstSample, server), server, foundTarget, options)

  const leaders = firstSample.overview.members.filter((member) => stateOf(member) === 'leading')
  if (leaders.length < 2) return firstSample
  await sleep(LEADER_RECHECK_DELAY_MS, undefined, { signal })
  return assessEnsemble(foundTarget, options)
}

/**
 * With leaderServes=no, the leader replies like a server in an election. If the selected server replies that way, all
 * members are queried to find out whether it is the leader.
 */
async function confirmRole(
  serverSample: ObservedTarget,
  server: number,
  foundTarget: FoundTarget,
  options: AssessOptions,
): Promise<ObservedTarget> {
  const seemsInElection = serverSample.overview.members.some(
    ({ answer }) => answer?.state === 'looking' && answer.via === '4lw',
  )
  if (!seemsInElection) return serverSample

  const ensembleSample = await observeFound(foundTarget, { ...options, server: undefined })
  const { leader } = ensembleSample.overview
  const leadsWithoutClients = leader?.answer?.refusesClients && idOf(leader) === server
  return leadsWithoutClients ? restrictToServer(ensembleSample, server) : serverSample
}

/**
 * Keeps only the member with the id `server`. If there is none and the membership is unknown, the members without an id
 * are kept, because one of them may be that server. Throws `usage` if no member remains.
 */
function restrictToServer(observed: ObservedTarget, server: number): ObservedTarget {
  const { members: allMembers, membership } = observed.overview
  const membersWithId = allMembers.filter((member) => idOf(member) === server)
  const members =
    membersWithId.length > 0 || membership !== null
      ? membersWithId
      : allMembers.filter((member) => idOf(member) === null)
  if (members.length === 0) throw new ZkopsError('usage', `${observed.name} has no server ${server}`)
  return { ...observed, overview: { ...observed.overview, members } }
}
