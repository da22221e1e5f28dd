/*
 * Loads a snapshot into a tree.
 *
 *   file => magic:int("ZKSN") version:int dbid:long sessions acls node* ustring("/") checksum
 *           [zxid:long version:int digest:long checksum]  3.6+
 *           [lastZxid:long checksum]                      3.9+
 *     sessions => count:int (id:long timeoutMs:int)*
 *     acls     => count:int (id:long vector<ACL>)*
 *     checksum => adler:long ustring("/")                 Adler-32 of everything before it
 *                                                         FileSnap.deserialize, SerializeUtils, SnapStream
 *
 * A snapshot loads if it is valid for any server settings. The optional sections are detected from the trailing bytes.
 */
import { FormatError } from '../formats/errors.ts'
import { juteWriter } from '../formats/jute/writer.ts'
import { CHUNK_BYTES, FIRST_FREE, type ReadBytes, Window } from '../formats/kernel/kernel.ts'
import { SNAPSHOT_MAGIC } from '../formats/snapshot/header.ts'
import type { DigestBlock } from '../formats/snapshot/trailer.ts'
import { encodeAcls } from '../formats/txnlog/txn/acl.ts'
import type { AclList } from '../formats/txnlog/types.ts'
import { LOAD } from './kernel/tree-kernel.ts'
import { RULE } from './rules.ts'
import type { Tree } from './tree.ts'

export interface LoadedSnapshot {
  /** The decompressed size. */
  readonly bytes: number
  readonly dbId: bigint
  readonly digest: DigestBlock | null
  readonly lastZxid: bigint | null
  /**
   * The highest zxid in any stat except that of /zookeeper/config. In a fuzzy snapshot it exceeds the zxid in the file
   * name, and is a lower bound for the last transaction that the snapshot includes.
   */
  readonly highestZxid: bigint
  /** The highest time in any stat, in ms since 1970. */
  readonly highestTimeMs: bigint
  /** Present if only a part of the snapshot was loaded: the number of children by row, for the rows that have any. */
  readonly childCounts?: ReadonlyMap<number, number>
}

/** A snapshot checksum and the "/" that follows it. */
const CHECKSUM_BYTES = 13
const DIGEST_BYTES = 20

/** A trailer that a server accepts even if it is damaged. `digest` is true if the server reads the digest block. */
export interface AcceptedTrailer {
  readonly digest: boolean
}

/**
 * `source` is the file number that is stored in the location of each value. Throws FormatError if the snapshot is not
 * intact, which leaves the tree unusable, and also `input.too-large` and the errors of `read`.
 */
export async function loadSnapshot(
  tree: Tree,
  read: ReadBytes,
  source: number,
  acceptedTrailer?: AcceptedTrailer,
): Promise<LoadedSnapshot> {
  const { kernel, limit } = tree
  const window = new Window(kernel.log, read, CHUNK_BYTES)
  let adler = 1
  const view = () => new DataView(kernel.log.bytes().buffer)
  const currentOffset = () => window.base + window.head
  const invalid = (message: string): FormatError => new FormatError('value', message, currentOffset())
  const ensureBuffered = async (bytes: number): Promise<void> => {
    if (window.fill - window.head >= bytes || (await window.ensure(bytes))) return
    throw new FormatError('short', 'the snapshot is truncated', window.base + window.fill)
  }
  /** Adds the consumed bytes to the checksum before the window discards them. */
  const advance = (bytes: number): void => {
    adler = kernel.log.adler32(window.head, bytes, adler)
    window.head += bytes
  }
  const readValue = async <T>(bytes: number, get: (view: DataView, at: number) => T): Promise<T> => {
    await ensureBuffered(bytes)
    const value = get(view(), window.head)
    advance(bytes)
    return value
  }
  const int = () => readValue(4, (view, at) => view.getInt32(at))
  const long = () => readValue(8, (view, at) => view.getBigInt64(at))

  const verifyChecksum = async (): Promise<void> => {
    const expected = BigInt(adler)
    const at = currentOffset()
    if ((await long()) !== expected) throw new FormatError('value', 'a snapshot checksum does not match', at)
    if ((await int()) !== 1 || (await readValue(1, (view, at) => view.getUint8(at))) !== 0x2f) {
      throw new FormatError('value', 'a snapshot checksum is not followed by "/"', at)
    }
  }

  const start = currentOffset()
  if ((await int()) !== SNAPSHOT_MAGIC) {
    throw new FormatError('value', 'the file is not a snapshot: its magic number is not ZKSN', start)
  }
  await int()
  const dbId = await long()
  for (let sessions = await int(); sessions > 0; sessions--) kernel.addSession(await long(), await int())
  for (let aclCount = await int(); aclCount > 0; aclCount--) {
    const id = await long()
    const bytes = await aclListBytes(limit, ensureBuffered, view, window)
    kernel.addAcl(id, window.head, bytes)
    advance(bytes)
  }

  for (;;) {
    const { stop, at } = kernel.loadNodes(window.head, window.fill, limit, window.base, source)
    advance(at - window.head)
    if (stop === LOAD.end) break
    if (stop === LOAD.needMore && (await window.more())) continue
    if (stop === LOAD.needMore) {
      throw new FormatError('short', 'the snapshot ends inside its znodes', window.base + window.fill)
    }
    if (stop === LOAD.badLength) {
      throw new FormatError('length', badLengthMessage(view().getInt32(window.head)), currentOffset())
    }
    throw invalid(stop === LOAD.noParent ? 'a znode has no parent' : 'a znode has an invalid path')
  }
  if (acceptedTrailer !== undefined) {
    const hasDigest = (await window.ensure(CHECKSUM_BYTES + DIGEST_BYTES)) && acceptedTrailer.digest
    window.head += Math.min(CHECKSUM_BYTES, window.fill - window.head)
    const digest = hasDigest ? { zxid: await long(), version: await int(), value: await long() } : null
    kernel.purgeAcls()
    return { bytes: currentOffset(), dbId, digest, lastZxid: null, ...kernel.highest() }
  }
  await verifyChecksum()

  // Read the remainder. Anything longer than both optional sections is invalid.
  while (window.fill - window.head <= DIGEST_BYTES + 8 + 2 * CHECKSUM_BYTES && (await window.more()));
  const left = window.fill - window.head
  const hasDigest = left === DIGEST_BYTES + CHECKSUM_BYTES || left === DIGEST_BYTES + 8 + 2 * CHECKSUM_BYTES
  const hasLastZxid = left === 8 + CHECKSUM_BYTES || left === DIGEST_BYTES + 8 + 2 * CHECKSUM_BYTES
  if (left !== 0 && !hasDigest && !hasLastZxid) {
    throw invalid(`${left} bytes follow the znodes, which matches the format of no release`)
  }
  const digest = hasDigest ? { zxid: await long(), version: await int(), value: await long() } : null
  if (hasDigest) await verifyChecksum()
  const lastZxid = hasLastZxid ? await long() : null
  if (hasLastZxid) await verifyChecksum()
  kernel.purgeAcls()
  return { bytes: currentOffset(), dbId, digest, lastZxid, ...kernel.highest() }
}

/** A length above the limit is either damage or a znode from servers with a higher limit. */
function badLengthMessage(bytes: number): string {
  if (bytes < 0) return `a znode has an unreasonable length (${bytes})`
  return `a znode has ${bytes} bytes, more than this jute.maxbuffer allows; if the servers use a larger limit, pass --jute-maxbuffer ${bytes}`
}

/** Returns the size of the ACL at the window's head. Like the server, it rejects a null ACL. */
async function aclListBytes(
  limit: number,
  ensureBuffered: (bytes: number) => Promise<void>,
  view: () => DataView,
  window: Window,
): Promise<number> {
  await ensureBuffered(4)
  const count = view().getInt32(window.head)
  if (count === -1) throw new FormatError('value', 'an ACL is missing', window.base + window.head)
  let size = 4
  for (let i = 0; i < count; i++) {
    size += 4
    for (let text = 0; text < 2; text++) {
      await ensureBuffered(size + 4)
      const length = view().getInt32(window.head + size)
      if (length < -1 || length > limit) {
        throw new FormatError('length', 'an ACL has an unreasonable length', window.base + window.head + size)
      }
      size += 4 + Math.max(0, length)
    }
    await ensureBuffered(size)
  }
  return size
}

/** Loads the tree of a server without a snapshot (DataTree's constructor), with /zookeeper/config since 3.5. */
export function loadFresh(tree: Tree, hasConfig = (tree.rules & RULE.containers) !== 0): void {
  const { kernel } = tree
  const put = (bytes: Uint8Array): number => {
    kernel.log.bytes().set(bytes, FIRST_FREE)
    return bytes.length
  }
  if (hasConfig) kernel.addAcl(CONFIG_ACL, FIRST_FREE, put(encodeAcls(READABLE)))
  const paths = ['', '/zookeeper', '/zookeeper/quota', ...(hasConfig ? ['/zookeeper/config'] : [])]
  for (const path of paths) {
    const isConfig = path === '/zookeeper/config'
    const output = juteWriter()
    output.buffer(Buffer.from(path))
    output.buffer(new Uint8Array())
    output.long(isConfig ? CONFIG_ACL : -1n)
    const stat = new Uint8Array(60)
    // Set aversion to -1.
    if (isConfig) stat.fill(0xff, 40, 44)
    output.bytes(stat)
    kernel.loadNodes(FIRST_FREE, FIRST_FREE + put(output.result()), tree.limit, 0, 0)
  }
}

/** Converts a tree that began with loadFresh to that of a server before 3.5, which has no /zookeeper/config. */
export function removeConfigZnode({ kernel }: Tree): void {
  const config = kernel.find(Buffer.from('/zookeeper/config'))
  const { containers, ttls } = kernel.counts()
  if (config !== 0 && kernel.stat(config).mzxid === 0n && containers + ttls === 0) kernel.deleteRow(config, 0n)
}

const CONFIG_ACL = 1n
const READABLE: AclList = [{ perms: 1, scheme: Buffer.from('world'), id: Buffer.from('anyone') }]
