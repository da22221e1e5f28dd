import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { describeInterface } from '../../../scripts/interface/describe.ts'
import { completeResult, completeText, DATA_FIELDS } from '../../../src/cli/advice/complete.ts'
import { describeError } from '../../../src/cli/error-text.ts'
import { GET_ROOT, NEEDS_HOSTS } from '../../../src/support/advice.ts'
import { ZkopsError } from '../../../src/support/errors.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import { hostileDocument, hostileName, hostileValue } from '../../helpers/builders/advice-phrases.ts'
import { RUNS } from '../../helpers/cli/invocation.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { SEED } from '../../helpers/runner/sample.ts'

const OPTIONS = { seed: SEED, numRuns: Number(process.env.ZKOPS_MODEL_RUNS ?? 300) }
const HARMLESS = '/harmless name'

const runs = fc.constantFrom(...Object.values(RUNS))
const paths = hostileName.map((name) => `/odd/${name}`)

/** Each sentence has advice of zkops beside the word of the user. */
const sentences = fc.constantFrom(
  (word) => `Pass --confirm ${word}, or ${GET_ROOT}.`,
  (word) => `${word} has children. Run: zkops znode rm ${word} --recursive`,
  (word) => `Set exec in zkops.yaml for ${word}. Then run "zkops roll resume".`,
  (word) => `The server's copy of ${word} differs from the members' (zkops ensemble divergence). ${NEEDS_HOSTS}`,
)

test('a quoted word is kept, also if the run knows nothing about it', async () => {
  const property = fc.property(runs, sentences, fc.oneof(paths, hostileValue), (run, sentence, text) => {
    const complete = (words) => completeText(words, run)
    const expected = complete(sentence(quoted(HARMLESS))).replaceAll(quoted(HARMLESS), () => quoted(text))
    expect(complete(sentence(quoted(text)))).toBe(expected)
  })
  await fc.assert(property, OPTIONS)
})

test('a path without quotes is kept if the result or the command line has it', async () => {
  const property = fc.property(runs, paths, fc.boolean(), (run, path, isTyped) => {
    const remedyFor = (name) => {
      const remedy = `${name}/child is in the way. Run "zkops znode ls ${quoted(name)}", or set exec in zkops.yaml.`
      const finding = isTyped ? { code: 'a', remedy } : { code: 'a', path: name, remedy }
      return completeResult({ findings: [finding] }, { ...run, argv: isTyped ? [name] : [] }).findings[0].remedy
    }
    const expected = remedyFor(HARMLESS)
      .replace(quoted(HARMLESS), () => quoted(path))
      .replace(HARMLESS, () => path)
    expect(remedyFor(path)).toBe(expected)
  })
  await fc.assert(property, OPTIONS)
})

test('the message of an error keeps an argument as it was typed', async () => {
  const property = fc.property(runs, hostileValue, (run, argument) => {
    const argv = [argument]
    const advice = (text, userText) => completeText(text, { ...run, argv, userText })
    const error = new ZkopsError('input.unreadable', `${argument} cannot be read`)
    expect(describeError(error, { bin: 'zkops', argv, advice }).json.error.message).toBe(error.message)
  })
  await fc.assert(property, OPTIONS)
})

test('a decoded value is kept, whatever its keys are called', async () => {
  const property = fc.property(runs, hostileDocument, (run, document) => {
    const result = { decoded: { value: { ...document, nested: [document] } }, evidence: document }
    expect(completeResult(result, run)).toBe(result)
  })
  await fc.assert(property, OPTIONS)
})

test('every part of a result whose keys are open is a data field', { tags: ['slow'] }, async () => {
  const openPaths = (await describeInterface()).filter((line) => /^json .*(\.\* (?!required|=)| any$)/.test(line))
  const isData = (line) => line.split(/[.#[( ]/).some((field) => DATA_FIELDS.has(field))
  const others = new Set(openPaths.filter((line) => !isData(line)).map((line) => line.split(' ')[1]))
  // zkops chooses the keys in these results. The inventory is an input.
  expect([...others].sort()).toEqual(['config-explain', 'config-profiles', 'inventory', 'schema'])
})

test('a shell passes the words of a completed command to zkops, and runs nothing else', async () => {
  const texts = await fc.sample(fc.oneof(paths, hostileValue), OPTIONS)
  const lines = texts.map((text) => completeText(`zkops znode set /a ${quoted(text)}`, RUNS.address))
  const script = `zkops() { printf '%s\\n' "$@"; }\n${lines.join('\n')}\n`
  const cwd = scratchDirectory()
  const words = execFileSync('sh', { input: script, cwd, encoding: 'utf8' })
  expect(words).toBe(texts.map((text) => `znode\nset\n/a\n${text}\n--connect\nssh://zk1\n--sudo\n`).join(''))
  expect(readdirSync(cwd)).toEqual([])
})
