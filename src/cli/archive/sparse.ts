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
  const [major, minor, name, size] = ['major', 'minor', 'name', 'realsize'].map(
    (key) => new RegExp(`^\\d+ GNU\\.sparse\\.${key}=(.*)$`, 'm').exec(records)?.[1],
  )
  const isValid = major === '1' && minor === '0' && name !== undefined && /^\d{1,15}$/.test(size ?? '')
  return isValid ? { name, size: Number(size) } : undefined
}

export function sparseWriter(file: EntryWriter, { name, size }: SparseFile): Omit<EntryWriter, 'seek'> {
  const invalid = (): Error => new Error(`the sparse map of ${name} is invalid`)
  const map: number[] = []
  const hasMap = (): boolean => map.length > 2 * map[0]!
  let digits = ''
  let mapBytes = 0
  let next = 1
  let end = 0
  let left = 0
  /** Moves to the next region that has data. */
  const advance = (): void => {
    for (; left === 0 && next < map.length; next += 2) {
      if (map[next]! < end || (end = map[next]! + (left = map[next + 1]!)) > size) throw invalid()
      file.seek(map[next]!)
    }
  }
  return {
    write(chunk: Buffer): void {
      let at = 0
      for (; at < chunk.length && (!hasMap() || mapBytes % BLOCK_BYTES > 0); at++, mapBytes++) {
        if (hasMap()) continue
        digits += String.fromCharCode(chunk[at]!)
        if (!/^\d{1,15}\n?$/.test(digits) || map[0]! > MAX_REGIONS) throw invalid()
        if (!digits.endsWith('\n')) continue
        map.push(Number(digits))
        digits = ''
      }
      while (at < chunk.length) {
        advance()
        if (left === 0) throw invalid()
        const part = chunk.subarray(at, at + left)
        file.write(part)
        at += part.length
        left -= part.length
      }
    },
    close(): void {
      if (hasMap()) advance()
      if (!hasMap() || left > 0) throw invalid()
      file.seek(size)
      file.close()
    },
  }
}
