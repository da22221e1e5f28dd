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
/** An offset and a length. */
const NUMBERS_PER_REGION = 2
/** Matches a map line, or as much of it as has been read. The limit of 15 digits keeps the number a safe integer. */
const PARTIAL_MAP_LINE = /^\d{1,15}\n?$/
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

const invalidMapError = (name: string): Error => new Error(`the sparse map of ${name} is invalid`)

/** Parses the map, which may span several chunks, and then hands out its regions in order. */
class SparseMap {
  private readonly fileName: string
  /** Undefined until the first line of the map has been read. */
  private regionCount: number | undefined
  private readonly numbers: number[] = []
  private nextNumber = 0
  private partialLine = ''
  private bytesRead = 0

  constructor(fileName: string) {
    this.fileName = fileName
  }

  get isComplete(): boolean {
    return this.regionCount !== undefined && this.numbers.length >= this.regionCount * NUMBERS_PER_REGION
  }

  /** Consumes the map and its padding. Returns the position in `chunk` at which the regions begin. */
  read(chunk: Buffer): number {
    let at = 0
    for (; at < chunk.length; at++) {
      if (!this.isComplete) this.addCharacter(String.fromCharCode(chunk[at]!))
      else if (this.bytesRead % BLOCK_BYTES === 0) break
      this.bytesRead++
    }
    return at
  }

  nextRegion(): { offset: number; length: number } | undefined {
    if (this.nextNumber >= this.numbers.length) return undefined
    const offset = this.numbers[this.nextNumber++]!
    const length = this.numbers[this.nextNumber++]!
    return { offset, length }
  }

  private addCharacter(character: string): void {
    this.partialLine += character
    const hasTooManyRegions = this.regionCount !== undefined && this.regionCount > MAX_REGIONS
    if (!PARTIAL_MAP_LINE.test(this.partialLine) || hasTooManyRegions) throw invalidMapError(this.fileName)
    if (character !== '\n') return

    const number = Number(this.partialLine)
    this.partialLine = ''
    if (this.regionCount === undefined) this.regionCount = number
    else this.numbers.push(number)
  }
}

/** Takes the content of a sparse entry, and writes each region to its offset in `file`. */
export function sparseWriter(file: EntryWriter, { name, size }: SparseFile): Omit<EntryWriter, 'seek'> {
  const map = new SparseMap(name)
  let regionEnd = 0
  let bytesLeftInRegion = 0

  /** If the current region is written, moves to the next one that has data. */
  const seekToUnwrittenRegion = (): void => {
    while (bytesLeftInRegion === 0) {
      const region = map.nextRegion()
      if (region === undefined) return
      if (region.offset < regionEnd) throw invalidMapError(name)
      bytesLeftInRegion = region.length
      regionEnd = region.offset + region.length
      if (regionEnd > size) throw invalidMapError(name)
      file.seek(region.offset)
    }
  }

  return {
    write(chunk: Buffer): void {
      let at = map.read(chunk)
      while (at < chunk.length) {
        seekToUnwrittenRegion()
        if (bytesLeftInRegion === 0) throw invalidMapError(name)
        const part = chunk.subarray(at, at + bytesLeftInRegion)
        file.write(part)
        at += part.length
        bytesLeftInRegion -= part.length
      }
    },
    close(): void {
      // Only empty regions may remain. A region that still expects data means that the entry is truncated.
      if (map.isComplete) seekToUnwrittenRegion()
      if (!map.isComplete || bytesLeftInRegion > 0) throw invalidMapError(name)
      // The file may end in a hole, so the position moves to its full size before it is closed.
      file.seek(size)
      file.close()
    },
  }
}
