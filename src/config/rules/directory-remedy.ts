/* A server does not move its files, so a remedy that changes dataDir or dataLogDir has to include the move. */

import { whileStopped } from '../../support/advice.ts'
import type { Member } from '../member.ts'
import type { Issue, Rule } from './rule.ts'

type DirectoryKey = 'dataDir' | 'dataLogDir'

/** The rules whose remedy leaves the directory as it is, or has its own steps for the move. */
const NEEDS_NO_MOVE: readonly Rule['code'][] = [
  'config.rejected',
  'config.free-space',
  'config.mount-options',
  'config.log-directory-moved',
  'config.temporary-directory',
]

/** Adds the move to the remedy of an issue about one of the two keys, or about a misspelling of one. */
export function withDirectoryMove(remedy: string, code: Rule['code'], issue: Issue): string {
  const key = [issue.setting?.key, issue.key, issue.evidence?.didYouMean].find(isDirectoryKey)
  if (key === undefined || NEEDS_NO_MOVE.includes(code)) return remedy
  // Logs that are still in dataDir are moved by a repair, which the remedy names.
  if (code === 'config.log-device' && !hasOwnLogDirectory(issue.member)) return remedy
  return withMove(remedy, key, issue.member)
}

function isDirectoryKey(key: unknown): key is DirectoryKey {
  return key === 'dataDir' || key === 'dataLogDir'
}

function hasOwnLogDirectory({ settings }: Member): boolean {
  return settings.has('dataLogDir') && settings.get('dataLogDir')!.value !== settings.get('dataDir')?.value
}

function withMove(remedy: string, key: DirectoryKey, { settings }: Member): string {
  const ownDirectory = settings.get(key)?.value
  const directory = ownDirectory ?? settings.get('dataDir')?.value
  // Without a dataDir, no server can have run.
  if (directory === undefined) return remedy
  const [what, files] = ownDirectory === undefined ? ['transaction logs', 'version-2/log.*'] : ['files', 'the files']
  const danger = `A server that has run keeps its ${what} in ${JSON.stringify(directory)}, and loses them if ${key} changes without a move.`
  return `${danger} ${remedy} ${whileStopped(`move ${files} to the new directory`)}`
}
