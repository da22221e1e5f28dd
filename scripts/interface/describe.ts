/* Describes the interface of this checkout, which must be built, as sorted lines. A line never contains prose. */

import { readFileSync } from 'node:fs'
import { ENVIRONMENT } from '../../src/cli/environment.ts'
import { ExitCode } from '../../src/cli/exit-codes.ts'
import { listExplanations } from '../../src/operations/meta/explain.ts'
import { SCHEMAS } from '../../src/schemas/index.ts'
import { entriesOf, FLAGS, type Row, SYNONYMS, TOPIC_WORDS, WORDS } from '../../src/support/words/table.ts'
import { jsonPaths, type Schema } from './json-paths.ts'

const MANIFEST = new URL('../../oclif.manifest.json', import.meta.url)

interface Flag {
  readonly type: 'boolean' | 'option'
  readonly char?: string
  readonly aliases?: readonly string[]
  readonly charAliases?: readonly string[]
  readonly allowNo?: boolean
  readonly multiple?: boolean
  readonly required?: boolean
  readonly options?: readonly string[]
}

interface Command {
  readonly id: string
  readonly args: Readonly<Record<string, Pick<Flag, 'required' | 'options'>>>
  readonly flags: Readonly<Record<string, Flag>>
}

export async function describeInterface(): Promise<string[]> {
  const commands: Command[] = Object.values(JSON.parse(readFileSync(MANIFEST, 'utf8')).commands)
  const lines = [
    ...commands.flatMap(commandLines),
    ...shortFormLines(),
    ...Object.entries(ExitCode).map(([name, code]) => `exit ${code} ${name}`),
    ...(await listExplanations()).map(({ code }) => `code ${code}`),
    ...ENVIRONMENT.flatMap(({ name }) => name.split(', ')).map((name) => `variable ${name}`),
    ...(await schemaLines()),
  ]
  return [...new Set(lines)].sort()
}

function commandLines({ id, args, flags }: Command): string[] {
  const argumentLines = Object.values(args).flatMap((argument, index) =>
    withTraits(`argument ${id} ${index + 1}`, ['accepted', ...valueTraits(argument)]),
  )
  const flagLines = Object.entries(flags).flatMap(([name, flag]) =>
    spellingsOf(name, flag).flatMap((spelling) =>
      withTraits(`flag ${id} ${spelling}`, [...flagTraits(flag), ...valueTraits(flag)]),
    ),
  )
  return [`command ${id}`, ...argumentLines, ...flagLines]
}

const withTraits = (subject: string, traits: readonly string[]): string[] =>
  traits.map((trait) => `${subject} ${trait}`)

function spellingsOf(name: string, { char, charAliases = [], aliases = [] }: Flag): string[] {
  const letters = char === undefined ? charAliases : [char, ...charAliases]
  return [...[name, ...aliases].map((word) => `--${word}`), ...letters.map((letter) => `-${letter}`)]
}

function flagTraits({ type, allowNo, multiple }: Flag): string[] {
  return [type, ...(allowNo ? ['negatable'] : []), ...(multiple ? ['repeatable'] : [])]
}

/** A required input may become optional, but not the reverse, so only an optional one has a line that says so. */
function valueTraits({ required, options = [] }: Pick<Flag, 'required' | 'options'>): string[] {
  return [...(required ? [] : ['optional']), ...options.map((option) => `= ${option}`)]
}

function shortFormLines(): string[] {
  return [
    ...meanings(WORDS).map((meaning) => `word ${meaning}`),
    ...meanings(TOPIC_WORDS).map((meaning) => `word-of-topic ${meaning}`),
    ...SYNONYMS.flatMap((group) => group.map((word) => `synonym ${word} -> ${group[0]}`)),
    ...Object.entries(FLAGS).flatMap(([command, rows]) =>
      meanings(rows).map((meaning) => `word-flag ${command}: ${meaning}`),
    ),
  ]
}

/** A spelling that only prints advice runs nothing, so no script can depend on it. */
function meanings(rows: readonly Row[]): string[] {
  return entriesOf(rows).flatMap(([spelling, meaning]) =>
    typeof meaning === 'string' ? [`${spelling} -> ${meaning || 'ignored'}`] : [],
  )
}

async function schemaLines(): Promise<string[]> {
  const lines = Object.entries(SCHEMAS).map(async ([name, load]) =>
    jsonPaths((await load()) as Schema).map((line) => `json ${name} ${line}`),
  )
  return (await Promise.all(lines)).flat()
}
