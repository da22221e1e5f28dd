import { createHash } from 'node:crypto'
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'

/** `line` has the name, kind, mode, owner and content of a file. */
export interface FileState {
  readonly line: string
  readonly mtimeMs: number
}

/** Describes everything below a directory, except for undo bundles. */
export function fileStates(directory: string): readonly FileState[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => !name.split('/').includes('zkops-undo'))
    .sort()
    .map((name) => {
      const file = join(directory, name)
      const stat = lstatSync(file)
      const kind = stat.isDirectory() ? 'directory' : stat.isSymbolicLink() ? 'link' : 'file'
      const content = kind === 'file' ? sha256(file) : kind === 'link' ? readlinkSync(file) : ''
      const line = [name, kind, stat.mode.toString(8), stat.uid, stat.gid, content].join(' ')
      return { line, mtimeMs: stat.mtimeMs }
    })
}

/** Expects equal states. A restored modification time may differ by the rounding error of a double. */
export function expectSame(actual: readonly FileState[], expected: readonly FileState[], title = ''): void {
  expect(
    actual.map(({ line }) => line),
    title,
  ).toEqual(expected.map(({ line }) => line))
  const changed = actual.filter(({ mtimeMs }, i) => Math.abs(mtimeMs - expected[i]!.mtimeMs) > 0.002)
  expect(changed, title).toEqual([])
}

/** Returns the SHA-256 of each file in a directory, by name. */
export function contents(directory: string): Readonly<Record<string, string>> {
  const names = readdirSync(directory).filter((name) => lstatSync(join(directory, name)).isFile())
  return Object.fromEntries(names.sort().map((name) => [name, sha256(join(directory, name))]))
}

function sha256(file: string): string {
  return createHash('sha256').update(readFileSync(file)).digest('hex')
}
