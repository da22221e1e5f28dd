/* Checks whether a member will start, rejoin and serve, using only the survey of its host. Pure. */

import { isOn } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import type { Membership } from '../../net/observe/membership.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import type { CommandTarget } from '../member-command.ts'
import { seesOwnFiles } from '../stop/directories.ts'
import { judgeStop, stopWarning, type UnsafeStop } from '../stop/verdict.ts'
import type { Survey } from '../survey/model.ts'
import { type Answer, checkItem, no, type Outcome, passIfExamined, type Question, unknown } from './answer.ts'
import { configDirectoryCommand } from './config-directory.ts'
import {
  type DataEvidence,
  hasData,
  judgeDataDirectory,
  judgeDataFiles,
  judgeDisks,
  roleOf,
  UNKNOWN_USER,
} from './data.ts'
import { judgeMembership } from './membership.ts'
import { judgeAccess, judgeConfig, judgeLauncher, type NextStart, nextStartOf } from './next-start.ts'

export interface MemberEvidence {
  readonly id: number
  readonly votes: boolean
  /** The response of the running server, or null if it does not respond. */
  readonly answer: MemberResponse | null
  /** The release that the member will start with. */
  readonly release: Release
  /** No server and no inventory names a release, so `release` is only the default. */
  readonly isReleaseUnknown?: boolean
  readonly survey: Survey | undefined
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
export function nextStartFor({ id, survey, newConfig, answer = null }: ConfigEvidence): NextStart | string {
  const ids = myidsOf(survey)
  // The files may be another server's, because this one may run in a container or behind a forwarded port.
  const isForeign = ids.length > 0 && !ids.includes(id) && !seesOwnFiles({ id, answer, survey: survey! })
  return isForeign ? `the files that were found belong to server ${ids[0]}` : nextStartOf(id, survey, newConfig)
}

/** `members` are all that are known, and `target` selects the ensemble in a printed command. */
export function judgeMember(
  evidence: MemberEvidence,
  members: readonly MemberEvidence[] = [],
  target?: CommandTarget,
): readonly Answer[] {
  const { id, votes, answer, release, survey, storesMembership } = evidence
  const next = nextStartFor(evidence)
  const stop = judgeStop(evidence, members, answer?.membership ?? evidence.expected)

  const withConfig = (judge: (next: NextStart) => Outcome): Outcome =>
    typeof next === 'string' ? unknown(next) : judge(next)
  const isStoppedStandalone = answer === null && roleOf({ answer, next }) === 'standalone' && hasData(survey?.dataDir)
  const isOwn = survey !== undefined && (seesOwnFiles({ id, answer, survey }) || isStoppedStandalone)
  const withData = (judge: (evidence: DataEvidence) => Outcome): Outcome => {
    if (isOwn) return judge({ ...evidence, survey, next })
    return unknown(typeof next === 'string' ? next : 'its data directory was not found')
  }

  const outcomes: Partial<Record<Question, Outcome>> = {
    access:
      isOwn && survey.configSource !== 'guessed'
        ? judgeAccess(id, survey, next, release)
        : withConfig((start) => judgeAccess(id, start.survey, start, release)),
    config: withConfig((start) => judgeConfig(start, id, release, myidOf(evidence, start.survey))),
    membership: withConfig((start) => judgeMembership(evidence, start)),
    launcher: withConfig((start) => judgeLauncher(id, start)),
    disk: withData((data) => judgeDisks(data, target)),
    ...(votes && { 'data-directory': withData((data) => judgeDataDirectory(data, stop)) }),
    'data-files': withData(judgeDataFiles),
  }
  if (stop.answer === 'no') {
    Object.assign(outcomes, mustNotStop(evidence, stop, outcomes['data-files']!, target?.flags ?? ''))
  }
  if (storesMembership || (typeof next !== 'string' && migratesToDynamicFile(next, release))) {
    outcomes['config-directory'] = withConfig((start) => judgeConfigDirectory(id, start))
  }
  return Object.entries(outcomes).map(([question, outcome]) => ({
    ...outcome,
    question: question as Question,
    server: id,
  }))
}

/** The loss of the only copy cannot be accepted, and neither can the vote of an empty member. */
function mustNotStop(
  { id, survey }: MemberEvidence,
  stop: UnsafeStop,
  files: Outcome,
  flags: string,
): Partial<Record<Question, Outcome>> {
  const isFinal = stop.isOnlyCopy || !survey!.directories.some(hasData)
  const acceptableFault = files.answer === 'no' ? files.fault : 'moved-data'
  const fault = isFinal ? 'empty-data' : acceptableFault
  const { problem, remedy } = stopWarning(`server ${id}`, stop, `${flags} --member ${id}`)
  return {
    'data-directory': { ...no(fault, problem, remedy), stop },
    // The usual remedies for rejected files assume a stopped server.
    'data-files': files.answer === 'no' ? { ...files, remedy, stop } : files,
  }
}

/** myid counts as missing only if the member's data is visible, which shows that exec can see the member's paths. */
function myidOf({ id, answer }: MemberEvidence, survey: Survey): string | null | undefined {
  const { files, dataDir } = survey
  // A standalone server needs no myid, and reconfig enable creates one for it.
  if (answer?.state === 'standalone') return String(id)
  if (files.myid?.status === 'read') return files.myid.content.split(/[\r\n]/, 1)[0]!
  return files.myid?.status === 'missing' && (myidsOf(survey).includes(id) || hasData(dataDir)) ? null : undefined
}

/** With reconfigEnabled, a starting server moves its server.N entries to a dynamic file, and exits if it cannot. */
const migratesToDynamicFile = ({ config }: NextStart, release: Release): boolean =>
  release.minor > 4 && config.dynamic === null && isOn(config, 'reconfigEnabled', release)

function judgeConfigDirectory(id: number, { survey, config }: NextStart): Outcome {
  const { configDir } = survey
  if (configDir?.writable.answer !== 'no') {
    return passIfExamined([
      checkItem(`the directory of ${config.file}`, configDir?.writable.answer === 'yes', UNKNOWN_USER),
    ])
  }
  const problem = `server ${id} cannot store the membership in ${configDir.path}: ${configDir.writable.why}`
  const command = configDirectoryCommand(survey)
  const example = command === undefined ? '' : `, as with "sudo ${command}" on each member`
  const fault = no('config-read-only', problem, `Make that directory writable for the server${example}`)
  return { ...fault, starts: config.dynamic !== null }
}
