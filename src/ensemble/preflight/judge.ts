/* Checks whether a member will start, rejoin and serve, from the survey of its host and the probes of its start. Pure. */

import { isOn } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { MAX_HEAP } from '../../hosts/launcher/flags.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isUnknownStart, type NextStart, nextStartOf, type UnknownStart } from '../../hosts/survey/next-start.ts'
import type { Membership } from '../../net/observe/membership.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import type { CommandTarget } from '../member-command.ts'
import { seesOwnFiles } from '../stop/directories.ts'
import type { Loaded } from '../stop/simulation.ts'
import { judgeStop, type StopVerdict, stopWarning, type UnsafeStop } from '../stop/verdict.ts'
import {
  type Answer,
  checkItem,
  type FaultOutcome,
  no,
  type Outcome,
  passIfExamined,
  type Question,
  unknown,
} from './answer.ts'
import { CONFIG_DIRECTORY_RISK, configDirectoryCommand } from './config-directory.ts'
import { judgeConfig } from './config-parser.ts'
import { type DataEvidence, hasData, roleOf } from './data.ts'
import { judgeDataDirectory } from './data-directory.ts'
import { judgeDataFiles } from './data-files.ts'
import { judgeDisks } from './disks.ts'
import { bootFailureRisk, heapFits, type RiskVerdict, startsAtBoot, volumesLast } from './host-risks.ts'
import { judgeLauncher, type LauncherEvidence } from './launcher.ts'
import { judgeMembership } from './membership.ts'
import { judgePodStart } from './pod.ts'
import { judgeStart } from './proof.ts'
import { judgeAccess } from './start-files.ts'

export interface MemberEvidence extends LauncherEvidence {
  readonly votes: boolean
  /** The response of the running server, or null if it does not respond. */
  readonly answer: MemberResponse | null
  /** The release that the member will start with. */
  readonly release: Release
  /** No server and no inventory names a release, so `release` is only the default. */
  readonly isReleaseUnknown?: boolean
  readonly survey: Survey | undefined
  /** A start that was simulated on its files after the response. */
  readonly loaded?: Loaded | undefined
  /** A zoo.cfg that the change will install in place of the one on disk. */
  readonly newConfig?: Uint8Array | undefined
  /** The server list that the member must start with, or null if that is unknown. */
  readonly expected: Membership | null
  /** The change makes the server write a dynamic file. */
  readonly storesMembership: boolean
}

type ConfigEvidence = Pick<MemberEvidence, 'id' | 'survey' | 'newConfig'> & Partial<Pick<MemberEvidence, 'answer'>>

const myidsOf = (survey: Survey | undefined): readonly number[] =>
  survey?.directories.flatMap(({ myid }) => myid ?? []) ?? []

/** Returns the reason if the configuration of the member's next start is unknown. */
export function nextStartFor({ id, survey, newConfig, answer = null }: ConfigEvidence): NextStart | UnknownStart {
  const ids = myidsOf(survey)
  const hasOnlyOtherIds = ids.length > 0 && !ids.includes(id)
  // The files may be another server's, because this one may run in a container or behind a forwarded port.
  const isForeign = hasOnlyOtherIds && !seesOwnFiles({ id, answer, survey: survey! })
  return isForeign ? `the files that were found belong to server ${ids[0]}` : nextStartOf(id, survey, newConfig)
}

/** `members` are all that are known, and `target` selects the ensemble in a printed command. */
export function judgeMember(
  evidence: MemberEvidence,
  members: readonly MemberEvidence[] = [],
  target?: CommandTarget,
): readonly Answer[] {
  const next = nextStartFor(evidence)
  const stop = judgeStop(evidence, members, evidence.answer?.membership ?? evidence.expected)
  const member = { evidence, next, stop, data: dataEvidenceOf(evidence, next) }

  // The order of the answers decides which fault a refusal names.
  const results = [
    ...checkConfiguration(member),
    ...checkData(member, target),
    ...checkMembershipStorage(member),
    ...(evidence.pod ? [['pod', judgePodStart(evidence.id, evidence.pod)] as const] : []),
    ['start', ifStartKnown(next, (start) => judgeStart(evidence, start))] as const,
    ...checkHost(member),
  ]
  return results.map(([question, outcome]) => ({ ...outcome, question, server: evidence.id }))
}

interface ExaminedMember {
  readonly evidence: MemberEvidence
  readonly next: NextStart | UnknownStart
  /** Whether the running server can stop without losing data. */
  readonly stop: StopVerdict
  readonly data: DataEvidence | undefined
}

type CheckResults = ReadonlyMap<Question, Outcome>

function checkConfiguration({ evidence, next, data }: ExaminedMember): CheckResults {
  const { id, release, trial } = evidence
  const config = ifStartKnown(next, (start) => judgeConfig(start, id, release, myidOf(evidence, start.survey)))
  // A trial start settles what the model of the parser leaves open.
  const isSettled = trial?.result === 'started' && config.answer !== 'no'
  return new Map([
    ['access', accessOutcome(evidence, next, data)],
    ['config', isSettled ? passIfExamined([{ subject: 'zoo.cfg' }]) : config],
    ['membership', ifStartKnown(next, (start) => judgeMembership(evidence, start))],
    ['launcher', ifStartKnown(next, (start) => judgeLauncher(evidence, start))],
  ])
}

function checkData({ evidence, next, stop, data }: ExaminedMember, target: CommandTarget | undefined): CheckResults {
  const noData = unknown(isUnknownStart(next) ? next : 'its data directory was not found')
  const results = new Map<Question, Outcome>()
  results.set('disk', data ? judgeDisks(data, target) : noData)
  if (evidence.votes) results.set('data-directory', data ? judgeDataDirectory(data, stop) : noData)
  results.set('data-files', data ? judgeDataFiles(data) : noData)
  return stop.answer === 'no' ? withUnsafeStop(results, evidence, stop) : results
}

/** If stopping the member would lose data, that fault replaces the answer about its data directory. */
function withUnsafeStop(results: CheckResults, evidence: MemberEvidence, stop: UnsafeStop): CheckResults {
  const filesOutcome = results.get('data-files')!
  const stopFault = unsafeStopFault(evidence, stop, filesOutcome)
  const amended = new Map(results).set('data-directory', stopFault)
  // The usual remedies for rejected files assume a stopped server.
  if (filesOutcome.answer === 'no') amended.set('data-files', { ...filesOutcome, remedy: stopFault.remedy, stop })
  return amended
}

function checkMembershipStorage({ evidence, next }: ExaminedMember): CheckResults {
  const writesDynamicFile = evidence.storesMembership || migratesToDynamicFile(next, evidence.release)
  if (!writesDynamicFile) return new Map()
  return new Map([['config-directory', ifStartKnown(next, (start) => judgeConfigDirectory(evidence.id, start))]])
}

/** These risks do not keep the server from restarting now, so they are warnings. */
function checkHost({ evidence, next }: ExaminedMember): CheckResults {
  const { id, changedFlags = [] } = evidence
  const ask = (judge: (survey: Survey) => RiskVerdict): Outcome =>
    ifStartKnown(next, ({ survey }) => {
      const verdict = judge(survey)
      if (verdict.answer === 'unknown') return verdict
      const warning = verdict.answer === 'no' ? `server ${id}: ${verdict.problem}. ${verdict.remedy}` : undefined
      return passIfExamined([{ subject: 'its host' }], warning)
    })
  const results = new Map<Question, Outcome>([
    ['boot', ask((survey) => bootFailureRisk(evidence.bootFailure) ?? startsAtBoot(survey))],
    ['volume', ask(volumesLast)],
  ])
  // A roll that sets the heap judges the new size itself.
  if (!changedFlags.includes(MAX_HEAP)) results.set('memory', ask(heapFits))
  return results
}

function ifStartKnown(next: NextStart | UnknownStart, judge: (start: NextStart) => Outcome): Outcome {
  return isUnknownStart(next) ? unknown(next) : judge(next)
}

/** Undefined unless the survey shows this member's own data directories. */
function dataEvidenceOf(evidence: MemberEvidence, next: NextStart | UnknownStart): DataEvidence | undefined {
  const { id, answer, survey } = evidence
  if (survey === undefined) return undefined
  // A stopped standalone server has no process, and may have no myid, to identify it.
  const isStoppedStandalone = answer === null && roleOf({ answer, next }) === 'standalone' && hasData(survey.dataDir)
  return seesOwnFiles({ id, answer, survey }) || isStoppedStandalone ? { ...evidence, survey, next } : undefined
}

/** The modes of the member's own files can be judged even if its zoo.cfg cannot be read. */
function accessOutcome(
  { id, release, survey }: MemberEvidence,
  next: NextStart | UnknownStart,
  data: DataEvidence | undefined,
): Outcome {
  if (survey?.lostConfig !== undefined) {
    return no('config.rejected', `server ${id} would not start: ${survey.lostConfig} is gone`, 'Restore that file')
  }
  if (data !== undefined && data.survey.configSource !== 'guessed') return judgeAccess(id, data.survey, next, release)
  return ifStartKnown(next, (start) => judgeAccess(id, start.survey, start, release))
}

/** If the member has the only copy, or would vote without any data, the fault is one that --accept cannot override. */
function unsafeStopFault({ id, survey }: MemberEvidence, stop: UnsafeStop, filesOutcome: Outcome): FaultOutcome {
  const isAcceptable = !stop.isOnlyCopy && survey!.directories.some(hasData)
  const acceptableFault = filesOutcome.answer === 'no' ? filesOutcome.fault : 'moved-data'
  const fault = isAcceptable ? acceptableFault : 'empty-data'
  const { problem, remedy } = stopWarning(`server ${id}`, stop, ` --member ${id}`)
  return { ...no(fault, problem, remedy), stop }
}

const MYID_MISSING = null
const MYID_UNREAD = undefined

/** The first line of myid, in the form that `judgeConfig` takes. */
function myidOf({ id, answer }: MemberEvidence, survey: Survey): string | null | undefined {
  const { files, dataDir } = survey
  // A standalone server needs no myid, and reconfig enable creates one for it.
  if (answer?.state === 'standalone') return String(id)
  if (files.myid?.status === 'read') return files.myid.content.split(/[\r\n]/, 1)[0]!

  // The file counts as missing only if the member's data is visible, which shows that exec sees the member's paths.
  const isDataVisible = myidsOf(survey).includes(id) || hasData(dataDir)
  return files.myid?.status === 'missing' && isDataVisible ? MYID_MISSING : MYID_UNREAD
}

/** With reconfigEnabled, a starting server moves its server.N entries to a dynamic file, and exits if it cannot. */
function migratesToDynamicFile(next: NextStart | UnknownStart, release: Release): boolean {
  if (isUnknownStart(next)) return false
  const supportsReconfig = release.minor > 4
  return supportsReconfig && next.config.dynamic === null && isOn(next.config, 'reconfigEnabled', release)
}

function judgeConfigDirectory(id: number, next: NextStart): Outcome {
  const { survey, config } = next
  const { configDir } = survey
  if (configDir?.writable.answer !== 'no') {
    const item = checkItem(`the directory of ${config.file}`, configDir?.writable.answer === 'yes', SETUP_GAPS.noUser)
    return passIfExamined([item])
  }
  const problem = `server ${id} cannot store the membership in ${configDir.path}: ${configDir.writable.why}`
  const command = configDirectoryCommand(survey)
  const example = command === undefined ? '' : `, as with "sudo ${command}" on each member`
  const remedy = `Make that directory writable for the server${example}. ${CONFIG_DIRECTORY_RISK}`
  const fault = no('config-read-only', problem, remedy)
  // A server that already has a dynamic file still starts. It fails only to store a later membership.
  return { ...fault, starts: config.dynamic !== null }
}
