/* What an entry of the catalogue is, and damage that several of its chapters do. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { DamagedDirectory } from './damaged-directory.ts'

export interface CatalogueEntry {
  readonly id: string
  readonly what: string
  readonly damage: (victim: DamagedDirectory) => void
  readonly role?: 'quorum'
  /** System properties. */
  readonly flags?: readonly string[]
  /** Logs in a directory of their own. */
  readonly apart?: true
}

export const entry = (
  id: string,
  what: string,
  damage: CatalogueEntry['damage'],
  more: Omit<CatalogueEntry, 'id' | 'what' | 'damage'> = {},
): CatalogueEntry => ({ id, what, damage, ...more })

/** Bytes that mean nothing. */
export const noise = (count: number) => Buffer.from(Array.from({ length: count }, (_, i) => (i * 73 + 41) % 251))

export function empty(v: DamagedDirectory): void {
  for (const name of readdirSync(v.version2)) rmSync(join(v.version2, name), { recursive: true })
}
