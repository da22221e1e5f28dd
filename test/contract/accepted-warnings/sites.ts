/* Finds the places in src/ that issue a warning: a call of `warn`, or a finding or check with that severity. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../../helpers/cli/run.ts'

/** Maps a warning, as `warningsIn` names it, to the reason why it needs no safer default. */
export type AcceptedWarnings = Readonly<Record<string, string>>

/** These only display or count the findings of others. */
const PRESENTATION = /^(cli|commands|render|schemas|support)\//

/** The findings of these belong to reports, which change nothing and do not exit with 0 after a warning. */
const REPORTS = [
  /^(apps|ensemble\/state|serverlog|znodes\/members)\//,
  /^operations\/(diagnose|ensemble|health|inspect)\//,
  /^operations\/(data\/compare|data\/ls|snapshot\/lint|reconfig\/show)/,
]

const COMMENT = /^\s*(\/\/.*|\/\*[\s\S]*?\*\/)/gm
const WARN_CALL = /(?<![\w.]|function )warn\((?!\?)|forEach\(warn\)/g
/** The severity as a value, and not in a comparison or a type. */
const SEVERITY = /(?<![=!]== |\| |case |readonly \w+: )'warning'(?! \|)/g
/** A pre-check of a membership change that warns. */
const WARNED_CHECK = /\bwarned\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)/g
const CODE = /'([a-z]+\.[a-z0-9-]+)'/g
const DECLARATION = /^(?:export )?(?:default )?(?:abstract )?(?:async )?(?:function\*?|const|class) (\w+)/gm

export interface Source {
  /** Relative to src/. */
  readonly file: string
  readonly text: string
}

export function readSources(): Source[] {
  const src = join(ROOT, 'src')
  return readdirSync(src, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .sort()
    .map((file) => ({ file, text: readFileSync(join(src, file), 'utf8') }))
}

/** The text from the innermost open bracket up to `end`. */
function precedingArguments(text: string, end: number): string {
  let depth = 0
  for (let start = end - 1; start >= 0; start--) {
    if (')}]'.includes(text[start]!)) depth++
    if ('({['.includes(text[start]!) && depth-- === 0) return text.slice(start, end)
  }
  return ''
}

const codesIn = (text: string): string[] => [...text.matchAll(CODE)].map((match) => match[1]!)

function declarationAt(text: string, index: number): string {
  return [...text.slice(0, index).matchAll(DECLARATION)].at(-1)?.[1] ?? 'module'
}

/** The codes that the callers of a helper such as `warning(code, message)` pass to it, in the files that know it. */
function codesPassedTo(helper: string, home: Source, sources: readonly Source[]): string[] {
  const imported = new RegExp(`import \\{[^}]*\\b${helper}\\b[^}]*\\} from '[^']*/${home.file.split('/').at(-1)}'`)
  const call = new RegExp(`\\b${helper}\\((?:[^()]|\\([^()]*\\))*\\)`, 'g')
  const callers = sources.filter(
    ({ file, text }) => file === home.file || (text.includes(helper) && imported.test(text)),
  )
  return callers.flatMap(({ text }) => (text.match(call) ?? []).flatMap(codesIn))
}

function warningsOf(source: Source, sources: readonly Source[]): string[] {
  const { file } = source
  const text = source.text.replace(COMMENT, '')
  const counts = new Map<string, number>()
  const placeOf = (index: number): string => {
    const place = `${file}#${declarationAt(text, index)}`
    const count = (counts.get(place) ?? 0) + 1
    counts.set(place, count)
    return count === 1 ? place : `${place}:${count}`
  }
  const calls = [...text.matchAll(WARN_CALL)].map(({ index }) => placeOf(index))
  if (PRESENTATION.test(file) || REPORTS.some((report) => report.test(file))) return calls

  const findings = [...text.matchAll(SEVERITY)].flatMap(({ index }) => {
    const before = precedingArguments(text, index)
    const spelledOut = codesIn(before)
    if (spelledOut.length > 0) return spelledOut
    const isHelper = /^\(\s*code\b|\bcode,/.test(before)
    return [placeOf(index), ...(isHelper ? codesPassedTo(declarationAt(text, index), source, sources) : [])]
  })
  return [...calls, ...findings, ...(text.match(WARNED_CHECK) ?? []).flatMap(codesIn)]
}

/**
 * Maps each warning to the file that issues it. A finding is named by its code. A call of `warn`, or a finding whose
 * code is computed, is named `FILE#FUNCTION`, and the second one in that function `FILE#FUNCTION:2`.
 */
export function warningsIn(sources: readonly Source[]): Map<string, string> {
  return new Map(sources.flatMap((source) => warningsOf(source, sources).map((name) => [name, source.file] as const)))
}
