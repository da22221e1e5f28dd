/* Finds epoch files that a member accepts silently but that cause harm later. epoch check calls them suspicious. */

import { numberIn, readEpochFiles } from '../../../datadir/startup/epoch/files.ts'
import type { JudgeOptions } from '../../../datadir/startup/judge-snapshot.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import type { ServerPaths } from '../../../datadir/startup/server-paths.ts'
import { maxOf } from '../../../support/bigint.ts'
import { isKind } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { foreignDataFindings } from '../epoch/foreign-data.ts'
import { type MemberEpochs, readMembers, suspiciousEpochs } from '../epoch/inspect.ts'
import { readOptions } from './repairable.ts'

/** `peers` are the paths as the user passed them. */
export async function suspiciousEpochFindings(
  { epochs, refusal, lastZxid, replayed, empty }: Start,
  { dir, snapshots }: ServerPaths,
  peers: readonly string[],
  options: JudgeOptions,
): Promise<readonly Finding[]> {
  if (epochs === null) return []
  const others = await membersAt(peers, options)
  const reach = { lastZxid: maxOf(0n, BigInt.asIntN(64, lastZxid ?? replayed?.lastZxid ?? 0n)), empty }
  const member = { location: { directory: dir }, files: await readEpochFiles(snapshots), reach }
  return refusal === null ? suspiciousEpochs(member, others) : foreignDataFindings(member, others)
}

/** Omits the peers for which only logs are available. */
export async function membersAt(peers: readonly string[], options: JudgeOptions): Promise<readonly MemberEpochs[]> {
  const members: MemberEpochs[] = []
  for (const peer of peers) {
    try {
      members.push(...(await readMembers({ ...readOptions(options), directories: [peer] }, 'quick')))
    } catch (error) {
      if (!isKind(error, 'input')) throw error
    }
  }
  return members.filter(({ files }) => numberIn(files.accepted) !== null)
}
