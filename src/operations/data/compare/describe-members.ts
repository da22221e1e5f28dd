/* Examines each member on its own, before its logs and its tree are compared with the others. */

import type { Ensemble } from '../../../config/ensemble.ts'
import { loadMember } from '../../../config/files/load.ts'
import { isDirectory } from '../../../datadir/data-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { resolveMyid } from '../../../datadir/resolve/server.ts'
import { memberFaults } from '../../../datadir/startup/member-start.ts'
import type { Finding } from '../../../support/finding.ts'
import type { CompareDataOptions, ComparedMember } from '../compare.ts'
import { configIn } from '../config-znode.ts'
import { type MemberEpochs, othersThan, rowOf } from '../epoch/inspect.ts'

/** Adds the id, the role and the predicted start of each member, and reports its faults. */
export async function describeMembers(
  memberEpochs: readonly MemberEpochs[],
  options: Omit<CompareDataOptions, 'directories'>,
): Promise<{ readonly members: readonly ComparedMember[]; readonly findings: readonly Finding[] }> {
  const findings: Finding[] = []
  const members: ComparedMember[] = []
  const ensemble = await readMembership(memberEpochs, options)
  for (const member of memberEpochs) {
    const epochReport = rowOf(member, othersThan(member, memberEpochs))
    findings.push(...epochReport.findings)
    const myid = member.location.layout === undefined ? null : resolveMyid(member.location.layout).value
    const serverLine = myid === null ? undefined : ensemble?.servers.get(BigInt(myid))
    const role = serverLine?.role ?? null
    // A recovery builds a new snapshot, so no server starts on the files of a survivor.
    const { start = 'serves', faults = [] } = options.survivors ? {} : await memberFaults(member.location, options)
    findings.push(...faults.filter(({ code }) => !epochReport.findings.some((finding) => finding.code === code)))
    members.push({ ...member, directory: member.location.directory, myid, role, row: epochReport.row, start })
  }
  return { members, findings }
}

/** Reads the membership from the most advanced member's snapshot (3.5 and later), or else from a given zoo.cfg. */
async function readMembership(memberEpochs: readonly MemberEpochs[], options: ReadOptions): Promise<Ensemble | null> {
  const newestFirst = memberEpochs.toSorted((a, b) => (a.reach.lastZxid > b.reach.lastZxid ? -1 : 1))
  for (const { location, reach } of newestFirst) {
    const membership = reach.snapshot === null ? null : await configIn(reach.snapshot, options)
    if (membership !== null) return membership
    // `location.directory` is the path that the user passed. If it is not a directory, it is a zoo.cfg.
    if (await isDirectory(location.directory)) continue
    const { ensemble } = loadMember(location.directory).member
    if (ensemble.servers.size > 0) return ensemble
  }
  return null
}
