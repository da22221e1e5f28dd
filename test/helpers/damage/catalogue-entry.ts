/* The entry type of the failure catalogue, and the damage that several of its parts use. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { DamagedDirectory } from './damaged-directory.ts'

export interface CatalogueEntry {
  readonly id: string
  readonly what: string
  readonly damage: (directory: DamagedDirectory) => void
  readonly role?: 'quorum'
  /** System properties. */
  readonly flags?: readonly string[]
  /** Whether the logs are in a separate directory. */
  readonly apart?: true
}

export const entry = (
  id: string,
  what: string,
  damage: CatalogueEntry['damage'],
  more: Omit<CatalogueEntry, 'id' | 'what' | 'damage'> = {},
): CatalogueEntry => ({ id, what, damage, ...more })

/** Deterministic garbage bytes. */
export const noise = (count: number) => Buffer.from(Array.from({ length: count }, (_, i) => (i * 73 + 41) % 251))

export function empty(d: DamagedDirectory): void {
  for (const name of readdirSync(d.version2)) rmSync(join(d.version2, name), { recursive: true })
}
