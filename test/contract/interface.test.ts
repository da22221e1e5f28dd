/* Every line that scripts/interface/main.ts recorded for the last release still holds, or has an upgrade step. */

import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { describeInterface } from '../../scripts/interface/describe.ts'
import { jsonPaths } from '../../scripts/interface/json-paths.ts'
import { isAnnounced, upgradeStepsAfter } from '../../scripts/interface/upgrade-steps.ts'
import { ROOT } from '../helpers/cli/run.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'

const DIRECTORY = join(FIXTURES, 'interface')

test('a line leaves the interface of the last release only with an upgrade step', async () => {
  const [record, ...others] = readdirSync(DIRECTORY)
  expect(others).toEqual([])
  const recorded = readFileSync(join(DIRECTORY, record), 'utf8').trimEnd().split('\n')
  expect(recorded).toContain('json backup-ls $.confirmedAt required')

  const lost = new Set(recorded).difference(new Set(await describeInterface()))
  const steps = upgradeStepsAfter(basename(record, '.txt'), readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8'))
  // The flags and the JSON of a removed command need no steps of their own.
  const isOfLostCommand = (line: string) =>
    /^(flag|json) /.test(line) && lost.has(`command ${line.split(' ')[1].replace('-', ':')}`)
  expect([...lost].filter((line) => !isOfLostCommand(line) && !isAnnounced(line, steps))).toEqual([])
})

const CHANGELOG = `# Changelog
## 2.0.0
### Upgrade steps
- \`data doctor\` has no \`--server\`.
- In \`log verify --json\`, read \`end\` in place of \`tail\`. The code \`log.torn\` is gone.
### Corrected results
- \`data repair --server\` works.
## 1.0.0 - 2027-01-08
### Upgrade steps
- \`data undo\` has no \`--list\`.
`

test.each([
  ['flag data:doctor --server option', true],
  ['flag data:doctor --servers option', false],
  ['flag data:repair --server option', false],
  ['flag data:undo --list boolean', false],
  ['json log-verify $.files[].tail string', true],
  ['json log-verify $.files[].name string', false],
  ['json log-stat $.tail string', false],
  ['code log.torn', true],
  ['code log.torn-tail', false],
])('the loss of "%s" is announced: %s', (line, expected) => {
  expect(isAnnounced(line, upgradeStepsAfter('1.0.0', CHANGELOG))).toBe(expected)
})

const object = (properties, required = Object.keys(properties)) => ({ type: 'object', properties, required })
const STRING = { type: 'string' }
const lostLines = (before, after) => jsonPaths(before).filter((line) => !jsonPaths(after).includes(line))

test.each([
  ['a renamed field', object({ at: STRING }), object({ time: STRING }), ['$.at string', '$.at required']],
  ['a field that became optional', object({ at: STRING }), object({ at: STRING }, []), ['$.at required']],
  ['a new null', object({ at: STRING }), object({ at: { type: ['string', 'null'] } }), ['$.at string']],
  ['a removed value', { ...STRING, enum: ['a', 'b'] }, { ...STRING, enum: ['a'] }, ['$ = "b"']],
  [
    'a field that only another variant still has',
    { anyOf: [object({ kind: { const: 'a' }, at: STRING }), object({ kind: { const: 'b' }, at: STRING })] },
    { anyOf: [object({ kind: { const: 'a' }, at: STRING }), object({ kind: { const: 'b' } })] },
    ['$(kind=b).at string', '$(kind=b).at required'],
  ],
])('%s loses a line', (_name, before, after, lost) => {
  expect(lostLines(before, after)).toEqual(lost)
})

test('a new field or value loses no line', () => {
  const before = object({ state: { ...STRING, enum: ['up'] } })
  expect(lostLines(before, object({ state: { ...STRING, enum: ['up', 'down'] }, at: STRING }))).toEqual([])
})
