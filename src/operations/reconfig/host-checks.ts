/*
 * The host checks of a membership change: runs the preflight (disk, next start, dynamic file, quorum TLS, data) on the
 * hosts of the future members, and verifies their files afterwards. PRE7 (disk space) and POST6 (files on disk) are
 * labels in the output, which docs/reconfig.md lists.
 */

import type { ServerLine } from '../../config/ensemble.ts'
import { DEFAULT_RELEASE_LINE, nearestRelease, releaseOf } from '../../config/release.ts'
import { versionOfName } from '../../config/verdict/verdict.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { isLocalHost } from '../../ensemble/member-host.ts'
import { nameList } from '../../ensemble/network/model.ts'
import {
  type Answer,
  examinedIfPassed,
  firstRefusal,
  QUESTIONS,
  type Question,
  unknownText,
  warningsOf,
} from '../../ensemble/preflight/answer.ts'
import { nextStartFor } from '../../ensemble/preflight/judge.ts'
import type { NextStart } from '../../ensemble/preflight/next-start.ts'
import { isUnknownStart } from '../../ensemble/preflight/next-start.ts'
import { listChange } from '../../ensemble/preflight/server-lists.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { surveyHost, surveyOrFailure } from '../../ensemble/survey/survey.ts'
import { membershipOf } from '../../net/observe/membership.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import type { Executor } from '../../net/remote/command.ts'
import type { ParsedMembership } from '../../quorum/membership.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { reasonText } from '../../support/plan-phrases.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { type PreflightMember, preflight } from '../ensemble/preflight.ts'
import { notChecked, type PreCheck, passed, refused, warned } from './check-result.ts'
import type { PlannedChange } from './ensemble-checks.ts'
import { launchCheck } from './joiner-checks.ts'
import type { CommittedConfig, EnsembleObservation } from './observe.ts'
import { listedExecutor } from './paths.ts'

/** Returns undefined for a member that is down or whose host is inaccessible. */
function executorFor(member: ObservedMember, line: ServerLine | undefined, target: Target): Executor | undefined {
  const { address, answer } = member
  const id = idOf(member)
  if (id === null || answer === null) return undefined
  const inventoryExecutor = listedExecutor(id, line, target)
  if (inventoryExecutor?.exec == null && !isLocalHost(address.host)) return undefined
  if (inventoryExecutor !== undefined) return inventoryExecutor
  // An unlisted member on this machine is read directly.
  return { id, host: address.host, exec: null, zone: null, config: null, dataDir: null, dataLogDir: null }
}

/** The port and directories that a member reports are used to identify its process on a shared host. */
async function surveyOf(
  { address, answer }: ObservedMember,
  executor: Executor | undefined,
  signal: AbortSignal,
): Promise<Survey | undefined> {
  if (executor === undefined) return undefined
  const directory = (key: 'dataDir' | 'dataLogDir'): string | null => executor[key] ?? answer?.settings.get(key) ?? null
  const hints = { port: address.clientPort, dataDir: directory('dataDir'), dataLogDir: directory('dataLogDir') }
  return surveyOrFailure(await surveyHost(executor, { ...hints, signal }))
}

/** A voter ranks above an observer, and an observer above a server that is not a member. */
const roleRank = ({ servers }: ParsedMembership, id: number): number =>
  [undefined, 'observer', 'participant'].indexOf(servers.get(id))

/**
 * Compares three memberships: `before` is the committed one, `after` is the end of `path`, and `last` is the end of the
 * whole change. The latter two differ if `path` has only some of the steps. Hosts are judged if they are in both.
 */
export async function preflightChecks(
  { target, overview, sessions }: EnsembleObservation,
  { committed, path, joiners }: Pick<PlannedChange, 'committed' | 'path' | 'joiners'>,
  last: ParsedMembership | undefined,
  accept: readonly string[],
  signal: AbortSignal,
): Promise<readonly PreCheck[]> {
  const before = committed.membership
  const after = path.at(-1)
  if (after === undefined || last === undefined) return []
  const expected = membershipOf(
    [...committed.text.split('\n'), `version=${committed.version.toString(16)}`],
    'config-znode',
  )
  const stays = (id: number): boolean => after.servers.has(id) && last.servers.has(id)
  const currentMembers = overview.members.filter((member) => before.servers.has(idOf(member) ?? -1))
  const members = await Promise.all(
    [...currentMembers, ...joiners.map(({ member }) => member)].map(async (observed): Promise<PreflightMember> => {
      const id = idOf(observed)!
      const { answer } = observed
      const executor = stays(id) ? executorFor(observed, after.lines.get(id), target) : undefined
      return {
        id,
        answer,
        observed,
        expected,
        storesMembership: true,
        entry: after.lines.get(id),
        votes: after.servers.get(id) === 'participant',
        release: nearestRelease(answer?.version ?? '') ?? releaseOf(DEFAULT_RELEASE_LINE)!,
        survey: await surveyOf(observed, executor, signal),
        executor: executor?.exec == null ? null : executor,
      }
    }),
  )

  const ids = members.map(({ id }) => id)
  const { credentials } = sessions
  const { answers } = await preflight({
    target,
    members,
    restarts: [],
    signal,
    judged: members.filter(({ id, answer }) => answer !== null && stays(id)).map(({ id }) => id),
    leaving: ids.filter((id) => roleRank(last, id) < roleRank(before, id)),
    joiningOrPromoted: ids.filter((id) => roleRank(last, id) > roleRank(before, id)),
    auth: credentials === null ? null : { scheme: target.auth!.scheme, credentials },
  })
  const checks = answerChecks(answers, before, accept)

  const running = members.filter(({ answer }) => answer !== null)
  const joining = running.filter(({ id }) => !before.servers.has(id) && last.servers.has(id))
  if (joining.length === 0) return checks
  // A member that leaves has not been surveyed, but it may be the only one to compare with.
  const peers = await Promise.all(
    running
      .filter(({ id }) => before.servers.get(id) === 'participant')
      .map(async ({ id, survey, observed }) => ({
        id,
        survey: survey ?? (await surveyOf(observed, executorFor(observed, before.lines.get(id), target), signal)),
      })),
  )
  return [...checks, ...joining.map((joiner) => launchCheck(joiner, peers, accept))]
}

/** Groups the answers of the preflight into checks. `before` is the current membership. */
function answerChecks(
  answers: readonly Answer[],
  before: ParsedMembership,
  accept: readonly string[],
): readonly PreCheck[] {
  // The change restarts no member, so a fault in the zoo.cfg of a current member is only a warning.
  const adjusted = answers.map((result): Answer => {
    const harmless =
      result.answer === 'no' &&
      QUESTIONS_BY_CHECK['next start'].includes(result.question) &&
      before.servers.has(result.server!)
    return harmless ? { ...result, tolerated: true } : result
  })
  // A change can cause an election, in which a member may load its files again.
  // Data that it has only in memory would then be gone, which is tolerated if another member has a copy.
  const unsaved = answers.flatMap((result) =>
    result.answer === 'no' && result.stop ? [{ ...result, tolerated: !result.stop.isOnlyCopy }] : [],
  )

  const checks = Object.entries(QUESTIONS_BY_CHECK).flatMap(([check, questions]) => {
    const checkAnswers = adjusted.filter(({ question }) => questions.includes(question))
    return checkAnswers.length === 0 ? [] : [preCheck(check, questions, checkAnswers, accept)]
  })
  if (unsaved.length === 0) return checks
  return [preCheck('data files', ['data-directory'], unsaved, accept), ...checks]
}

const QUESTIONS_BY_CHECK: Readonly<
  Record<'PRE7' | 'next start' | 'dynamic file' | 'quorum TLS' | 'data', readonly Question[]>
> = {
  PRE7: ['disk'],
  'next start': ['config', 'membership', 'access'],
  'dynamic file': ['config-directory'],
  'quorum TLS': ['quorum-tls'],
  data: ['data'],
}

function preCheck(
  check: string,
  questions: readonly Question[],
  answers: readonly Answer[],
  accept: readonly string[],
): PreCheck {
  const about = questions.map((question) => QUESTIONS[question]).join('; ')
  const refusal = firstRefusal(answers, accept)
  if (refusal !== null) return refused(check, about, refusal.why, refusal.code)
  const warnings = warningsOf(answers).map(({ message }) => message)
  if (warnings.length > 0) {
    // What would be refused without --accept is a risk that the user has accepted.
    const isAcceptedRisk = firstRefusal(answers, []) !== null
    const warningCode = check === 'PRE7' ? 'reconfig.disk' : 'reconfig.preflight'
    return warned(check, about, warnings.join('; '), isAcceptedRisk ? 'reconfig.accepted' : warningCode)
  }
  const examined = examinedIfPassed(answers)
  return examined === undefined
    ? notChecked(check, about, unknownText(answers))
    : passed(check, about, `checked on ${examined}`)
}

/** Without dynamic reconfiguration, a membership has no version and no server writes it, so the lists are compared. */
function isStored({ config, dynamic, list }: NextStart, { version, text }: CommittedConfig): boolean | null {
  if (version === 0n) {
    const running = membershipOf(text.split('\n'), 'file')
    if (list === undefined || running === null) return null
    return list !== null && listChange(list, running) === undefined
  }
  // The version is the hexadecimal suffix of the file name, as in zoo.cfg.dynamic.100000003.
  const fileVersion = versionOfName(config.dynamic?.file ?? '')
  return fileVersion !== null && BigInt(`0x${fileVersion}`) >= version && dynamic !== 'missing'
}

/** POST6. A server that cannot write its dynamic file only logs an error, and starts with the old membership. */
export async function storedCheck(
  members: readonly ObservedMember[],
  committed: CommittedConfig,
  target: Target,
  signal: AbortSignal,
): Promise<Check> {
  const { version, membership } = committed
  const results = await Promise.all(
    members.map(async (member) => {
      const id = idOf(member)!
      const survey = await surveyOf(member, executorFor(member, membership.lines.get(id), target), signal)
      const next = nextStartFor({ id, survey })
      // If no server process was found, the file may be a copy that the server does not use.
      if (isUnknownStart(next) || survey?.process === undefined) {
        return { id, stored: null, failure: survey?.failure }
      }
      return { id, stored: isStored(next, committed) }
    }),
  )

  const confirmedIds = results.filter((result) => result.stored === true).map(({ id }) => String(id))
  const failedIds = results.filter((result) => result.stored === false).map(({ id }) => String(id))
  const uncheckedIds = results.filter((result) => result.stored === null).map(({ id }) => String(id))
  const check = 'POST6 files on disk'
  const subject = version === 0n ? 'the server list' : `version ${hex64(version)}`
  if (failedIds.length > 0) {
    const remedy =
      version === 0n
        ? 'Restore its entries'
        : 'Make the directory of zoo.cfg writable for the server, and run zkops roll restart'
    const detail = `${subject} was not stored by ${nameList(failedIds)}, so a stop of all members would undo the change. ${remedy}`
    return { check, ok: false, detail }
  }
  const storedNotes = confirmedIds.length === 0 ? [] : [`${subject} is stored by ${nameList(confirmedIds)}`]
  const failure = results.find((result) => result.failure !== undefined)?.failure
  const cause = failure === undefined ? '' : ` ${reasonText(failure)}`
  const uncheckedNotes = uncheckedIds.length === 0 ? [] : [`${SETUP_GAPS.noFiles} ${nameList(uncheckedIds)}${cause}`]
  return {
    check,
    ok: uncheckedNotes.length === 0 ? true : null,
    detail: [...storedNotes, ...uncheckedNotes].join('; '),
  }
}
