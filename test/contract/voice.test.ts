/* Keeps the help, the code catalogue and the comments short, searchable and in standard terms. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readCommands } from '../../scripts/docs/manifest.ts'
import { ENVIRONMENT } from '../../src/cli/environment.ts'
import { EXIT_CODE_TABLE } from '../../src/cli/exit-codes.ts'
import { listExplanations } from '../../src/operations/meta/explain.ts'
import { ROOT } from '../helpers/cli/run.ts'

const MAX_SUMMARY_CHARACTERS = 70
const MAX_PARAGRAPH_WORDS = 60
/** Codes such as log.mend are names, so a term directly after a dot or hyphen does not count. */
const BANNED = /(?<![.-])\b(lies?|mend(s|ed|ing)?|anew|access lists?|folders?|so many|puts? right|whoever)\b/i
/** A comment names its subject, such as the user, client or process. */
const BANNED_IN_COMMENTS = /\b(somebody|nobody|held against)\b/i
/** Add a verb here when a new command needs it. */
const VERBS =
  `Abort Add Apply Archive Browse Change Check Compare Convert Copy Create Delete Detect Diagnose Download Dump
  Enable End Explain Export Fill Find Forecast Format Generate Import Kill Lint List Monitor Pause Perform Plan
  Print Promote Purge Recompress Recover Remove Repair Replace Restore Resume Run Salvage Scale Set Show
  Simulate Start Stop Summarize Test Undelete Undo Verify Watch`.split(/\s+/)

const commands = readCommands(join(ROOT, 'oclif.manifest.json'))

function bannedTerms(name: string, texts: readonly string[]): readonly string[] {
  return texts.filter((text) => BANNED.test(text)).map((text) => `${name}: "${BANNED.exec(text)![0]}" in ${text}`)
}

test('every summary starts with a verb', () => {
  expect(commands.map(({ summary }) => summary).filter((text) => !VERBS.includes(text.split(/[ ,]/)[0]!))).toEqual([])
})

test(`every summary fits in ${MAX_SUMMARY_CHARACTERS} characters`, () => {
  expect(commands.map(({ summary }) => summary).filter(({ length }) => length > MAX_SUMMARY_CHARACTERS)).toEqual([])
})

test(`every paragraph of a description has at most ${MAX_PARAGRAPH_WORDS} words`, () => {
  const paragraphs = commands.flatMap(({ description }) => description.split('\n\n'))
  expect(paragraphs.filter((paragraph) => paragraph.split(/\s+/).length > MAX_PARAGRAPH_WORDS)).toEqual([])
})

test('the help of commands uses no banned term', () => {
  const found = commands.flatMap(({ name, summary, description, examples, args, flags }) =>
    bannedTerms(name, [
      summary,
      description,
      ...[...examples, ...args].map((item) => item.description),
      ...flags.map((flag) => flag.summary),
    ]),
  )
  expect(found).toEqual([])
})

test('topics, environment variables and exit codes use no banned term', () => {
  const { oclif } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
    oclif: { topics: Readonly<Record<string, { description: string }>> }
  }
  expect([
    ...Object.entries(oclif.topics).flatMap(([name, { description }]) => bannedTerms(name, [description])),
    ...ENVIRONMENT.flatMap(({ name, description }) => bannedTerms(name, [description])),
    ...EXIT_CODE_TABLE.flatMap(([code, meaning]) => bannedTerms(`exit code ${code}`, [meaning])),
  ]).toEqual([])
})

test('the explain catalogue uses no banned term', { tags: ['slow'] }, async () => {
  const found = (await listExplanations()).flatMap(({ code, summary, cause, evidence, remedy, source }) =>
    bannedTerms(code, [summary, cause, evidence, remedy, source]),
  )
  expect(found).toEqual([])
})

test('the comments of the source use no banned term', () => {
  const files = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
  const found = files
    .filter((file) => file.endsWith('.ts') && !/generated|wasm(-tally)?\.ts$/.test(file))
    .flatMap((file) => {
      const comments = readFileSync(join(ROOT, 'src', file), 'utf8').match(/^ *(\/\/|\/\*|\*).*| \/\/ .*/gm) ?? []
      // Names of identifiers and files are in backticks.
      const prose = comments.map((comment) => comment.replace(/`[^`]*`/g, ''))
      return prose
        .filter((text) => BANNED.test(text) || BANNED_IN_COMMENTS.test(text))
        .map((text) => `${file}: ${text}`)
    })
  expect(found).toEqual([])
})
