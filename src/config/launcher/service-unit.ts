/* Finds the systemd units that start a server, with their user and zoo.cfg. What is not understood is undefined. Pure. */
import { posix } from 'node:path'
import { shellWords } from '../../support/shell-words.ts'

export interface ServiceUnit {
  readonly file: string
  /** A name or uid. Undefined if root runs a program that may change the user, or if a file is unreadable. */
  readonly user: string | undefined
  readonly config: string | undefined
}

/** Returns an empty text for a missing file, and undefined for an unreadable one. */
type ReadFile = (path: string) => string | undefined
type Assignment = readonly [name: string, value: string]
type Variables = ReadonlyMap<string, string>

const SERVER_UNIT = /(^|-)(zookeeper|zk)(-server)?[-@\d]*\.service$/
const SERVER_WORD = /(zkServer(\.sh)?|zookeeper-server(-start(\.sh)?)?|(QuorumPeer|ZooKeeperServer)Main|ZOOMAIN\}?)$/
const CONFIG_WORD = /^[^-=][^=]*\.(cfg|properties|conf)$/
const SHELL_COMMAND = /^(?:\S*\/)?(?:ba|da)?sh -\w*c$/
/** A variable, a command substitution or a specifier such as %i. */
const UNRESOLVED = /[$`%]/
const MAX_TEXT_LENGTH = 65_536

/** `paths` are unit files and drop-ins. Of those with the same name, the first takes precedence. */
export function serviceUnitsOf(paths: readonly string[], read: ReadFile): readonly ServiceUnit[] {
  return effective(paths.filter((path) => path.endsWith('.service'))).flatMap((file) => {
    const name = posix.basename(file)
    const texts = [file, ...effective(paths.filter((path) => path.includes(`/${name}.d/`)))].map(read)
    const settings = texts.flatMap((text) => serviceSettings(text ?? ''))
    const last = (key: string): string => valuesOf(settings, key).at(-1) ?? ''
    const isNamed = SERVER_UNIT.test(name)
    if (!isNamed && !/zk|zoo/i.test(last('ExecStart'))) return []
    const { variables, isComplete } = environmentOf(settings, read)
    const [, prefix = '', line = ''] = /^([-@:+!]*)(.*)/s.exec(last('ExecStart'))!
    const words = commandWords(expand(line, variables))
    // A wrapper is recognized by its argument. The jobs of zkops have the same one.
    const isWrapper = words.some((word) => word.endsWith('/zoo.cfg')) && !words.some((word) => word.endsWith('zkops'))
    if (!isNamed && !isWrapper && !words.some((word) => SERVER_WORD.test(word))) return []
    if (texts.includes(undefined)) return [{ file, user: undefined, config: undefined }]
    // A masked unit starts nothing, and systemd itself gives a dynamic user its directories.
    if (texts[0] === '' || /^(yes|true|on|1)$/i.test(last('DynamicUser'))) return []
    // These prefixes make systemd ignore User=.
    const user = userOf(/\+|(?<!!)!(?!!)/.test(prefix) ? '' : last('User'), words)
    const config = configOf(words, isComplete ? variables : undefined, last('WorkingDirectory'))
    const isKnown = config?.startsWith('/') && !UNRESOLVED.test(config)
    return [{ file, user, config: isKnown ? posix.normalize(config!) : undefined }]
  })
}

/** The first path with each name, sorted by name. */
function effective(paths: readonly string[]): readonly string[] {
  const byName = new Map(paths.toReversed().map((path) => [posix.basename(path), path]))
  return [...byName.keys()].sort().map((name) => byName.get(name)!)
}

/** Comments are removed first, because they may interrupt a continued line. */
function logicalLines(text: string): readonly string[] {
  const lines = text.split('\n').map((line) => line.trim())
  const uncommented = lines.filter((line) => !/^[#;]/.test(line)).join('\n')
  return uncommented.replaceAll('\\\n', ' ').split('\n')
}

function assignmentIn(text: string): readonly Assignment[] {
  const match = /^(\w+)\s*=(.*)/s.exec(text)
  return match === null ? [] : [[match[1]!, match[2]!.trim()]]
}

function serviceSettings(text: string): readonly Assignment[] {
  let section = ''
  return logicalLines(text).flatMap((line) => {
    if (line.startsWith('[')) section = line
    return section === '[Service]' ? assignmentIn(line) : []
  })
}

/** An empty assignment resets the list. */
function valuesOf(settings: readonly Assignment[], key: string): readonly string[] {
  const values = settings.flatMap(([name, value]) => (name === key ? [value] : []))
  return values.slice(values.lastIndexOf('') + 1)
}

function environmentOf(settings: readonly Assignment[], read: ReadFile): { variables: Variables; isComplete: boolean } {
  const inline = valuesOf(settings, 'Environment').flatMap((value) => shellWords(value).words)
  const variables = new Map(inline.flatMap(assignmentIn))
  const files = valuesOf(settings, 'EnvironmentFile').map((path) => path.replace(/^-/, ''))
  const texts = files.map((path) => (/[%*?]/.test(path) ? undefined : read(path)))
  for (const [name, value] of texts.flatMap((text) => logicalLines(text ?? '')).flatMap(assignmentIn))
    variables.set(name, expand(shellWords(value).words.join(' '), variables))
  return { variables, isComplete: !texts.includes(undefined) }
}

/** A variable can double in size on every line, so expansion stops at a limit. */
function expand(text: string, variables: Variables): string {
  let { length } = text
  return text.replace(/\$\$?(?:(\w+)|\{(\w+)\})/g, (reference, plain?: string, braced?: string) => {
    const value = variables.get(plain ?? braced!) ?? reference
    length += value.length
    return length > MAX_TEXT_LENGTH ? reference : value
  })
}

function commandWords(line: string): readonly string[] {
  const { words } = shellWords(line)
  return SHELL_COMMAND.test(words.slice(0, 2).join(' ')) ? shellWords(words[2] ?? '').words : words
}

/** Root is the server's user only if it runs the server directly, and not through su or a script. */
function userOf(setting: string, words: readonly string[]): string | undefined {
  const program = words.find((word) => !/^\w+=|(^|\/)(exec|env|nohup|sh|bash)$/.test(word)) ?? ''
  if (/(^|\/)(sudo|docker|docker-compose|podman|nerdctl)$/.test(program)) return undefined
  if (!['', 'root', '0'].includes(setting)) return setting
  return /(^|\/)(java|zkServer\.sh|zookeeper-server-start(\.sh)?)$/.test(program) ? '0' : undefined
}

/** Follows zkServer.sh and zkEnv.sh. `environment` is undefined if a part of it cannot be read. */
function configOf(words: readonly string[], environment: Variables | undefined, cwd: string): string | undefined {
  const start = Math.max(
    0,
    words.findIndex((word) => SERVER_WORD.test(word)),
  )
  const [before, [program = '', ...args]] = [words.slice(0, start), words.slice(start)]
  const argument = args.find((word) => CONFIG_WORD.test(word) || UNRESOLVED.test(word))
  if (argument?.startsWith('/')) return argument
  // An earlier shell command may have changed the directory or the variables.
  if (before.some((word) => /[;&|]$/.test(word))) return undefined
  const home = /^(.*)\/bin\/zkServer(\.sh)?$/.exec(program)?.[1]
  if (home === undefined || argument?.includes('/')) return argument && `${cwd}/${argument}`
  if (environment === undefined) return undefined
  const variables = new Map([...environment, ...before.flatMap(assignmentIn)])
  const directory = args[0] === '--config' ? args[1] : variables.get('ZOOCFGDIR') || `${home}/conf`
  const name = argument ?? (variables.get('ZOOCFG') || 'zoo.cfg')
  return name.startsWith('/') ? name : `${directory}/${name}`
}
