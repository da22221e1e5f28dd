/* Bundles of real hosts, each with an incident that has recovered and a present one. scripts/incidents/pairs.ts records them. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { extract } from 'tar'
import { expect, test } from 'vitest'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { diagnosePaths } from '../../helpers/fixtures/server-logs.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { HOST_INCIDENTS } from '../../helpers/hosts/incidents.ts'

const DIRECTORY = join(FIXTURES, 'incident-pairs')
const PAIRS = readdirSync(DIRECTORY).flatMap((file) => /^(.*)\.json$/.exec(file)?.[1] ?? [])

test('every incident is the ongoing one in some pair', () => {
  expect(new Set(PAIRS.map((pair) => pair.split('.')[1]))).toEqual(new Set(Object.keys(HOST_INCIDENTS)))
})

test.each(PAIRS)('%s: the second incident comes first', { tags: ['slow'] }, async (pair) => {
  const cwd = scratchDirectory()
  await extract({ file: join(DIRECTORY, `${pair}.tar.gz`), cwd })
  const { findings } = await diagnosePaths([cwd])
  const report = findings.slice(0, 8).map(({ severity, code, message }) => `${severity} ${code}: ${message}`)
  expect(findings[0], report.join('\n')).toMatchObject(
    JSON.parse(readFileSync(join(DIRECTORY, `${pair}.json`), 'utf8')),
  )
  expect(findings[0]!.past).toBeUndefined()
  // A present fault is linked only to a present cause.
  const present = findings.filter(({ past }) => !past)
  for (const { consequenceOf } of present.filter(
    ({ consequenceOf, severity }) => consequenceOf && severity === 'error',
  )) {
    expect(present.some(({ code, recovered }) => code === consequenceOf && !recovered)).toBe(true)
  }
})
