import type { Check } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { findSnapshots } from '../data-files.ts'
import { examineSnapshot, type VerifySnapshotResult } from '../read/examine-snapshot.ts'
import type { ReadSnapshotOptions } from '../read/read-snapshot.ts'
import { addRowRequirements, flagOf, NO_REQUIREMENTS, requiredProperties } from './server-needs.ts'

/** Reads a snapshot that was just written. Throws `input.*`, `stopped.verify`. */
export async function verifyWritten(
  file: string,
  isAsPlanned: (result: VerifySnapshotResult, treeDigest: bigint) => boolean,
  options: ReadSnapshotOptions,
): Promise<readonly Check[]> {
  const [snapshot] = await findSnapshots(file)
  let requirements = NO_REQUIREMENTS
  const { result, isIntact, treeDigest } = await examineSnapshot(snapshot!, {
    ...options,
    digest: true,
    onNodes(batch) {
      requirements = addRowRequirements(requirements, batch, batch.count)
    },
  })
  const { digest, serverAccepts, findings, nodes } = result
  if (!isIntact || !isAsPlanned(result, treeDigest)) {
    const what =
      findings.find(({ severity }) => severity === 'error')?.message ?? `its ${nodes} znodes do not match the plan`
    throw new ZkopsError('stopped.verify', `the output failed verification and was removed: ${what}`, {
      hint: 'Check that the input is not being modified, then run the command again.',
    })
  }

  let digestNote = ''
  if (digest?.match === true) digestNote = ', tree digest matches'
  else if (digest?.match === null) digestNote = ', digest unchanged'
  const flags = requiredProperties(requirements).map(flagOf).join(' ')
  const loadNote =
    flags === '' ? 'a server with default settings loads it' : `a server loads it unchanged only with ${flags}`
  return [
    { check: 'snapshot verify', ok: true, detail: `${nodes} znodes, checksums match${digestNote}` },
    {
      check: 'loads',
      ok: serverAccepts,
      detail: serverAccepts ? loadNote : 'requires the settings of the servers that wrote the input',
    },
  ]
}
