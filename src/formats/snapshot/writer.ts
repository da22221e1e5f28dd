/*
 * Writes a snapshot as FileSnap.serialize does, in pieces:
 *
 *   snapshot => header sessions acls nodes checksum [digest checksum] [lastZxid checksum]
 *
 * The trailer's values are passed last, because the digest is computed while the znodes are written. Parents must
 * precede their children. All releases read a trailer without blocks. With default settings, 3.6 and later read a
 * digest with or without a last zxid, but not a last zxid alone.
 *
 * The caller compresses the stream, with gzip or in the format of SnappyOutputStream (../compression/snappy.ts).
 */

import { type JuteWriter, juteWriter } from '../jute/writer.ts'
import { HEADER_VERSION, writeLogHeader } from '../txnlog/header.ts'
import { writeAcls } from '../txnlog/txn/acl.ts'
import type { AclList } from '../txnlog/types.ts'
import { SNAPSHOT_DB_ID, SNAPSHOT_MAGIC, type SnapshotHeader } from './header.ts'
import { FIRST_FREE, type SnapshotKernel } from './kernel/kernel.ts'
import type { Session } from './sessions.ts'
import type { DigestBlock } from './trailer.ts'

export interface SnapshotStart {
  /** Defaults to version 2 and database id -1, which all servers write. */
  readonly header?: Pick<SnapshotHeader, 'version' | 'dbId'>
  readonly sessions: Iterable<Session>
  readonly sessionCount: number
  readonly acls: readonly (readonly [ref: bigint, list: AclList])[]
}

/** A null block is omitted. */
export interface SnapshotBlocks {
  readonly digest: DigestBlock | null
  readonly lastZxid: bigint | null
}

export interface SnapshotWriter {
  /** Must be called before the first node. */
  begin(start: SnapshotStart): void
  /** Writes one or more serialized znodes. */
  rawNodes(bytes: Uint8Array): void
  /** The digest of all nodes so far, version 2. */
  digest(): bigint
  end(blocks: SnapshotBlocks): void
}

const CHUNK_BYTES = 1 << 20
/** Input of this size is passed to `write` without buffering. */
const UNBUFFERED_BYTES = 64 << 10
const END_PATH = Buffer.from('/')
/** Strings of any length are written. */
const FRAME = { limit: 2 ** 31 - 1, maxLength: 2 ** 31 - 1, digest: true } as const

/**
 * `write` receives the chunks, each either newly allocated or the buffer passed to `rawNodes`. Computing the digest is
 * most of the work; without `sumsDigest`, `digest()` returns 0.
 */
export function snapshotWriter(
  kernel: SnapshotKernel,
  write: (piece: Uint8Array) => void,
  { sumsDigest = true } = {},
): SnapshotWriter {
  let output = juteWriter()
  let adler = 1
  let isWritingNodes = false
  kernel.begin()

  /** Emits the buffered bytes, adding them to the checksum and, if they are znodes, to the digest. */
  const flush = (): void => {
    const bytes = output.result()
    if (bytes.length === 0) return
    output = juteWriter()
    put(bytes)
  }
  const put = (bytes: Uint8Array): void => {
    kernel.reserve(FIRST_FREE + bytes.length)
    kernel.bytes().set(bytes, FIRST_FREE)
    adler = kernel.adler32(FIRST_FREE, bytes.length, adler)
    if (isWritingNodes && sumsDigest) addNodesToDigest(kernel, bytes.length)
    write(bytes)
  }
  const writeChecksum = (): void => {
    flush()
    output.long(BigInt(adler))
    output.buffer(END_PATH)
    flush()
  }
  return {
    begin(start) {
      writeStart(output, start)
      flush()
      isWritingNodes = true
    },
    rawNodes(bytes) {
      if (bytes.length < UNBUFFERED_BYTES) {
        output.bytes(bytes)
      } else {
        flush()
        put(bytes)
      }
      if (output.result().length >= CHUNK_BYTES) flush()
    },
    digest() {
      flush()
      return kernel.summary().digest
    },
    end({ digest, lastZxid }) {
      flush()
      isWritingNodes = false
      output.buffer(END_PATH)
      writeChecksum()
      if (digest !== null) {
        output.long(digest.zxid)
        output.int(digest.version)
        output.long(BigInt.asIntN(64, digest.value))
        writeChecksum()
      }
      if (lastZxid !== null) {
        output.long(lastZxid)
        writeChecksum()
      }
    },
  }
}

function writeStart(output: JuteWriter, start: SnapshotStart): void {
  const { header = { version: HEADER_VERSION, dbId: SNAPSHOT_DB_ID }, sessions, sessionCount, acls } = start
  output.bytes(writeLogHeader(header.dbId, SNAPSHOT_MAGIC, header.version))
  output.int(sessionCount)
  for (const { id, timeoutMs } of sessions) {
    output.long(id)
    output.int(timeoutMs)
  }
  output.int(acls.length)
  for (const [ref, list] of acls) {
    output.long(ref)
    writeAcls(output, list)
  }
}

/** Adds the nodes at the front of the kernel's memory to its digest. */
function addNodesToDigest(kernel: SnapshotKernel, length: number): void {
  const to = FIRST_FREE + length
  for (let at = FIRST_FREE; at < to; at = kernel.stopAt()) {
    if (kernel.frame(at, to, 0, FRAME) === 0) return
  }
}
