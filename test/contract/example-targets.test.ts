/* The help teaches the short way first, and each of its examples has a test that runs it. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { examplesIn, PLACES, type Place, targetOf } from '../helpers/cli/example-places.ts'
import { type ManifestCommand, manifestCommands } from '../helpers/cli/manifest.ts'
import { ROOT } from '../helpers/cli/run.ts'

const commands = manifestCommands()

/** The commands whose first example names its input, by the reason. */
const NEEDS_INPUT = {
  'reads only a repository': ['backup:expire', 'backup:ls', 'backup:verify'],
  'needs the hosts of several members': ['backup:restore', 'data:compare', 'log:diff', 'reconfig:enable', 'roll:tls'],
  'is mostly used before a server exists': ['config:generate'],
}

const targetsOf = (command: ManifestCommand) => command.examples.map((line) => targetOf(line, command))
const idsOf = (selected: readonly ManifestCommand[]): readonly string[] => selected.map(({ id }) => id).sort()

test('the first example of a command that can use this host has no target', () => {
  const others = commands.filter((command) => command.findsThisHost && targetsOf(command)[0] !== 'none')
  expect(idsOf(others)).toEqual(Object.values(NEEDS_INPUT).flat().sort())
})

test('a command that takes an address shows one among its first two examples, or refers to the page on targets', () => {
  const teachesAddress = (command: ManifestCommand): boolean =>
    targetsOf(command).slice(0, 2).includes('address') || command.description.includes('zkops help targets')
  expect(idsOf(commands.filter((command) => command.takesTarget && !teachesAddress(command)))).toEqual([])
})

test('no inventory precedes the first address', () => {
  const beforeAddress = (command: ManifestCommand) => {
    const targets = targetsOf(command)
    return targets.includes('address') ? targets.slice(0, targets.indexOf('address')) : []
  }
  expect(idsOf(commands.filter((command) => beforeAddress(command).includes('inventory')))).toEqual([])
})

test('every example of the manifest is in exactly one place', () => {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'))
  const written = Object.values<{ examples: unknown[] }>(manifest.commands).flatMap(({ examples }) => examples)
  const placed = Object.keys(PLACES).flatMap((place) => examplesIn(place as Place, commands).map(({ line }) => line))
  expect([placed.length, new Set(placed).size]).toEqual([written.length, written.length])
})

test.each(Object.entries(PLACES))('the examples for %s are run by %s', (place, file) => {
  expect(readFileSync(join(ROOT, 'test/contract', file), 'utf8')).toContain(`examplesIn('${place}')`)
})
