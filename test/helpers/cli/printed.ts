/*
 * Checks the commands that a run of zkops has printed: each must parse, and select the target and the member of the run.
 * The check shares no code with `src/cli/advice/`, which completes those commands.
 */
import { basename } from 'node:path'
import { shellWords } from '../../../src/support/shell-words.ts'
import { type Parsed, type PrintedCommand, parseRun, printedCommands } from './printed-commands.ts'

interface Output {
  readonly stdout: string
  readonly stderr: string
}

const NEEDS_NO_TARGET = /^(help|explain|schema|completion|sandbox|config:inventory:init)\b/
const FILE_COMMAND = /^(data|epoch|log|snapshot):/
const LIVE_COMMAND = /^(znode|roll|reconfig|ensemble):/
const TARGET_FLAGS = ['connect', 'ensemble', 'inventory']
const HOST_ADDRESS = /^(ssh|docker|podman|kubectl|local):/

const problems: string[] = []

/** The set-up file fails the test with these after it has ended, so that they do not hide another failure. */
export const takePrintedProblems = (): string[] => problems.splice(0)

/** `words` are a command line. Anything but a run of zkops is ignored. */
export function checkPrinted<Result extends Output>(words: readonly string[], result: Result): Result {
  const programAt = words.findIndex((word) => basename(word) === 'zkops' || word.endsWith('/bin/run.js'))
  if (programAt >= 0) problems.push(...printedProblems(words.slice(programAt + 1), result))
  return result
}

/** A line with several commands is ignored, because its output cannot be assigned to one of them. */
export function checkPrintedByLine<Result extends Output>(line: string, result: Result): Result {
  const isOneRun = /^(cd \S+ && )?(\w+=\S+ |sudo |env )*zkops [^;|&\n]*$/.test(line.replace(' 2>&1', ''))
  return isOneRun ? checkPrinted(shellWords(line.replace(/^cd \S+ && /, '')).words, result) : result
}

export function printedProblems(argv: readonly string[], { stdout, stderr }: Output): string[] {
  const texts = [...stringsOf(stdout), stderr].filter((text) => text.includes('zkops'))
  if (texts.length === 0) return []
  const run = parseRun(argv)
  if (run === undefined) return []

  const { id } = run.syntax
  const hasNoInventory = run.flags.has('connect') || /^Using .*this host/m.test(stderr)
  const mayNameInventory = !hasNoInventory || run.flags.has('inventory') || id.startsWith('config:inventory')
  const found = texts.flatMap((text) => [
    ...commandProblems(text, run),
    ...(mayNameInventory ? [] : inventoryProblems(text)),
  ])
  return [...new Set(found)].map((problem) => `zkops ${argv.join(' ')}\n  printed ${problem}`)
}

/** The strings of a JSON document or of JSON Lines, or else the text itself. */
function stringsOf(output: string): string[] {
  if (!/^[[{]\s*["{]/.test(output)) return [output]
  const strings = output.includes('zkops') ? (output.match(/"(?:\\.|[^"\\\n])*"/g) ?? []) : []
  return strings.filter((text) => text.includes('zkops')).map((text) => JSON.parse(text))
}

function commandProblems(text: string, run: Parsed): string[] {
  return printedCommands(text).flatMap((command) => {
    const dropsSudo = text.includes(`only systemctl, run: zkops ${command.line}`)
    const kept = dropsSudo ? { ...run, flags: new Map([...run.flags].filter(([name]) => name !== 'sudo')) } : run
    const placeErrors = command.hasPlace
      ? otherHostErrors(command)
      : [...repositoryErrors(command, run), ...targetErrors(command, kept)]
    const lostPort = command.isExample ? [] : portErrors(command, run)
    return [...command.errors, ...lostPort, ...placeErrors].map((error) => `"zkops ${command.line}", which ${error}`)
  })
}

/** Another host has neither the inventory nor the ssh keys of this one. */
function otherHostErrors({ flags, sudo }: PrintedCommand): string[] {
  const isLocal = (name: string): boolean => name !== 'connect' || HOST_ADDRESS.test(flags.get(name)!)
  const localFlags = TARGET_FLAGS.filter((name) => flags.has(name) && isLocal(name))
  const localWords = [...(sudo.startsWith('sudo -u ') ? ['sudo -u'] : []), ...localFlags.map((name) => `--${name}`)]
  return localWords.map((word) => `is for another host, but has ${word}`)
}

/** A host may have servers of several ensembles, so the address of a host must keep the client port that the run had. */
function portErrors({ flags }: Parsed, run: Parsed): string[] {
  const typed = run.flags.get('connect')
  const address = flags.get('connect') ?? ''
  if (typed === undefined || HOST_ADDRESS.test(typed) || !/^(ssh|local):\/\/(?!HOST)/.test(address)) return []
  const port = /\/clientPort=(\d+)$/.exec(address)?.[1]
  // A single address may lead to peers with other ports.
  const typedPorts = typed.split(',').map((server) => /:(\d+)(\/|$)/.exec(server)?.[1] ?? '2181')
  const isKept = port !== undefined && (typedPorts.length === 1 || typedPorts.includes(port))
  return isKept ? [] : ['lacks the client port of the run']
}

function repositoryErrors({ syntax, flags }: Parsed, run: Parsed): string[] {
  const namesRepository = ['repo', 'help'].some((name) => flags.has(name))
  const isLost = syntax.id.startsWith('backup:') && run.flags.has('repo') && !namesRepository
  return isLost ? ['lacks the --repo of the run'] : []
}

function targetErrors({ syntax, flags, operands }: Parsed, run: Parsed): string[] {
  const exportsFiles = syntax.id === 'znode:export' && flags.has('from')
  const readsPaths = exportsFiles || (!LIVE_COMMAND.test(syntax.id) && !flags.has('member') && operands.length > 0)
  const namesOtherInput = ['config', 'local', 'server', 'help'].some((name) => flags.has(name))
  const namesNewInventory = run.syntax.id === 'config:generate' && flags.has('inventory')
  if (NEEDS_NO_TARGET.test(syntax.id) || readsPaths || namesOtherInput || namesNewInventory) return []

  // In `init`, these flags name what is saved.
  if (run.syntax.id === 'config:inventory:init' && TARGET_FLAGS.some((name) => flags.has(name))) return []

  const address = run.flags.get('connect') ?? ''
  // A client port does not lead to the files, so such a command is one for the member's own host.
  if (FILE_COMMAND.test(syntax.id) && address !== '' && !HOST_ADDRESS.test(address)) return []
  if (syntax.id.startsWith('backup:') && address !== '' && !HOST_ADDRESS.test(address)) {
    return HOST_ADDRESS.test(flags.get('connect') ?? 'local:') ? [] : ['has a client port in --connect']
  }
  // Advice may widen an address to the hosts or to further members, or drop its chroot.
  const widensAddress = flags.has('connect') && !HOST_ADDRESS.test(address) && !run.flags.has('ensemble')
  const selecting = widensAddress ? [] : [...TARGET_FLAGS, ...(HOST_ADDRESS.test(address) ? ['sudo'] : [])]
  const differs = (name: string): boolean => !selectsSame(flags.get(name), run.flags.get(name)!)
  const lost = selecting.filter((name) => run.flags.has(name) && name in syntax.flags && differs(name))

  const isOnOneMember = FILE_COMMAND.test(syntax.id) && 'member' in syntax.flags && !/compare|diff|undo/.test(syntax.id)
  if (isOnOneMember && /^\d+$/.test(run.flags.get('member') ?? '') && !flags.has('member')) lost.push('member')
  return lost.map((name) => `lacks the --${name} of the run`)
}

/** A printed path may be absolute, and a printed address may add a context or the path of zoo.cfg. */
function selectsSame(printed: string | undefined, typed: string): boolean {
  if (printed === undefined) return false
  const parts = typed.split(/[/:?&]+/).filter((part) => !/^\.*$/.test(part))
  return parts.every((part) => printed.includes(part))
}

function inventoryProblems(text: string): string[] {
  const lines = text.split('\n').filter((line) => line.includes('zkops.yaml') && !line.includes('zkops init'))
  return lines.map((line) => `"${line.trim()}", which names zkops.yaml although the run has no inventory`)
}
