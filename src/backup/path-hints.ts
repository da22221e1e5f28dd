/* Rewrites hints for commands that take a repository as a path, and may lack the flags of the backup commands. */
import { ZkopsError } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import { quoted } from '../support/shell-words.ts'

function hintForPath(hint: string, repo: string): string {
  return hint
    .replace(/--timeline(?: (\d+))?/g, (_, id = 'N') => quoted(`${repo}@timeline-${id}`))
    .replace(/^Pass (the identity file of .*) to --identity.*/, 'Set ZKOPS_BACKUP_IDENTITY to $1.')
    .replace(/^Check --repo/, 'Check the path')
}

export function findingForPath(finding: Finding, repo: string): Finding {
  return finding.remedy === undefined ? finding : { ...finding, remedy: hintForPath(finding.remedy, repo) }
}

export function errorForPath(error: unknown, repo: string): unknown {
  if (!(error instanceof ZkopsError) || error.hint === undefined) return error
  const { code, message, hint, file, offset, cause } = error
  return new ZkopsError(code, message, { hint: hintForPath(hint, repo), file, offset, cause })
}
