import { expect, test } from 'vitest'
import { RELEASE_LINES, releaseOf, releasesIn } from '../../src/config/release.ts'
import { downgradeRefusal } from '../../src/config/upgrade/downgrade.ts'

function verdict(version: string, to: string, compresses = false): string {
  const isRefused = (accept: readonly string[]): boolean =>
    downgradeRefusal([{ id: 1, version, compresses }], to, accept)?.code === 'refused.downgrade'
  return isRefused(['downgrade']) ? 'refused' : isRefused([]) ? 'needs consent' : 'allowed'
}

test.each([
  ['3.9.7', '3.9.5', false, 'allowed'],
  ['3.4.14', '3.4.11', false, 'allowed'],
  ['3.8.6', '3.8.1', false, 'needs consent'],
  ['3.9.7', '3.8', false, 'needs consent'],
  ['3.9.5-SNAPSHOT', '3.5', false, 'needs consent'],
  ['3.11.0', '3.10.0', false, 'needs consent'],
  ['3.9.7', '3.6.4', true, 'needs consent'],
  ['3.6.4', '3.5.10', true, 'refused'],
  ['3.5.10', '3.4.14', false, 'refused'],
])('from %s to %s, with compression %s: %s', (from, to, compresses, expected) => {
  expect(verdict(from, to, compresses)).toBe(expected)
})

test('no upgrade is taken for a downgrade, and no other release line is entered without consent', () => {
  const all = RELEASE_LINES.flatMap((line) => releasesIn(releaseOf(line)!))
  for (const [i, older] of all.entries()) {
    for (const newer of all.slice(i)) {
      expect(verdict(older.name, newer.name, true)).toBe('allowed')
      if (older.line !== newer.line) expect(verdict(newer.name, older.name)).not.toBe('allowed')
    }
  }
})
