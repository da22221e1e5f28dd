/* The findings and remedies for epoch files. */

import { rootOf } from '../../../../datadir/data-files.ts'
import { numberIn, readEpochFiles } from '../../../../datadir/startup/epoch/files.ts'
import { epochAcceptance } from '../../../../datadir/startup/epoch/foreign.ts'
import { signedEpochOf } from '../../../../datadir/startup/epoch/start.ts'
import type { JudgeOptions } from '../../../../datadir/startup/judge-snapshot.ts'
import { readOptionsOf } from '../../../../datadir/startup/judge-snapshot.ts'
import { snapshotFilesIn } from '../../../../datadir/startup/listing.ts'
import { untrustedEpochReason } from '../../../../datadir/startup/member-start.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { maxOf } from '../../../../support/bigint.ts'
import { ignoreKinds } from '../../../../support/errors.ts'
import type { Finding } from '../../../../support/finding.ts'
import { type MemberEpochs, readMembers } from '../../epoch/inspect.ts'
import { ENSEMBLE_DATA, foreignDataFindings, peerEpochs, suspiciousEpochs } from '../../epoch/suspicious.ts'
import { quarantine, type RemedyContext } from '../remedies/proposals.ts'
import { startWithout } from '../remedies/quarantine-loss.ts'
import { NOTHING, type Proposal, repairCommand } from '../remedies/remedy.ts'

/** Finds epoch files that a member accepts, but that cause harm later. `peers` are paths as the user passed them. */
export async function suspiciousEpochFindings(
  { epochs, refusal, lastZxid, replayed, empty }: Start,
  { dir, snapshots }: ServerPaths,
  peers: readonly string[],
  options: JudgeOptions,
): Promise<readonly Finding[]> {
  if (epochs === null) return []
  const others = await membersAt(peers, options)
  const signedZxid = BigInt.asIntN(64, lastZxid ?? replayed?.lastZxid ?? 0n)
  const reach = { lastZxid: maxOf(0n, signedZxid), empty }
  const member = { location: { directory: dir }, files: await readEpochFiles(snapshots), reach }
  return refusal === null ? suspiciousEpochs(member, others) : foreignDataFindings(member, others)
}

/** Omits the peers for which only logs are available. */
async function membersAt(peers: readonly string[], options: JudgeOptions): Promise<readonly MemberEpochs[]> {
  const members: MemberEpochs[] = []
  for (const peer of peers) {
    const peerMembers = await readMembers({ ...readOptionsOf(options), directories: [peer] }, 'quick').catch(
      ignoreKinds('input'),
    )
    members.push(...(peerMembers ?? []))
  }
  return members.filter(({ files }) => numberIn(files.accepted) !== null)
}

/** Either side can be wrong. `resync` ranks after the epoch repair, unless the data may be from another ensemble. */
export async function epochProposals(
  context: RemedyContext,
  resync: readonly Proposal[] = [],
): Promise<readonly Proposal[]> {
  const { start, serverPaths, members, given, options } = context
  // No epoch is derived from doubtful data. A damaged snapshot is exempt, because an earlier remedy quarantines it.
  const doubt = untrustedEpochReason(start)?.code
  if (doubt !== undefined && doubt !== 'data.snapshot-failed') return resync

  const { snapshots, logs } = serverPaths
  const peers = await membersAt(members, options)
  const others = peers.map(({ location }) => location)
  const directories = [rootOf(snapshots), ...others.map(({ directory }) => directory)]
  const locations = [{ snapshots, logs }, ...others]
  const logDirs = locations.some((member) => member.snapshots !== member.logs)
    ? locations.map((member) => member.logs)
    : undefined
  const repair: Proposal = {
    code: 'epoch.repair',
    kind: 'change',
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
  if (start.refusal !== null || start.empty || losses.length > 0) return []
  const why = `quarantines the files of later epochs, so that the member starts from its data of epoch ${epoch}`
  const loses = `this member's copy of the data after epoch ${epoch}`
  return quarantine(context, 'epoch.foreign-data', files, why, loses)
}
