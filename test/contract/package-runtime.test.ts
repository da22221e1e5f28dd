import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import manifest from '../../package.json' with { type: 'json' }
import { runtimeAt, supportWarning } from '../../scripts/package/runtime.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

test.each([
  ['26.1.0', '2029-04-30T23:59:59Z', undefined],
  ['26.1.0', '2029-05-01T00:00:00Z', /Node 26 reached its end of life on 2029-04-30/],
  ['26.0.0', '2040-01-01T00:00:00Z', /Pass a supported version with --runtime/],
  ['31.0.0', '2026-12-26T12:00:00Z', /the end of life of Node 31 is unknown/],
])('Node %s on %s gets the warning %s', (version, now, warning) => {
  expect(supportWarning(version, new Date(now))).toEqual(warning && expect.stringMatching(warning))
})

/** A mock installation whose node prints a fixed description. */
function installation(description: object, hasLicense = true): string {
  const prefix = realpathSync(scratchDirectory())
  const usual = { version: '26.1.0', target: `${process.platform}-${process.arch}`, shared: false }
  mkdirSync(join(prefix, 'bin'))
  const script = `#!/bin/sh\necho '${JSON.stringify({ ...usual, ...description })}'\n`
  writeFileSync(join(prefix, 'bin/node'), script, { mode: 0o755 })
  if (hasLicense) writeFileSync(join(prefix, 'LICENSE'), '')
  return prefix
}

test('a runtime is named by its directory or its executable', () => {
  const prefix = installation({})
  expect(runtimeAt(prefix, manifest.engines.node)).toMatchObject({ prefix, version: '26.1.0' })
  expect(runtimeAt(join(prefix, 'bin/node'), manifest.engines.node)).toEqual(runtimeAt(prefix, manifest.engines.node))
})

test.each([
  ...['20.20.2', '25.9.0'].map((version) => [{ version }, 'zkops requires >=26.0.0']),
  [{ version: 'other' }, 'not a Node executable'],
  [{ target: 'aix-ppc64' }, 'built for aix-ppc64'],
  [{ shared: true }, 'shared libnode'],
])('a runtime with %j is rejected', (description, why) => {
  expect(() => runtimeAt(installation(description), manifest.engines.node)).toThrow(why)
})

test('a missing runtime and one without a license are rejected', () => {
  expect(() => runtimeAt(scratchDirectory(), manifest.engines.node)).toThrow('no such file')
  expect(() => runtimeAt(installation({}, false), manifest.engines.node)).toThrow('its license is not in')
})
