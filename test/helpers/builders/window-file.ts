/* Writes a maintenance window as releases before 0.9.0 did. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'

/** The window is active unless `fields` has an earlier `until`. */
export function writeWindowFile(file: string, fields: Readonly<Record<string, unknown>>): void {
  const window = { from: '2000-01-01T00:00:00.000Z', until: '2999-01-01T00:00:00.000Z', why: 'work', by: 'ops' }
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, JSON.stringify({ ...window, ...fields }))
}
