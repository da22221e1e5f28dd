/* Decides whether a stored tree comes from the ensemble that it is to be restored into. */

import { type Ensemble, peerAddress } from '../config/ensemble.ts'
import type { SnapshotContent } from '../datadir/write/tree-bytes.ts'
import { CONFIG } from '../net/client/config.ts'
import { membershipOf } from '../net/observe/membership.ts'
import type { Finding } from '../support/finding.ts'
import { readValue } from '../znodes/values.ts'
import { backupFinding } from './findings.ts'

/** Null if the tree lists no members, as that of a standalone server or of 3.4. */
export async function membershipIn(
  { tree, sources }: Pick<SnapshotContent, 'tree' | 'sources'>,
  signal: AbortSignal,
): Promise<Ensemble | null> {
  const znode = tree.lookup(CONFIG)
  const bytes = znode ? await readValue(sources, znode.value, signal) : null
  const value = Buffer.from(bytes ?? [])
  return membershipOf(value.toString('latin1').split('\n'), 'config-znode')
}

/** A whole restore is how data moves to other hosts, so it does not refuse a backup of other members. */
export function originFindings(
  storedMembership: Ensemble | null,
  presentMembership: Ensemble | null,
): readonly Finding[] {
  if (storedMembership === null || presentMembership === null) return []
  const storedAddresses = addressesOf(storedMembership)
  const presentAddresses = addressesOf(presentMembership)
  if (storedAddresses.some((address) => presentAddresses.includes(address))) return []
  return [
    backupFinding('backup.other-members', 'warning', `the backup is of other members: ${storedAddresses.join(', ')}`),
  ]
}

function addressesOf({ servers }: Ensemble): string[] {
  return [...servers.values()].flatMap(({ addresses }) => addresses.map(peerAddress))
}
