/* Finds the command that a line names, by its own name or by a word of the table. */
import { type Advice, entriesOf, type Meaning, SYNONYMS, TOPIC_WORDS, WORDS } from './table.ts'

export interface Resolved {
  /** The command or topic, such as `log:dump`. Empty if there is neither. */
  readonly id: string
  /** The arguments and flags that the word stands for, with their placeholders. */
  readonly implied: readonly string[]
  readonly advice?: Advice
}

export interface FoundCommand extends Resolved {
  /** The words that named it. */
  readonly name: readonly string[]
  /** The flags that were typed before the end of the name. */
  readonly leading: readonly string[]
  readonly rest: readonly string[]
  readonly isHelp: boolean
}

export const HELP_FLAGS = ['--help', '-h']
/** With these words, -h asks for readable sizes. */
const SIZE_WORDS = ['df', 'du']
const MAX_NAME_WORDS = 3
/** Before the command, its flags are not known yet. These and the negated flags are assumed to take no value. */
const SWITCHES: ReadonlySet<string> = new Set([
  '--json',
  '--verbose',
  '--sudo',
  '--yes',
  '--execute',
  '--dry-run',
  '--help',
  '--cluster',
  '-h',
  '-y',
  '-r',
  '-waitforconnection',
])
const NEGATED_FLAG = /^--no-[\w-]+$/
/** The read-only mode of zkCli.sh, which every reading command has anyway. */
const READ_ONLY = '-r'

const SERVER_FLAG = /^(-server|-c|--connect)\b/

const MEANINGS: ReadonlyMap<string, Meaning> = new Map(
  entriesOf(WORDS).map(([spelling, meaning]) => [spelling.toLowerCase(), meaning]),
)
const TOPICS: ReadonlyMap<string, string> = new Map(entriesOf(TOPIC_WORDS))

export const isFlag = (word: string): boolean => /^--?[a-zA-Z]/.test(word)
export const isTopic = (ids: readonly string[], id: string): boolean => ids.some((other) => other.startsWith(`${id}:`))
export const commandName = (id: string): string => id.replaceAll(':', ' ')

/** The position of `--`, after which every word is an operand, or else the number of words. */
export const endOfFlags = (argv: readonly string[]): number => (argv.includes('--') ? argv.indexOf('--') : argv.length)

export function findCommand(ids: readonly string[], argv: readonly string[]): FoundCommand {
  const beforeDoubleDash = argv.slice(0, endOfFlags(argv))
  const positions = wordPositions(beforeDoubleDash)
  const helpFlags = SIZE_WORDS.includes(argv[positions[0] ?? -1] ?? '') ? ['--help'] : HELP_FLAGS
  const isHelp = beforeDoubleDash.some((word) => helpFlags.includes(word))

  // The longest name wins.
  for (let count = Math.min(positions.length, MAX_NAME_WORDS); count > 0; count--) {
    const name = positions.slice(0, count).map((at) => argv[at]!)
    const end = positions[count - 1]! + 1
    // After "health", a plain word is a mistyped command, and --help asks for the list of commands.
    const prefersTopic = isHelp || /^[a-z]+$/.test(argv[end] ?? '')
    const command = resolveName(ids, name.join(':').toLowerCase().split(':'), prefersTopic)
    if (command === undefined) continue
    const leading = argv.slice(0, end).filter((word, at) => !positions.includes(at) && word !== READ_ONLY)
    return { ...command, name, leading, rest: argv.slice(end), isHelp }
  }

  // No word names a command.
  const end = positions[0] ?? beforeDoubleDash.length
  const leading = argv.slice(0, end).filter((word) => word !== READ_ONLY)
  // As in zkCli.sh, servers without a command open the shell.
  const opensShell = end === argv.length && !isHelp && leading.some((word) => SERVER_FLAG.test(word))
  return { id: opensShell ? 'shell' : '', implied: [], name: [], leading, rest: argv.slice(end), isHelp }
}

/**
 * The indexes of the words that may belong to the name: 2 and 4 in `-c host log --json dump`. After its first word,
 * only --log-level and flags without a separate value may interrupt a name.
 */
function wordPositions(argv: readonly string[]): number[] {
  const positions: number[] = []
  for (let at = 0; at < argv.length; at++) {
    const word = argv[at]!
    if (!isFlag(word)) {
      positions.push(at)
    } else if (takesNextWord(word)) {
      const endsName = positions.length > 0 && word !== '--log-level'
      if (endsName) break
      // Skip the value of the flag.
      at++
    }
  }
  return positions
}

function takesNextWord(flag: string): boolean {
  const isSwitch = SWITCHES.has(flag) || NEGATED_FLAG.test(flag)
  return !isSwitch && !flag.includes('=')
}

/**
 * Tries a command's own name, then a word of the table, then a synonym within a topic. If a word is both a topic and in
 * the table, `prefersTopic` decides.
 */
function resolveName(
  ids: readonly string[],
  typedWords: readonly string[],
  prefersTopic: boolean,
): Resolved | undefined {
  const words = [TOPICS.get(typedWords[0]!) ?? typedWords[0]!, ...typedWords.slice(1)]
  const id = words.join(':')
  const meaning = MEANINGS.get(typedWords.join(' ')) ?? MEANINGS.get(words.join(' '))
  const namesTopic = isTopic(ids, id) && (prefersTopic || meaning === undefined)
  if (ids.includes(id) || namesTopic) return { id, implied: [] }
  if (meaning !== undefined) return resolveMeaning(ids, meaning)
  // The argument of a command such as "inspect" is never a synonym.
  const isInTopic = words.length === 2 && isTopic(ids, words[0]!) && !ids.includes(words[0]!)
  return isInTopic ? resolveInTopic(ids, words[0]!, words[1]!) : undefined
}

function resolveInTopic(ids: readonly string[], topic: string, word: string): Resolved | undefined {
  const meaning = MEANINGS.get(word)
  if (meaning !== undefined && belongsToTopic(meaning, topic)) return resolveMeaning(ids, meaning)
  const synonyms = SYNONYMS.find((group) => group.includes(word)) ?? []
  const id = synonyms.map((synonym) => `${topic}:${synonym}`).find((candidate) => ids.includes(candidate))
  return id === undefined ? undefined : { id, implied: [] }
}

const isAdvice = (meaning: Meaning): meaning is Advice => typeof meaning !== 'string'

/** Advice names no command, so it is offered under the two topics that cover zkCli.sh and zkServer.sh. */
function belongsToTopic(meaning: Meaning, topic: string): boolean {
  if (isAdvice(meaning)) return topic === 'znode' || topic === 'ensemble'
  return meaning.startsWith(`${topic} `)
}

/** Splits a meaning into its command and the words after it. The id is empty if it does not begin with a command. */
export function resolveMeaning(ids: readonly string[], meaning: Meaning): Resolved {
  if (isAdvice(meaning)) return { id: '', implied: [], advice: meaning }
  const words = meaning.split(' ').filter((word) => word !== '')
  for (let length = words.length; length > 0; length--) {
    const id = words.slice(0, length).join(':')
    if (ids.includes(id)) return { id, implied: words.slice(length) }
  }
  return { id: '', implied: words }
}
