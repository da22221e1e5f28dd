/* Determines the previous membership, and the findings about the lost members. */

import { membershipIn } from '../../backup/origin.ts'
import { type Ensemble, isQuorum, votersOf } from '../../config/ensemble.ts'
import type { SnapshotContent } from '../../datadir/write/tree-bytes.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import { recoverFinding } from './findings.ts'
import type { GeneratedMember } from './generate.ts'
import { PLAIN_SETTINGS } from './members.ts'
import type { Survivors } from './survivors.ts'

export interface OldMembers {
  /** The ids of the members whose directories were not supplied, or null if unknown. */
  readonly lost: readonly number[] | null
  /** Whether a majority of the voters survived, so that no acknowledged write is missing. */
  readonly majority: boolean
  /** `zxid` is the last recovered transaction. */
  findings(zxid: bigint, generated: readonly GeneratedMember[]): Iterable<Finding>
}

/** Reads the membership from the tree, or else from a survivor's configuration. */
export async function oldMembers(
  content: SnapshotContent,
  configured: Ensemble,
  { directories }: Survivors,
  signal: AbortSignal,
): Promise<OldMembers> {
  const storedMembership = await membershipIn(content, signal)
  const ensemble: Ensemble = storedMembership ?? configured
  const survivorIds = new Set(directories.flatMap(({ myid }) => (myid === null ? [] : [BigInt(myid)])))
  const isMembershipKnown = ensemble.servers.size > 0
  const majority = isMembershipKnown && isQuorum(ensemble, survivorIds)
  const lost = isMembershipKnown ? [...ensemble.servers.keys()].filter((id) => !survivorIds.has(id)) : null
  return {
    lost: lost?.map(Number) ?? null,
    majority,
    *findings(zxid, generated) {
      const reusedIds = generated
        .map(({ own }) => own.id)
        .filter((id) => lost?.includes(id))
        .map(String)
      const voters = votersOf(ensemble).map(({ id }) => String(id))
      if (majority) {
        const here = [...survivorIds].map(String)
        const message = `servers ${here.join(', ')} are a majority of the voters ${voters.join(', ')}`
        yield recoverFinding('recover.has-majority', 'warning', message, { evidence: { here, voters } })
      } else {
        const message = `transactions after ${hex64(zxid)} that only lost members acknowledged are lost; their number is unknown`
        yield recoverFinding('recover.unknown-loss', 'warning', message, { evidence: { lastZxid: zxid } })
      }
      if (!isMembershipKnown) {
        const message = 'no survivor records the previous membership'
        yield recoverFinding('recover.members-unknown', 'info', message, { evidence: {} })
      }
      if (reusedIds.length > 0) {
        const message = `ids of lost members are reused: ${reusedIds.join(', ')}`
        yield recoverFinding('recover.reused-id', 'warning', message, { evidence: { ids: reusedIds } })
      }
    },
  }
}

export function plainSettings(): Finding {
  const settings = PLAIN_SETTINGS.trim().split('\n')
  return recoverFinding(
    'recover.plain-settings',
    'warning',
    `no zoo.cfg of a survivor was passed, so the new members use ${settings.join(', ')}`,
    { evidence: { settings } },
  )
}
