/*
 * Runs the commands that a refusal or an undo has printed, before the test sees the result. Changes run with --dry-run.
 * Each command must pass, or be refused for a new reason, whose advice is followed in turn.
 */
import { appendFileSync } from 'node:fs'
import { type PrintedCommand, parseRun, printedCommands } from '../cli/printed-commands.ts'
import type { CliResult } from '../cli/run.ts'
import { RUN_BY, WITHOUT_COMMAND } from './codes.ts'
import { EXCEPTED_FILES, exceptionFor, type Origin } from './exceptions.ts'
import { type Reason, reasonOf, undoOf } from './read-output.ts'

export type Variables = Readonly<Record<string, string>>

export interface Run extends Origin {
  /** Runs zkops again with other words, as the same user and in the same directory and environment. */
  again(words: readonly string[], sudo: string, env: Variables): Promise<CliResult>
}

/** One piece of advice, and the refusals that have led to it. */
interface Path {
  readonly run: Run
  /** The command that has printed the advice. */
  readonly from: string
  /** The code of the refusal, or `undo`. */
  readonly subject: string
  readonly advice: string
  readonly reasons: readonly Reason[]
}

const REFUSED = 5
/** A command that reports findings has done its work. */
const PASSING_EXITS: readonly (number | null)[] = [0, 1]
const UNREACHABLE = 4
/** These commands write the inventory or the password file of later steps. addresses.hosts.test.ts executes such steps in order. */
const WRITES_INPUT = /^(config:inventory:init|reconfig:enable)$/
const LACKS_INPUT: readonly (number | null)[] = [2, 3]
/** The test has stopped or cut off the servers, which is no fault of the advice. */
const NO_ANSWER = /^server\.(refused|timeout|closed|connection-loss)$/
const MAX_REFUSALS = 5
/** A check that saved its state would take the events from the next check of the test. */
const UNWRITABLE_STATE = '/dev/null/state'

/** Undefined while no advice is run. */
let testFile: string | undefined
const problems: string[] = []
const followed = new Set<string>()
const followedCodes = new Set<string>()

/** The set-up file calls this for each test file. Without it, as in the fault campaign, no advice is run. */
export function followAdviceIn(file: string): void {
  const isActive = /\.(server|hosts)\.test\.ts$/.test(file) && !EXCEPTED_FILES.some(([path]) => path.test(file))
  testFile = isActive ? file : undefined
  followed.clear()
  followedCodes.clear()
}

export const takeAdviceProblems = (): string[] => problems.splice(0)

/** The codes for which this test is listed, although its file has run none of their commands. */
export function unfollowedCodes(title: string): string[] {
  return Object.entries(RUN_BY)
    .filter(([, [file, partOfTitle]]) => `test/${file}` === testFile && title.includes(partOfTitle))
    .map(([name]) => `refused.${name}`)
    .filter((code) => !followedCodes.has(code))
}

export async function followAdvice(run: Run, result: CliResult): Promise<CliResult> {
  const from = testFile === undefined ? undefined : parseRun(run.argv)?.syntax.id
  if (from === undefined) return result
  const reason = result.exitCode === REFUSED ? reasonOf(result) : undefined
  if (reason) await follow({ run, from, subject: reason.code ?? 'refused', advice: reason.advice, reasons: [reason] })
  const undo = undoOf(result)
  if (undo) await follow({ run, from, subject: 'undo', advice: undo, reasons: [] })
  return result
}

async function follow(path: Path): Promise<void> {
  const commands = printedCommands(path.advice)
  if (commands.length === 0) record(path, { outcome: 'no command' })
  if (hasUnlistedCommand(path)) report(path, 'a command, but the code is listed as having no command')
  const planned: PrintedCommand[] = []
  for (const command of commands) {
    const exception = exceptionFor(command, path.run, path.advice)
    if (exception !== undefined) record(path, { outcome: 'excepted', command: lineOf(command), exception })
    else if (isNew(command, path)) await runCommand(command, path, planned)
    if ('execute' in command.syntax.flags) planned.push(command)
  }
}

function hasUnlistedCommand({ subject, reasons }: Path): boolean {
  const isListed = WITHOUT_COMMAND.some((name) => subject === `refused.${name}`)
  return isListed && printedCommands(reasons.at(-1)!.why).length > 0
}

/** A file runs each form of a command once for each refusal. A path that has begun is followed to its end. */
function isNew({ syntax, flags }: PrintedCommand, { from, subject, reasons }: Path): boolean {
  const form = [from, subject, syntax.id, ...flags.keys()].join(' ')
  const isKnown = followed.has(form) && reasons.length <= 1
  followed.add(form)
  return !isKnown
}

/** The earlier changes of the same advice have only been `planned`, so the command may still be refused or lack their files. */
async function runCommand(command: PrintedCommand, path: Path, planned: readonly PrintedCommand[]): Promise<void> {
  const started = Date.now()
  const result = await path.run.again(harmlessWords(command), command.sudo, typedPassword(command, path.run))
  const reason = PASSING_EXITS.includes(result.exitCode) ? undefined : reasonOf(result)
  const isRefused = result.exitCode === REFUSED && reason !== undefined
  const isAfterChange = planned.length > 0
  const lacksInput = LACKS_INPUT.includes(result.exitCode) && planned.some(({ syntax }) => WRITES_INPUT.test(syntax.id))
  const { exitCode } = result
  if (lacksInput)
    return record(path, { outcome: 'lacks the file of a planned step', command: lineOf(command), exitCode })

  const problem = isRefused && isAfterChange ? undefined : problemOf(result, reason, path.reasons)
  const outcome = problem ?? (isRefused ? 'new refusal' : 'passed')
  followedCodes.add(path.subject)
  record(path, { outcome, command: lineOf(command), exitCode, reason, ms: Date.now() - started })

  if (problem !== undefined)
    return report(path, `${lineOf(command)}\n  which ${problem}: ${reason?.why ?? result.stderr}`)
  if (!isRefused || isAfterChange) return
  const reasons = [...path.reasons, reason]
  await follow({
    run: path.run,
    from: command.syntax.id,
    subject: reason.code ?? 'refused',
    advice: reason.advice,
    reasons,
  })
}

function problemOf(
  { exitCode }: CliResult,
  reason: Reason | undefined,
  earlier: readonly Reason[],
): string | undefined {
  if (PASSING_EXITS.includes(exitCode)) return undefined
  if (exitCode === UNREACHABLE && (reason === undefined || NO_ANSWER.test(reason.code ?? ''))) return undefined
  if (exitCode !== REFUSED || reason === undefined) return `exits with ${exitCode}`
  if (earlier.some(({ why }) => gist(why) === gist(reason.why))) return 'is refused for the same reason'
  return earlier.length >= MAX_REFUSALS ? 'leads from one refusal to the next' : undefined
}

/** A reason without its commands, and without the zxids and durations that change while servers run. */
const gist = (why: string): string => why.replace(/zkops [a-z].*|0x[\da-f]+|[\d.]+ ?(ms|s|min)\b/g, '')

/** At a terminal, a command with a new login would ask for its password. */
function typedPassword({ flags }: PrintedCommand, { argv }: Run): Variables {
  const asksForPassword = flags.has('auth-user') && !flags.has('password-file') && !argv.includes('--auth-user')
  return asksForPassword ? { ZKOPS_PASSWORD: 'typed-at-the-prompt' } : {}
}

/** JSON output names the code of every failure. */
function harmlessWords({ syntax, words, flags }: PrintedCommand): string[] {
  const canAdd = (name: string): boolean => name in syntax.flags && !flags.has(name)
  const added = ['dry-run', ...(flags.has('format') ? [] : ['json'])].filter(canAdd).map((name) => `--${name}`)
  if (canAdd('state')) added.push('--state', UNWRITABLE_STATE)
  const end = words.includes('--') ? words.indexOf('--') : words.length
  const confirms = (word: string): boolean => ['--execute', '--yes', '-y'].includes(word)
  return [...words.slice(0, end).filter((word) => !confirms(word)), ...added, ...words.slice(end)]
}

const lineOf = ({ sudo, words }: PrintedCommand): string => `${sudo}zkops ${words.join(' ')}`

function report({ run, subject }: Path, problem: string): void {
  if (process.env.ZKOPS_TEST_ADVICE) return
  problems.push(`zkops ${run.argv.join(' ')}\n  printed (${subject}) ${problem}`)
}

/** With ZKOPS_TEST_ADVICE=FILE, every outcome becomes a JSON line of that file, and none fails the test. */
function record({ run, from, subject, advice, reasons }: Path, details: object): void {
  const file = process.env.ZKOPS_TEST_ADVICE
  if (!file) return
  const entry = {
    file: testFile,
    run: run.argv.join(' '),
    from,
    subject,
    depth: reasons.length,
    advice,
    ...details,
  }
  appendFileSync(file, `${JSON.stringify(entry)}\n`)
}
