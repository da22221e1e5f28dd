/* Reports data of an epoch that the member or its ensemble never accepted. */
import { numberIn } from '../../../datadir/startup/epoch/files.ts'
import { epochAcceptance } from '../../../datadir/startup/epoch/foreign.ts'
import { signedEpochOf } from '../../../datadir/startup/epoch/start.ts'
import { maxOf } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import type { JudgedEpochs } from './inspect.ts'

/** What is at risk when a member starts with such data. */
export const ENSEMBLE_DATA = "the ensemble's data, which this member replaces if it wins an election"

/** The highest epoch that each member knows. An emptied member is no witness. */
export function peerEpochs(peers: readonly JudgedEpochs[]): readonly bigint[] {
  return peers
    .map(({ files, reach }) =>
      [files.accepted, files.current].map((file) => numberIn(file) ?? 0n).reduce(maxOf, signedEpochOf(reach.lastZxid)),
    )
    .filter((epoch) => epoch > 0n)
}

export function foreignDataFindings(
  { location: { directory }, files, reach }: JudgedEpochs,
  peers: readonly JudgedEpochs[],
): Finding[] {
  const epochs = peerEpochs(peers)
  const acceptance = epochAcceptance(files, reach.lastZxid, epochs)
  if (acceptance.answer !== 'no') return []
  const remedy =
    acceptance.source === 'files'
      ? 'Do not raise the epoch files. Run zkops data doctor for the repairs.'
      : 'Run zkops data compare on the directories of all members before you start this member or restart another.'
  return [
    {
      code: 'epoch.foreign-data',
      // A single peer may just have been down during the last election.
      severity: acceptance.source === 'peers' && epochs.length === 1 ? 'info' : 'error',
      message: `${acceptance.why}: the data may be from another ensemble, and would replace that of the other members in an election`,
      file: directory,
      zxid: reach.lastZxid,
      remedy,
    },
  ]
}
