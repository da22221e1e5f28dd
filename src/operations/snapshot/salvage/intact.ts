/* Finds the intact parts of a damaged snapshot and what its checksums verify. */

import type { SnapshotFile } from '../../../datadir/data-files.ts'
import { decompressedBytes, startReading } from '../../../datadir/read/decompressed.ts'
import type { ReadSnapshotOptions } from '../../../datadir/read/read-snapshot.ts'
import { type CompressionDamage, openSalvage } from '../../../datadir/salvage-source.ts'
import { adler32 } from '../../../formats/checksum/adler32.ts'
import { INT_BYTES, LONG_BYTES } from '../../../formats/jute/sizes.ts'
import { acquireKernel, releaseKernel } from '../../../formats/snapshot/kernel/pool.ts'
import { SLASH } from '../../../formats/snapshot/node.ts'
import { MAX_EPOCH } from '../../../formats/snapshot/plausible.ts'
import { type SnapshotSurvey, surveySnapshot } from '../../../formats/snapshot/salvage/survey.ts'
import {
  type DigestBlock,
  isValidChecksum,
  readTrailer,
  SNAPSHOT_CHECKSUM_BYTES,
  type Trailer,
} from '../../../formats/snapshot/trailer.ts'
import { payloadLimit } from '../../../formats/txnlog/scan.ts'
import { epochOf } from '../../../formats/zxid.ts'
import type { Compression } from '../../../io/decompress.ts'

export interface Intact {
  readonly snapshot: SnapshotFile
  readonly compression: Compression
  readonly survey: SnapshotSurvey
  readonly compressionDamage: readonly CompressionDamage[]
  readonly checksums: ChecksumVerification
}

/** What the snapshot checksums verify. */
export interface ChecksumVerification {
  /** Every byte before the trailer blocks is unchanged. */
  readonly tree: boolean
  /** The number of checksums and blocks that are recognizable but damaged. */
  readonly wrong: number
  /** The blocks that a valid checksum covers, or null. */
  readonly digest: DigestBlock | null
  readonly lastZxid: bigint | null
  /** The digest block as stored, whether verified or not. */
  readonly storedDigest: DigestBlock | null
  readonly hasLastZxid: boolean
}

const NOTHING_VERIFIED: ChecksumVerification = {
  tree: false,
  wrong: 0,
  digest: null,
  lastZxid: null,
  storedDigest: null,
  hasLastZxid: false,
}
/** A fuzzy snapshot may contain changes from later epochs, but only from nearby ones. */
const LATER_EPOCHS = 16

/** Throws `input.*` if the snapshot cannot be opened or read. */
export async function findIntactParts(snapshot: SnapshotFile, options: ReadSnapshotOptions): Promise<Intact> {
  const firstPass = await runSurvey(snapshot, options, { trusted: false })
  const hasDamage = firstPass.survey.lost.length > 0 || firstPass.survey.front.sessions !== 'whole'
  // Data that the checksum verifies is correct, however implausible it looks.
  if (firstPass.checksums.tree && hasDamage) return runSurvey(snapshot, options, { trusted: true })
  return firstPass
}

async function runSurvey(
  snapshot: SnapshotFile,
  options: ReadSnapshotOptions,
  { trusted }: { readonly trusted: boolean },
): Promise<Intact> {
  const { juteMaxbuffer, signal, progress } = options
  const source = await openSalvage(snapshot.file, snapshot.namedForm, signal)
  const kernel = acquireKernel()
  try {
    startReading(progress, snapshot.file, source)
    const { read } = decompressedBytes(source, progress)
    const epoch = snapshot.nameZxid === null ? MAX_EPOCH : Number(epochOf(BigInt.asUintN(64, snapshot.nameZxid)))
    const maxEpoch = Math.min(epoch + LATER_EPOCHS, MAX_EPOCH)
    const { breaks } = source
    const survey = await surveySnapshot(kernel, read, {
      limit: payloadLimit(juteMaxbuffer),
      trusted,
      maxEpoch,
      lastZxid: snapshot.nameZxid,
      breaks,
      readAt: source.readAt,
    })
    progress.finish()
    const checksums = breaks.length > 0 ? NOTHING_VERIFIED : verifyChecksums(survey)
    return { snapshot, compression: source.compression, survey, compressionDamage: source.damages, checksums }
  } finally {
    releaseKernel(kernel)
    await source.close()
  }
}

/**
 * Each checksum also covers the earlier ones. A mismatching checksum is replaced with the computed value. If a later
 * one then matches, only the replaced checksum was damaged.
 */
function verifyChecksums({ after, trailer }: Pick<SnapshotSurvey, 'after' | 'trailer'>): ChecksumVerification {
  if (after === null || trailer === null) return NOTHING_VERIFIED
  const bytes = after.bytes.slice(0, trailer.bytes)
  let repairedTrailer: Trailer = trailer
  let verifiedCount = 0
  let wrongCount = 0
  for (let i = 0; i < repairedTrailer.checksums.length; i++) {
    const checksum = repairedTrailer.checksums[i]!
    if (isValidChecksum(checksum)) {
      verifiedCount = i + 1
    } else {
      wrongCount++
      // The lower half matches, so only the upper half or the "/" after it is damaged.
      if (BigInt.asUintN(32, checksum.stored) === BigInt(checksum.computed)) verifiedCount = i + 1
      writeChecksum(bytes, checksum.at, after.adler)
      repairedTrailer = readTrailer(bytes, after.adler)
    }
  }
  // The first checksum follows the znodes, the second the digest block, and the final one the last zxid.
  const isDigestVerified = verifiedCount >= 2
  const isLastZxidVerified = verifiedCount >= repairedTrailer.checksums.length
  return {
    tree: verifiedCount > 0,
    wrong: wrongCount + (repairedTrailer.cut ? 1 : 0),
    digest: isDigestVerified ? repairedTrailer.digest : null,
    lastZxid: isLastZxidVerified ? repairedTrailer.lastZxid : null,
    storedDigest: repairedTrailer.digest,
    hasLastZxid: repairedTrailer.lastZxid !== null,
  }
}

/** A checksum is stored as a long, followed by the string "/" with its length. */
function writeChecksum(bytes: Uint8Array, at: number, adler: number): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, SNAPSHOT_CHECKSUM_BYTES)
  view.setBigUint64(0, BigInt(adler32(bytes, adler, 0, at)))
  view.setInt32(LONG_BYTES, 1)
  view.setUint8(LONG_BYTES + INT_BYTES, SLASH)
}
