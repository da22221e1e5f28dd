/*
 * Runs the preflight (disk, next start, dynamic file, quorum TLS, data) on the hosts of the future members. It also
 * compares the user and the JVM flags of each joiner with those of the current voters.
 */

import { DEFAULT_RELEASE_LINE, nearestRelease, releaseOf } from '../../../config/release.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import type { Answer } from '../../../ensemble/preflight/answer.ts'
import { probePod } from '../../../hosts/trial/examine.ts'
import { membershipOf } from '../../../net/observe/membership.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import type { ParsedMembership } from '../../../quorum/membership.ts'
import { type PreflightMember, preflight } from '../../preflight/preflight.ts'
import { probeIfChanged } from '../../preflight/start-probes.ts'
import { executorFor, surveyOf } from '../host-access.ts'
import type { CommittedConfig, EnsembleObservation } from '../observe/observe.ts'
import type { PreCheck } from './check-result.ts'
import type { PlannedChange } from './ensemble-checks.ts'
import { answerChecks } from './host-report.ts'
import { launchCheck } from './joiner-checks.ts'

/** A voter ranks above an observer, and an observer above a server that is not a member. */
const roleRank = ({ servers }: ParsedMembership, id: number): number =>
  [undefined, 'observer', 'participant'].indexOf(servers.get(id))

interface Memberships {
  /** The committed membership. */
  readonly before: ParsedMembership
  /** The result of the steps that are being checked, which may be only some steps of the change. */
  readonly after: ParsedMembership
  /** The result of the whole change. */
  readonly last: ParsedMembership
}

/** Only the hosts of servers that stay are surveyed and judged. */
const stays = (id: number, { after, last }: Memberships): boolean => after.servers.has(id) && last.servers.has(id)

/** Checks the steps in `path`, of a change that ends in the membership `last`. Returns no checks without a plan. */
export async function preflightChecks(
  seen: EnsembleObservation,
  { committed, path, joiners }: Pick<PlannedChange, 'committed' | 'path' | 'joiners'>,
  last: ParsedMembership | undefined,
  accept: readonly string[],
  signal: AbortSignal,
): Promise<readonly PreCheck[]> {
  const before = committed.membership
  const after = path.at(-1)
  if (after === undefined || last === undefined) return []
  const memberships = { before, after, last }

  const currentMembers = seen.overview.members.filter((member) => before.servers.has(idOf(member) ?? -1))
  const servers = [...currentMembers, ...joiners.map(({ member }) => member)]
  const members = await surveyServers(servers, committed, memberships, seen.target, signal)
  const answers = await runPreflight(members, memberships, seen, signal)
  return [
    ...answerChecks(answers, before, accept),
    ...(await launchChecks(members, memberships, seen.target, accept, signal)),
  ]
}

function surveyServers(
  servers: readonly ObservedMember[],
  committed: CommittedConfig,
  memberships: Memberships,
  target: Target,
  signal: AbortSignal,
): Promise<readonly PreflightMember[]> {
  const { after } = memberships
  const expected = membershipOf(
    [...committed.text.split('\n'), `version=${committed.version.toString(16)}`],
    'config-znode',
  )
  return Promise.all(
    servers.map(async (observed): Promise<PreflightMember> => {
      const id = idOf(observed)!
      const { answer } = observed
      const executor = stays(id, memberships) ? executorFor(observed, after.lines.get(id), target) : undefined
      const survey = await surveyOf(observed, executor, signal)
      // A joiner that has adopted the membership lacks its own entry, so it cannot start again until it has joined.
      const isMember = memberships.before.servers.has(id)
      return {
        ...(isMember && (await probeIfChanged({ id, observed, survey }, target, { signal }))),
        ...(executor && (await probePod(executor, signal))),
        id,
        answer,
        observed,
        expected,
        storesMembership: true,
        entry: after.lines.get(id),
        votes: after.servers.get(id) === 'participant',
        release: nearestRelease(answer?.version ?? '') ?? releaseOf(DEFAULT_RELEASE_LINE)!,
        survey,
        executor: executor?.exec == null ? null : executor,
      }
    }),
  )
}

async function runPreflight(
  members: readonly PreflightMember[],
  memberships: Memberships,
  { target, sessions }: EnsembleObservation,
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const { before, last } = memberships
  const ids = members.map(({ id }) => id)
  const { credentials } = sessions
  const { answers } = await preflight({
    target,
    members,
    restarts: [],
    signal,
    judged: members.filter(({ id, answer }) => answer !== null && stays(id, memberships)).map(({ id }) => id),
    leaving: ids.filter((id) => roleRank(last, id) < roleRank(before, id)),
    joiningOrPromoted: ids.filter((id) => roleRank(last, id) > roleRank(before, id)),
    auth: credentials === null ? null : { scheme: target.auth!.scheme, credentials },
  })
  return answers
}

/** Compares how each running joiner was launched with how the current voters were. */
async function launchChecks(
  members: readonly PreflightMember[],
  { before, last }: Memberships,
  target: Target,
  accept: readonly string[],
  signal: AbortSignal,
): Promise<readonly PreCheck[]> {
  const running = members.filter(({ answer }) => answer !== null)
  const joining = running.filter(({ id }) => !before.servers.has(id) && last.servers.has(id))
  if (joining.length === 0) return []
  // A member that leaves has not been surveyed, but it may be the only one to compare with.
  const peers = await Promise.all(
    running
      .filter(({ id }) => before.servers.get(id) === 'participant')
      .map(async ({ id, survey, observed }) => ({
        id,
        survey: survey ?? (await surveyOf(observed, executorFor(observed, before.lines.get(id), target), signal)),
      })),
  )
  return joining.map((joiner) => launchCheck(joiner, peers, accept))
}
