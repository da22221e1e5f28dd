/* Creates or updates a draft release with the GitHub CLI, which takes the repository from GH_REPO or the clone. */
import { type SpawnSyncReturns, spawnSync } from 'node:child_process'
import { PackagingError } from '../package/runtime.ts'

export interface Draft {
  readonly tag: string
  readonly title: string
  readonly notes: string
  readonly files: readonly string[]
}

/** A rerun replaces the notes and files of the draft. A published release is never changed. */
export function saveDraft({ tag, title, notes, files }: Draft): void {
  const found = ghRelease(['view', tag, '--json', 'isDraft'])
  // GitHub allows several drafts for one tag, so no other failure may count as an absence.
  const isNew = found.status === 1 && found.stderr.includes('release not found')
  if (!isNew && !JSON.parse(outputOf(found)).isDraft) {
    throw new PackagingError(`the release ${tag} is already published. Release a new version instead`)
  }
  const save = isNew ? ['create', tag, '--draft', '--verify-tag'] : ['edit', tag]
  outputOf(ghRelease([...save, '--title', title, '--notes-file', '-'], notes))
  outputOf(ghRelease(['upload', tag, '--clobber', ...files]))
}

function ghRelease(args: readonly string[], input = ''): SpawnSyncReturns<string> {
  return spawnSync('gh', ['release', ...args], { input, encoding: 'utf8' })
}

function outputOf({ status, signal, error, stdout, stderr }: SpawnSyncReturns<string>): string {
  if (status !== 0) throw new PackagingError(`gh failed: ${stderr?.trim() || error?.message || signal || status}`)
  return stdout
}
