import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { INDEX, indexText } from '../../scripts/collect-catalogues.mjs'
import { releaseOf } from '../../src/config/release.ts'
import { changesBetween } from '../../src/config/upgrade/changes.ts'
import { errorCodeOf } from '../../src/net/client/errors.ts'
import { explain, listExplanations } from '../../src/operations/meta/explain.ts'
import { ROOT } from '../helpers/cli/run.ts'

test('every code has a summary, a cause, evidence, a remedy and a source', async () => {
  const codes = await listExplanations()
  expect(codes.length).toBeGreaterThan(400)
  const wrong = codes.flatMap(({ code, ...explanation }) => {
    const { summary, cause, evidence, remedy, source } = explanation
    const sentences = [summary, cause, evidence, remedy].every((text) => /^\S.*\S$/s.test(text))
    return sentences && /^([A-Z]|[a-z]+[A-Z.]).*\.$/s.test(summary) && source.trim().length > 3 ? [] : [code]
  })
  expect(wrong).toEqual([])
  expect(new Set(codes.map(({ code }) => code)).size).toBe(codes.length)
})

const SRC = join(ROOT, 'src')
const sources = readdirSync(SRC, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.ts'))
  .map((file) => ({ file, text: readFileSync(join(SRC, file), 'utf8') }))
const matches = (pattern: RegExp) =>
  sources.flatMap(({ file, text }) => [...text.matchAll(pattern)].map((match) => ({ file, found: match[1]! })))
const codes = (await listExplanations()).map(({ code }) => code)
const areaOf = (code: string) => code.split('.', 1)[0]!

/** File names, configuration keys and JSON fields that look like codes. */
const NOT_CODES = new Set([
  'journal.log',
  'log.f0',
  'log.level',
  'log.logger',
  'server.log',
  'server.principal',
  'services.awk',
  'server.realm',
])

test('the generated index lists every catalogue', () => {
  expect(readFileSync(INDEX, 'utf8')).toBe(indexText())
})

test('no code is declared twice', () => {
  const declared = matches(/^ {2}'([a-z]+\.[a-z0-9-]+)': \{\n\s+summary:/gm).map(({ found }) => found)
  expect(declared.length).toBeGreaterThan(400)
  expect(declared.filter((code, i) => declared.indexOf(code) !== i)).toEqual([])
  expect(declared.filter((code) => !codes.includes(code))).toEqual([])
})

test('explain finds every listed code through the index of its area', async () => {
  for (const listed of await listExplanations()) expect(await explain(listed.code)).toEqual(listed)
})

test('every code that the source spells out is declared', () => {
  const areas = new Set(codes.map(areaOf))
  const given = [
    ...matches(/\bcode(?::| =) '([a-z]+\.[a-z-]+)'/g),
    ...matches(/'([a-z]+\.[a-z](?:[a-z0-9-]*[a-z0-9])?)'/g).filter(
      ({ found }) => areas.has(areaOf(found)) && !NOT_CODES.has(found),
    ),
  ]
  expect(given.length).toBeGreaterThan(1000)
  expect(given.filter(({ found }) => !codes.includes(found))).toEqual([])
})

test('every code that is built from a template is checked by the compiler', () => {
  const templates = matches(/\bcode(?::| =) (`[a-z]+\.[a-z-]*\$\{(?!string\}|').*)/g)
  expect(templates.length).toBeGreaterThan(3)
  const isTyped = ({ file, found }: (typeof templates)[number]) =>
    /` (satisfies keyof|as const)/.test(found) ||
    (found.startsWith('`refused.') && readFileSync(join(SRC, file), 'utf8').includes("CodeName<'refused'>"))
  expect(templates.filter((template) => !isTyped(template))).toEqual([])
})

test('every kind of error and every ZooKeeper error number has an entry', () => {
  const kinds = ['usage', 'input', 'server', 'environment', 'refused', 'stopped', 'bug', 'interrupted']
  const numbered = Array.from({ length: 130 }, (_, i) => errorCodeOf(-i))
  expect([...kinds, ...numbered].filter((code) => !codes.includes(code))).toEqual([])
})

test('every upgrade problem that refuses a rolling upgrade has a refusal entry', () => {
  const releases = ['3.4.5', '3.4.14', '3.5.10', '3.6.4', '3.7.2', '3.8.4', '3.9.3', '3.9.4'].map(
    (name) => releaseOf(name)!,
  )
  const traps = releases.flatMap((from) => releases.flatMap((to) => changesBetween(from, to)))
  const refusals = traps
    .filter(({ severity }) => severity === 'error')
    .map(({ code }) => code.replace('roll.', 'refused.'))
  expect(refusals.length).toBeGreaterThan(0)
  expect(refusals.filter((code) => !codes.includes(code))).toEqual([])
})

test('an error that stops an online change is explained under its stopped code', async () => {
  for (const original of codes.filter((code) => /^(refused|server|environment)\./.test(code))) {
    const code = original.replace(/^[a-z]+/, 'stopped')
    expect(await explain(code)).toMatchObject({ code, evidence: expect.stringContaining('exit code 6') })
  }
  expect((await explain('stopped.no-leader')).cause).toBe((await explain('refused.no-leader')).cause)
  for (const code of ['stopped.no-such-code', 'constructor', 'stopped.constructor']) {
    await expect(explain(code)).rejects.toMatchObject({ code: 'usage.unknown-code' })
  }
})
