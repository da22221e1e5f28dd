/* Adapts advice for a user who has named a repository by its path: `--timeline 2` becomes `PATH@timeline-2`. */

import { ZkopsError } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import { quoted } from '../support/shell-words.ts'
import { FlagHintError } from './flag-hint-error.ts'

/** Rewrites a hint for commands that take a repository as a path, and may lack the flags of the backup commands. */
function hintForPath(hint: string, repo: string): string {
  return hint.replace(/--timeline(?: (\d+))?/g, (_, id = 'N') => quoted(`${repo}@timeline-${id}`))
}

export function findingForPath(finding: Finding, repo: string): Finding {
  return finding.remedy === undefined ? finding : { ...finding, remedy: hintForPath(finding.remedy, repo) }
}

export function errorForPath(error: unknown, repo: string): unknown {
  if (!(error instanceof ZkopsError) || error.hint === undefined) return error
  const { code, message, file, offset, cause } = error
  const hint = error instanceof FlagHintError ? error.hintWithoutFlags : hintForPath(error.hint, repo)
  return new ZkopsError(code, message, { hint, file, offset, cause })
}
