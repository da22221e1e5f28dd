/* Decides how far checksums, digests or a replay verify a salvaged snapshot. */

import type { LostRange } from '../../../formats/snapshot/salvage/node-survey.ts'
import { DIGEST_VERSION } from '../../../formats/txnlog/ops.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Intact } from './intact.ts'
import type { LogDigest } from './log-digest.ts'
import type { OlderReplay } from './older.ts'
import type { Preview } from './preview.ts'

export interface Proof {
  /**
   * `complete`: the stored digest or the checksum matches. `replayed`: the logs reach the zxid without a gap but have
   * no digests. `unproved`: nothing is known to be missing, apart from what no digest covers, but nothing verifies the
   * result. `incomplete`: data is missing.
   */
  readonly verdict: 'complete' | 'replayed' | 'unproved' | 'incomplete'
  readonly by: 'seal' | 'digest' | 'log-digest' | 'replay' | null
  readonly text: string
}

/** Judges the intact znodes alone: by the snapshot checksum, then by a digest, and else by what is known to be lost. */
export function proofOf(intact: Intact, preview: Preview, zxid: bigint, loggedDigest: LogDigest | null): Proof {
  const { survey, checksums } = intact
  const { lost, lostParents } = survey
  if (checksums.tree && lost.length === 0) {
    return {
      verdict: 'complete',
      by: 'seal',
      text: 'complete: the checksum over all data up to the last znode matches',
    }
  }
  const digestMatch = survey.hasRoot && lostParents.size === 0 ? digestProof(intact, preview, zxid, loggedDigest) : null
  if (digestMatch !== null) return digestMatch
  const hasMissingNodes = lost.length > 0 || lostParents.size > 0 || !survey.hasRoot
  if (hasMissingNodes) {
    return {
      verdict: 'incomplete',
      by: null,
      text: 'incomplete: use it only to inspect or extract data; a server started from it serves a tree with missing znodes, and an ensemble member would differ from the others',
    }
  }
  return {
    verdict: 'unproved',
    by: null,
    text: 'nothing is known to be missing, but no checksum or digest verifies the result: any byte may have changed',
  }
}

/**
 * Returns null unless the snapshot's digest or the logged one matches these znodes. `digests` has the computed digest
 * and its variant for a non-UTF-8 locale. Data outside the digest remains unverified.
 */
export function digestProof(
  { checksums, survey }: Intact,
  { digests, nodes }: Preview,
  zxid: bigint,
  loggedDigest: LogDigest | null,
): Proof | null {
  const storedDigest = checksums.storedDigest
  const matchesStored =
    storedDigest?.version === DIGEST_VERSION && storedDigest.zxid > 0n && digests.includes(storedDigest.value)
  const matchesLogged = loggedDigest !== null && digests.includes(loggedDigest.value)
  if (!matchesStored && !matchesLogged) return null
  const digestSource = matchesStored
    ? `stored in the snapshot for ${hex64(storedDigest.zxid)}`
    : `of ${hex64(zxid)} in ${loggedDigest!.file}`
  const by = matchesStored ? 'digest' : 'log-digest'
  if (survey.lost.some(mayContainSystemZnodes)) {
    const text = `the digest ${digestSource} matches these ${nodes} znodes, but it does not cover znodes under /zookeeper, such as quotas, which may be lost`
    return { verdict: 'unproved', by, text }
  }
  return {
    verdict: 'complete',
    by,
    text: `complete: the digest ${digestSource} matches these ${nodes} znodes; it does not cover sessions, ACLs or znodes under /zookeeper, which may be damaged if the snapshot checksum does not match`,
  }
}

/**
 * Whether the range may contain descendants of /zookeeper, which servers write directly after /zookeeper itself. The
 * range comes after the znode `after`, and before the znode `before`.
 */
function mayContainSystemZnodes({ after, before }: LostRange): boolean {
  return `${after}/`.startsWith('/zookeeper/') || before?.startsWith('/zookeeper/') === true
}

export function replayProof({ proof }: OlderReplay): Proof {
  if (proof.verdict === 'proved') {
    return { verdict: 'complete', by: 'replay', text: `complete: ${proof.text}` }
  }
  return { verdict: 'replayed', by: 'replay', text: `${proof.text}; the logs have no gap` }
}
