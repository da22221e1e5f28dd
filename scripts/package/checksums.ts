/* The checksum file of a release, in the format of sha256sum. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export const CHECKSUMS = 'SHA256SUMS'

export function checksumLine(directory: string, name: string): string {
  const content = readFileSync(join(directory, name))
  return `${createHash('sha256').update(content).digest('hex')}  ${name}`
}
