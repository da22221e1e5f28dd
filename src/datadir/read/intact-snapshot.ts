import { snapshotEndFindings } from '../../formats/snapshot/end-findings.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import type { SnapshotDone } from './read-snapshot.ts'

/**
 * Throws `input.damaged-snapshot` with the first error unless the snapshot is intact. Commands use this if a partial
 * snapshot would give a wrong result.
 */
export function requireIntact({ end, broken }: SnapshotDone, file: string): void {
  const context = { file, nameZxid: null, lastPath: undefined, broken: broken === null ? null : broken.message }
  const findings = snapshotEndFindings(end, context)
  if (hasError(findings)) throw damageError(file, findings)
}

export function damageError(file: string, findings: readonly Finding[]): ZkopsError {
  const problem = findings.find(({ severity }) => severity === 'error')
  return new ZkopsError('input.damaged-snapshot', `${file} is damaged: ${problem?.message ?? 'incomplete file'}`, {
    file,
    offset: problem?.offset,
    hint: `Use another snapshot. For details, run: zkops snapshot verify ${file}`,
  })
}
