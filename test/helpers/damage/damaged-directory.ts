/* Operations that damage a copy of a server's directory, for the failure catalogue and at random. */
import { copyFileSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { adler32 } from '../../../src/formats/checksum/adler32.ts'
import { snappy } from '../builders/snapshot.ts'

const HEADER = 16

/** Returns the names of the regular files. */
export function filesIn(directory: string): readonly string[] {
  const entries = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isFile())
  return entries.map(({ name }) => name).sort()
}

/** A data directory to be damaged. Its lists of names are in zxid order. */
export class DamagedDirectory {
  readonly version2: string
  readonly dir: string

  constructor(dir: string) {
    this.dir = dir
    this.version2 = join(dir, 'version-2')
  }

  private named(kind: string): readonly string[] {
    const names = readdirSync(this.version2).filter((name) => new RegExp(`^${kind}\\.[0-9a-f]+$`).test(name))
    return names.sort((a, b) => Number(`0x${a.split('.')[1]}`) - Number(`0x${b.split('.')[1]}`))
  }

  get logs(): readonly string[] {
    return this.named('log')
  }

  get snapshots(): readonly string[] {
    return this.named('snapshot')
  }

  /** `back` counts from the newest file, which is 0. */
  log(back = 0): DamagedFile {
    return new DamagedFile(join(this.version2, this.logs.at(-1 - back)!))
  }

  snapshot(back = 0): DamagedFile {
    return new DamagedFile(join(this.version2, this.snapshots.at(-1 - back)!))
  }

  /** Removes all snapshots but the oldest, so that all logs are replayed. */
  keepOldestSnapshot(): this {
    for (const name of this.snapshots.slice(1)) rmSync(join(this.version2, name))
    return this
  }

  write(name: string, bytes: string | Uint8Array): void {
    writeFileSync(join(this.version2, name), bytes)
  }

  get lastName(): bigint {
    return BigInt(`0x${this.logs.at(-1)!.split('.')[1]}`)
  }
}

/** The offsets of a record's checksum and of the byte after its end mark. */
export interface RecordRange {
  readonly at: number
  readonly end: number
}

/** A log or snapshot to be damaged. */
export class DamagedFile {
  readonly file: string
  constructor(file: string) {
    this.file = file
  }

  get bytes(): Buffer {
    return readFileSync(this.file)
  }

  edit(change: (bytes: Buffer) => Buffer | undefined): this {
    const bytes = this.bytes
    writeFileSync(this.file, change(bytes) ?? bytes)
    return this
  }

  flip(at: number, bit = 0): this {
    return this.edit((bytes) => {
      bytes[at < 0 ? bytes.length + at : at]! ^= 1 << bit
      return bytes
    })
  }

  zero(from: number, to?: number): this {
    return this.edit((bytes) => bytes.fill(0, from, to))
  }

  cut(to: number): this {
    truncateSync(this.file, to)
    return this
  }

  rename(name: string): void {
    renameSync(this.file, join(dirname(this.file), name))
  }

  copy(name: string): DamagedFile {
    const copy = join(dirname(this.file), name)
    copyFileSync(this.file, copy)
    return new DamagedFile(copy)
  }

  remove(): void {
    rmSync(this.file)
  }

  gzip(name?: string): DamagedFile {
    const compressed = name ?? `${this.file.split('/').at(-1)}.gz`
    const file = join(dirname(this.file), compressed)
    writeFileSync(file, gzipSync(this.bytes))
    this.remove()
    return new DamagedFile(file)
  }

  snappy(): DamagedFile {
    const file = `${this.file}.snappy`
    writeFileSync(file, snappy(this.bytes))
    this.remove()
    return new DamagedFile(file)
  }

  /** Locates the records of a log. */
  records(): readonly RecordRange[] {
    const bytes = this.bytes
    const ranges: RecordRange[] = []
    for (let at = HEADER; at + 12 <= bytes.length;) {
      const length = bytes.readInt32BE(at + 8)
      if (length <= 0 || at + 13 + length > bytes.length) break
      ranges.push({ at, end: at + 13 + length })
      at += 13 + length
    }
    return ranges
  }

  /** A negative `n` counts from the end. An index out of range selects the nearest record. */
  record(n: number): RecordRange {
    const ranges = this.records()
    return n < 0 ? ranges[Math.max(0, ranges.length + n)]! : ranges[Math.min(n, ranges.length - 1)]!
  }

  /** Changes a record's payload and recomputes its checksum. */
  restamp(n: number, change: (payload: Buffer) => Buffer | undefined): this {
    const { at, end } = this.record(n)
    return this.edit((bytes) => {
      const payload = Buffer.from(bytes.subarray(at + 12, end - 1))
      const changed = change(payload) ?? payload
      const head = Buffer.alloc(12)
      head.writeUInt32BE(adler32(changed, 1), 4)
      head.writeInt32BE(changed.length, 8)
      return Buffer.concat([bytes.subarray(0, at), head, changed, Buffer.from('B'), bytes.subarray(end)])
    })
  }

  zxidOf(n: number): bigint {
    return this.bytes.readBigInt64BE(this.record(n).at + 24)
  }

  /** Inserts a record after the last one. */
  append(record: Uint8Array): this {
    const { end } = this.record(-1)
    return this.edit((bytes) => Buffer.concat([bytes.subarray(0, end), record, bytes.subarray(end)]))
  }

  /** Removes the records in the range [from, to). */
  drop(from: number, to: number): this {
    const [first, last] = [this.record(from), this.record(to - 1)]
    return this.edit((bytes) => Buffer.concat([bytes.subarray(0, first.at), bytes.subarray(last.end)]))
  }

  /** Changes a snapshot and recomputes all its checksums. */
  reseal(change: (bytes: Buffer) => void): this {
    return this.edit((bytes) => {
      change(bytes)
      const offsets = checksumOffsets(bytes)
      for (const at of offsets) bytes.writeUInt32BE(adler32(bytes.subarray(0, at), 1), at + 4)
      return bytes
    })
  }
}

const END_MARKER = Buffer.from([0, 0, 0, 1, 0x2f])

/** Returns the offsets of a snapshot's checksums: one after the nodes, and one after each later block. */
export function checksumOffsets(bytes: Buffer): readonly number[] {
  const first = [13, 46, 67].map((left) => bytes.length - left).find((at) => hasChecksumAt(bytes, at))
  if (first === undefined) return []
  return [first, first + 33, first + 54].filter((at) => at + 13 <= bytes.length && at <= bytes.length - 13)
}

function hasChecksumAt(bytes: Buffer, at: number): boolean {
  return at > 5 && bytes.subarray(at - 5, at).equals(END_MARKER) && bytes.subarray(at + 8, at + 13).equals(END_MARKER)
}

/** Returns the offsets of a node record in a snapshot, and of its ACL id. */
export function nodeOffsets(bytes: Buffer, path: string): { readonly at: number; readonly aclAt: number } {
  const name = Buffer.alloc(4 + path.length)
  name.writeInt32BE(path.length)
  name.write(path, 4)
  const at = bytes.indexOf(name)
  const dataAt = at + name.length
  return { at, aclAt: dataAt + 4 + Math.max(0, bytes.readInt32BE(dataAt)) }
}

/** Returns the paths in a real server's snapshot, in file order. */
export function pathsIn(bytes: Buffer): readonly string[] {
  const paths: string[] = []
  // The scan starts at /zookeeper, which follows the root.
  let at = bytes.indexOf(Buffer.from('0000000a2f7a6f6f6b6565706572', 'hex'))
  while (at >= 0 && at + 4 <= bytes.length) {
    const length = bytes.readInt32BE(at)
    const path = bytes.toString('utf8', at + 4, at + 4 + length)
    if (path === '/' || length <= 0) break
    paths.push(path)
    const dataLength = bytes.readInt32BE(at + 4 + length)
    at += 8 + length + Math.max(0, dataLength) + 68
  }
  return paths
}

/** Applies between one and `most` random damages, and describes them. */
export function randomDamage(directory: DamagedDirectory, random: () => number, most = 3): string {
  const at = (most: number) => Math.floor(random() * most)
  const descriptions: string[] = []
  for (let n = 1 + at(most); n > 0; n--) {
    const names = filesIn(directory.version2)
    if (names.length === 0) break
    const name = names[at(names.length)]!
    const one = new DamagedFile(join(directory.version2, name))
    const size = one.bytes.length
    const offset = at(size)
    const kind = at(11)
    descriptions.push(`${name} kind ${kind} at ${offset}`)
    if (size === 0 && kind < 7) continue
    if (kind <= 2) one.flip(offset, at(8))
    else if (kind === 3) one.zero(offset, Math.min(size, offset + 1 + at(400)))
    else if (kind === 4) one.cut(offset)
    else if (kind === 5)
      one.edit((bytes) =>
        Buffer.concat([bytes.subarray(0, offset), bytes.subarray(Math.min(size, offset + 1 + at(60)))]),
      )
    else if (kind === 6) one.edit((bytes) => Buffer.concat([bytes, bytes.subarray(size - at(Math.min(size, 60)))]))
    else if (kind === 7) one.remove()
    else if (kind === 8) one.rename(`${name.split('.')[0]}.${(1 + at(0x90)).toString(16)}`)
    else if (kind === 9 && name.startsWith('log')) {
      const records = one.records().length
      if (records > 3) one.drop(at(records - 2), records - 1)
    } else {
      // Damages a record rather than the padding.
      const used = name.startsWith('log') ? (one.records().at(-1)?.end ?? size) : size
      if (used > 0) one.flip(at(used), at(8))
    }
  }
  return descriptions.join(', ')
}
