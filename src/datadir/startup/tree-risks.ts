/* Faults in a loaded tree that take effect after the start: undefined ACLs, and sessions that are too large to close. */

import { OPEN_ACL_REF } from '../../formats/snapshot/acls.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import type { Finding } from '../../support/finding.ts'
import type { Tree } from '../../tree/tree.ts'
import { dataFinding } from './findings.ts'
import type { Start } from './predict.ts'
import { type LargeSession, SessionSizes, sessionFinding } from './session-sizes.ts'
import type { LoaderSettings } from './settings.ts'

const MAX_LISTED = 20

export interface TreeRisks {
  /** The first znodes whose ACL id is undefined, and their total number. */
  readonly danglingAcls: readonly { readonly path: string; readonly aclId: bigint }[]
  readonly danglingCount: number
  readonly largeSessions: readonly LargeSession[]
}

export const NO_RISKS: TreeRisks = { danglingAcls: [], danglingCount: 0, largeSessions: [] }

export function treeRisks({ kernel }: Tree, { closeLists, limit }: LoaderSettings): TreeRisks {
  const acls = kernel.acls()
  const sizes = new SessionSizes(limit)
  const countsSessions = closeLists && kernel.counts().ephemerals > 0
  if (countsSessions) for (const session of kernel.sessions().keys()) sizes.register(session)
  const danglingRows: number[] = []
  let lastDefinedAclId = OPEN_ACL_REF
  const rows = kernel.rows()
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i]!
    const aclId = kernel.aclId(row)
    if (aclId !== lastDefinedAclId) {
      if (aclId === OPEN_ACL_REF || acls.has(aclId)) lastDefinedAclId = aclId
      else danglingRows.push(row)
    }
    const owner = countsSessions ? kernel.ownerOf(row) : 0n
    if (owner !== 0n) sizes.add(owner, kernel.pathView(row))
  }
  const listedRows = danglingRows.sort((a, b) => a - b).slice(0, MAX_LISTED)
  return {
    danglingAcls: listedRows.map((row) => ({ path: textOf(kernel.pathOf(row)) || '/', aclId: kernel.aclId(row) })),
    danglingCount: danglingRows.length,
    largeSessions: sizes.large().slice(0, MAX_LISTED),
  }
}

export function riskFindings({ risks, picked, listings }: Start, { limit }: LoaderSettings): readonly Finding[] {
  const { danglingAcls, danglingCount, largeSessions } = risks
  const total = danglingCount > danglingAcls.length ? ` (${danglingCount} znodes are affected)` : ''
  const file = picked?.snapshot?.file ?? listings.snapshots.path
  const acls = danglingAcls.map(({ path, aclId }) => {
    const message = `znode ${path} refers to the undefined ACL id ${aclId}: requests that need its ACL fail${total}`
    return dataFinding('data.acl-undefined', 'error', message, {
      file,
      path,
      evidence: { aclId, znodes: danglingCount },
    })
  })
  return [...acls, ...largeSessions.map((session) => sessionFinding(session, limit))]
}
