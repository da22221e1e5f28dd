/* Remedies for epoch files that contradict the data. Either the files or the data can be the wrong side. */
import { rootOf } from '../../../datadir/data-files.ts'
import { readEpochFiles } from '../../../datadir/startup/epoch/files.ts'
import { epochAcceptance } from '../../../datadir/startup/epoch/foreign.ts'
import { signedEpochOf } from '../../../datadir/startup/epoch/start.ts'
import { snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import { untrustedEpochReason } from '../../../datadir/startup/member-start.ts'
import { ENSEMBLE_DATA, peerEpochs } from '../epoch/foreign-data.ts'
import { type RemedyContext, repairProposal } from './proposals.ts'
import { startWithout } from './quarantine-loss.ts'
import { NOTHING, type Proposal, repairCommand } from './remedy.ts'
import { membersAt } from './suspicious-epochs.ts'

/** `resync` ranks after the epoch repair, unless the data may be from another ensemble. */
export async function epochProposals(
  context: RemedyContext,
  resync: readonly Proposal[] = [],
): Promise<readonly Proposal[]> {
  const { start, serverPaths, members, given, options } = context
  // An earlier remedy quarantines a damaged snapshot.
  if (![undefined, 'data.snapshot-failed'].includes(untrustedEpochReason(start)?.code)) return resync
  const { snapshots, logs } = serverPaths
  const peers = await membersAt(members, options)
  const others = peers.map(({ location }) => location)
  const directories = [rootOf(snapshots), ...others.map(({ directory }) => directory)]
  const all = [{ snapshots, logs }, ...others]
  const logDirs = all.some((one) => one.snapshots !== one.logs) ? all.map((one) => one.logs) : undefined
  const repair: Proposal = {
    code: 'epoch.repair',
    command: repairCommand(given, 'epoch.repair', members),
    loses: NOTHING,
    why: 'writes the epoch derived from the data and keeps the old file',
    operation: { kind: 'epochs', directories, logDirs },
  }
  const acceptance = epochAcceptance(await readEpochFiles(snapshots), start.replayed!.lastZxid, peerEpochs(peers))
  if (acceptance.answer !== 'no') return [repair, ...resync]
  return [
    ...(await quarantineAbove(acceptance.knownEpoch, context)),
    ...resync,
    { ...repair, loses: `possibly ${ENSEMBLE_DATA}`, why: `only for a deliberate restore: ${repair.why}` },
  ]
}

/** Proposes quarantining the files of later epochs, if the member starts cleanly from the rest. */
async function quarantineAbove(epoch: bigint, context: RemedyContext): Promise<readonly Proposal[]> {
  const files = [...snapshotFilesIn(context.start.listings.snapshots), ...context.start.logs]
    .filter(({ nameZxid }) => signedEpochOf(nameZxid) > epoch)
    .map(({ file }) => file)
  const { start, losses } = await startWithout(context, files)
  if (files.length === 0 || start.refusal !== null || start.empty || losses.length > 0) return []
  const why = `quarantines the files of later epochs, so that the member starts from its data of epoch ${epoch}`
  const loses = `this member's copy of the data after epoch ${epoch}`
  return [repairProposal(context, 'epoch.foreign-data', { kind: 'quarantine', files }, loses, why)]
}
