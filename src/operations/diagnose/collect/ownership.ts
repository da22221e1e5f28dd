/* Applies the verdict on the server's user and disks (datadir/access/) to a collected member. */
import { DEFAULT_RELEASE_LINE, releaseOf } from '../../../config/release.ts'
import { type ListedDirectories, parseListing } from '../../../datadir/access/ls-listing.ts'
import { judgeStart } from '../../../datadir/access/obstacles.ts'
import { accessCommands, assumptionFindings, obstacleFindings } from '../../../datadir/access/remedies.ts'
import type { Finding } from '../../../support/finding.ts'
import { type Bundle, listingOf } from './bundle.ts'
import type { CollectedMember } from './result.ts'

/** Bundles of earlier releases store no verdict, but the listing and the free space. */
export function storedAccessFindings(bundle: Bundle, member: CollectedMember): readonly Finding[] {
  return member.access ?? accessFindings(member.id, parseListing(listingOf(bundle, member), member))
}

export function accessFindings(id: number, { user, dataDir, dataLogDir }: ListedDirectories): readonly Finding[] {
  if (dataDir === undefined || dataLogDir === undefined) return []
  const release = releaseOf(DEFAULT_RELEASE_LINE)!
  const { obstacles } = judgeStart({ release, role: 'quorum', snapshots: dataDir, logs: dataLogDir })
  const findings = obstacleFindings(obstacles, `server ${id}`, (group) => {
    const commands = user === undefined ? [] : accessCommands(group, user, [dataDir.path, dataLogDir.path])
    if (commands.length === 0) return undefined
    return `If ${user!.source} is the server's user, run "${commands.join(' && ')}" as root.`
  })
  return [...findings, ...assumptionFindings(user, [dataLogDir, dataDir])].map((finding) => ({
    ...finding,
    member: String(id),
  }))
}
