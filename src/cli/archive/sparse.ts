/*
 * Sparse tar entries of pax format 1.0, which bsdtar writes by default. The content starts with a map of decimal lines:
 * the number of regions, then each region's offset and length. The regions follow at the next multiple of 512 bytes.
 */
import type { EntryWriter } from './target.ts'

interface SparseFile {
  readonly name: string
  /** The apparent size of the sparse file, including its holes. */
  readonly size: number
}

const BLOCK_BYTES = 512
const MAX_REGIONS = 1 << 20

/** Returns undefined unless the pax records describe an entry of this format. */
export function sparseFile(records: string): SparseFile | undefined {
  const valueOfKey = (key: string): string | undefined =>
    new RegExp(`^\\d+ GNU\\.sparse\\.${key}=(.*)$`, 'm').exec(records)?.[1]
  if (valueOfKey('major') !== '1' || valueOfKey('minor') !== '0') return undefined

  const name = valueOfKey('name')
  const size = valueOfKey('realsize')
  const isValid = name !== undefined && /^\d{1,15}$/.test(size ?? '')
  return isValid ? { name, size: Number(size) } : undefined
}

export function sparseWriter(file: EntryWriter, { name, size }: SparseFile): Omit<EntryWriter, 'seek'> {
  const invalid = (): Error => new Error(`the sparse map of ${name} is invalid`)
  const map: number[] = []
  const hasMap = (): boolean => map.length > 2 * map[0]!
  let digits = ''
  let mapBytes = 0
  /** The index in `map` of the next region's offset. */
  let nextRegion = 1
  let regionEnd = 0
  let bytesLeft = 0

  /** Reads the map and its padding. Returns the position in `chunk` at which the regions begin. */
  const readMap = (chunk: Buffer): number => {
    let at = 0
    for (; at < chunk.length && (!hasMap() || mapBytes % BLOCK_BYTES > 0); at++, mapBytes++) {
      if (hasMap()) continue
      digits += String.fromCharCode(chunk[at]!)
      if (!/^\d{1,15}\n?$/.test(digits) || map[0]! > MAX_REGIONS) throw invalid()
      if (!digits.endsWith('\n')) continue
      map.push(Number(digits))
      digits = ''
    }
    return at
  }

  /** Moves to the next region that has data. */
  const advance = (): void => {
    while (bytesLeft === 0 && nextRegion < map.length) {
      const offset = map[nextRegion]!
      if (offset < regionEnd) throw invalid()
      bytesLeft = map[nextRegion + 1]!
      regionEnd = offset + bytesLeft
      if (regionEnd > size) throw invalid()
      file.seek(offset)
      nextRegion += 2
    }
  }

  return {
    write(chunk: Buffer): void {
      let at = readMap(chunk)
      while (at < chunk.length) {
        advance()
        if (bytesLeft === 0) throw invalid()
        const part = chunk.subarray(at, at + bytesLeft)
        file.write(part)
        at += part.length
        bytesLeft -= part.length
      }
    },
    close(): void {
      if (hasMap()) advance()
      if (!hasMap() || bytesLeft > 0) throw invalid()
      file.seek(size)
      file.close()
    },
  }
}
