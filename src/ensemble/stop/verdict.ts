/*
 * Is it safe to stop this server? The preflight, the health check, the doctor and the repairs all ask `judgeStop`. Pure.
 *
 * The answer is no if the server has more in memory than in its files. That also holds if the other members have the
 * data, because a voter that has forgotten transactions can elect a leader that lacks them.
 *
 * Query the server before you list or read the files, so that they must contain its zxid.
 */
import { type Ensemble, spareVoters } from '../../config/ensemble.ts'
import { nearestRelease } from '../../config/release.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { isInQuorum } from '../../net/observe/model.ts'
import { type FilesVerdict, judgeFiles } from './files.ts'
import type { FileEvidence } from './loss-signs.ts'

export const SAVE_TREE = 'data.save-tree'

export interface StopEvidence extends Omit<FileEvidence, 'survey'> {
  readonly survey: Survey | undefined
  readonly votes: boolean
}

export interface UnsafeStop extends Extract<FilesVerdict, { answer: 'no' }> {
  /** No quorum of the other members is known to have the data in its files. */
  readonly isOnlyCopy: boolean
}

export type StopVerdict = Exclude<FilesVerdict, { answer: 'no' }> | UnsafeStop

/**
 * Decides whether `member` can stop without losing data. `members` may include `member`. If `membership` is null, a
 * quorum is a simple majority of `member` and the other voters in `members`.
 */
export function judgeStop(
  member: StopEvidence,
  members: readonly StopEvidence[] = [],
  membership: Ensemble | null = null,
): StopVerdict {
  // An observer gets its data from the leader again, and need not write logs at all.
  const state = member.answer?.state
  if (state === 'observing' || (!member.votes && state !== 'standalone')) return { answer: 'yes' }
  const ownVerdict = judgeMemberFiles(member)
  if (ownVerdict.answer !== 'no') return ownVerdict

  const otherVoters = members.filter(({ id, votes }) => votes && id !== member.id)
  const votersWithData = otherVoters.filter((other) => isInQuorum(other) && judgeMemberFiles(other).answer === 'yes')
  const hasQuorumWithData =
    membership === null
      ? 2 * votersWithData.length > otherVoters.length + 1
      : spareVoters(membership, new Set(votersWithData.map(({ id }) => BigInt(id)))) >= 0
  // A server that runs standalone or beside another leader has writes of its own, which the other voters lack.
  const sharesHistory = isInQuorum(member) && members.filter(({ answer }) => answer?.state === 'leading').length === 1
  return { ...ownVerdict, isOnlyCopy: !(hasQuorumWithData && sharesHistory) }
}

function judgeMemberFiles({ survey, ...member }: StopEvidence): FilesVerdict {
  if (survey === undefined) return { answer: 'unknown', why: 'its host was not examined' }
  if (survey.failure !== undefined) return { answer: 'unknown', why: survey.failure }
  // A server that is not running has nothing in memory to lose.
  if (member.answer === null && survey.state === 'absent') return { answer: 'yes' }
  return judgeFiles({ ...member, survey, release: nearestRelease(member.answer?.version ?? '') ?? member.release })
}

/** The wording that all commands share. `flags` select the server for `data repair`, and begin with a space. */
export function stopWarning(
  name: string,
  { why, isOnlyCopy, isAssumed }: UnsafeStop,
  flags: string,
): { readonly problem: string; readonly remedy: string; readonly command: string } {
  const command = `zkops data repair${flags} --remedy ${SAVE_TREE}`
  const risk = isOnlyCopy ? 'its tree exists only in memory' : 'it would forget writes that it has acknowledged'
  const saveInstruction = isAssumed
    ? 'If dataDir or dataLogDir was edited, restore the setting. Otherwise save'
    : 'Save'
  return {
    problem: `do not stop ${name}: ${risk}, because ${why}`,
    remedy: `${saveInstruction} the tree while the server runs: ${command}`,
    command,
  }
}
