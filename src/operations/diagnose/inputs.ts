/* Classifies the arguments, and the files under them, as server logs, configurations, data directories or bundles. */
import { type Dirent, readdirSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { isMemberFile } from '../../datadir/names.ts'
import {
  canonical,
  SKIPPED_DIRECTORY,
  statOf,
  statOrThrow,
  storeAt,
  VERSION_DIR,
} from '../../datadir/resolve/stores.ts'
import { decompressHint } from '../../formats/compression/other-compressors.ts'
import { serverLogFinding } from '../../serverlog/findings.ts'
import { archiveFormat, readHead } from '../../support/archive-format.ts'
import { fileError, systemErrorCode } from '../../support/errors.ts'
import type { Severity } from '../../support/finding.ts'
import type { DiagnosisFinding } from './result.ts'

const GZIP_MAGIC = '\x1f\x8b'
const JOURNAL_MAGIC = 'LPKSHHRH'
const DATA_MAGIC = /^ZK(?:LG|SN)\0/

export interface Inputs {
  readonly logs: string[]
  readonly configs: string[]
  /** Candidates for a dataDir or dataLogDir. */
  readonly dataDirectories: string[]
  /** The directories of diagnostic bundles. Their files are described by their manifests. */
  readonly bundles: string[]
  /** The files that were passed explicitly, or that are named like a log. */
  readonly named: Set<string>
  readonly findings: DiagnosisFinding[]
}

export const BUNDLE_MANIFEST = 'zkops-bundle.json'

const MAX_DEPTH = 12
const MAX_ENTRIES = 50_000
const MAX_LOGS = 5000
const DATA_FILE = /^(?:(?:log|snapshot)\.[0-9a-f]+(?:\.|$)|(?:current|accepted)Epoch$)/
const CONFIG_NAME = /^(?:zoo[\w.-]*\.cfg|zookeeper[\w.-]*\.properties|zookeeper\.conf)$/
const CONFIG_KEY = /^\s*(?:dataDir|clientPort|tickTime|server\.\d+|dynamicConfigFile)\s*[=:]/m
const LOG_LINE = /^\[?\d{4}-\d\d-\d\d[ T]\d\d:/m
const LOG_NAME = /\.(?:log|out|err)(?:$|[.-])|^(?:messages|syslog|journal|stdout|stderr)/
const NOT_A_LOG =
  /\.(?:jar|class|so|java|[cm]?[jt]s|py|sh|cmd|md|html?|xml|ya?ml|properties|cfg|conf|env|pem|key|crt|jks|p12|keytab|hprof|pid|png)$/
const ZOOKEEPER_TEXT = /zookeeper|\[myid|QuorumPeer/i
/** These directories are searched first, because the search may stop at its entry limit. */
const LIKELY_DIRECTORY = /zoo|zk|kafka|^(?:var|logs?)$/i
const VIRTUAL_DIRECTORY = /^\/(?:proc|sys|dev)$/
const PASS_ARCHIVE = 'Pass it as an argument, with a name that ends in .tar, .tar.gz, .tgz or .zip.'
const PASS_JOURNAL = 'Pass the output of "journalctl --file FILE -o short-iso-precise".'

export function incomplete(severity: Severity, message: string, file?: string, remedy?: string): DiagnosisFinding {
  return { ...serverLogFinding('diagnose.incomplete', severity, message, { file, remedy }), source: 'input' }
}

/** Throws `input.missing` and `input.unreadable` for an argument. */
export function findInputs(paths: readonly string[]): Inputs {
  const search = new InputSearch()
  for (const path of paths) search.addArgument(path)

  const { inputs } = search
  if (search.isOverLimit) {
    const message = `the search stopped at its limit of ${MAX_ENTRIES} directory entries`
    inputs.findings.push(incomplete('warning', message, undefined, 'Pass the log directories themselves.'))
  }
  return inputs.logs.length > MAX_LOGS ? withLikeliestLogs(inputs, new Set(paths)) : inputs
}

class InputSearch {
  readonly inputs: Inputs = { logs: [], configs: [], dataDirectories: [], bundles: [], named: new Set(), findings: [] }
  readonly #seen = new Set<string>()
  #entries = 0

  get isOverLimit(): boolean {
    return this.#entries > MAX_ENTRIES
  }

  addArgument(path: string): void {
    const stats = path === '-' ? undefined : statOrThrow(path)
    if (stats?.isDirectory()) {
      if (basename(canonical(path)) === VERSION_DIR) this.#add(this.inputs.dataDirectories, storeAt(path).root)
      else this.#walk(path, 0)
    } else if (stats?.isFile()) {
      this.#addFile(path, true)
    } else {
      this.#add(this.inputs.logs, path)
      this.inputs.named.add(path)
    }
  }

  #walk(directory: string, depth: number): void {
    const listed = entriesOf(directory, depth === 0, this.inputs)
    if (listed.some(({ name }) => name === BUNDLE_MANIFEST)) {
      this.#add(this.inputs.bundles, directory)
      return
    }

    for (const entry of listed.toSorted((a, b) => searchOrder(a) - searchOrder(b))) {
      this.#entries++
      if (this.isOverLimit) return
      const path = join(directory, entry.name)
      if (entry.name === VERSION_DIR) {
        this.#add(this.inputs.dataDirectories, directory)
      } else if (entry.isFile() || (entry.isSymbolicLink() && statOf(path)?.isFile())) {
        this.#addFile(path, false)
      } else if (depth < MAX_DEPTH && isSearchable(entry, path)) {
        this.#walk(path, depth + 1)
      }
    }
  }

  #addFile(file: string, isArgument: boolean): void {
    const { inputs } = this
    const name = basename(file)
    if (name === BUNDLE_MANIFEST) {
      this.#add(inputs.bundles, dirname(file))
      return
    }
    if (!isArgument && NOT_A_LOG.test(name) && !CONFIG_NAME.test(name)) return

    const kind = kindOf(file, isArgument)
    if (kind === 'data') {
      this.#add(inputs.dataDirectories, storeAt(dirname(file)).root)
    } else if (kind === 'config') {
      this.#add(inputs.configs, file)
    } else if (kind === 'log') {
      this.#add(inputs.logs, file)
      if (isArgument || LOG_NAME.test(name)) inputs.named.add(file)
    } else if (kind !== 'other') {
      inputs.findings.push(kind)
    }
  }

  /** A path is listed once, except that a data directory can also be a bundle. */
  #add(list: string[], path: string): void {
    const key = `${list === this.inputs.dataDirectories} ${path === '-' ? path : canonical(path)}`
    if (!this.#seen.has(key)) list.push(path)
    this.#seen.add(key)
  }
}

function isSearchable(entry: Dirent, path: string): boolean {
  return entry.isDirectory() && !SKIPPED_DIRECTORY.test(entry.name) && !VIRTUAL_DIRECTORY.test(canonical(path))
}

function searchOrder(entry: Dirent): number {
  return entry.isDirectory() && !LIKELY_DIRECTORY.test(entry.name) ? 1 : 0
}

const RANK = { argument: 0, likely: 1, possible: 2, unlikely: 3 }

/** Any text file may be a log. If there are too many files, only the most likely logs are kept. */
function withLikeliestLogs(inputs: Inputs, paths: ReadonlySet<string>): Inputs {
  const logRank = (file: string): number => {
    if (paths.has(file)) return RANK.argument
    const head = readHead(file)?.toString('latin1') ?? ''
    const isNamed = inputs.named.has(file)
    if (ZOOKEEPER_TEXT.test(head) || (isNamed && /zoo|zk/i.test(file.split('/').slice(-2).join('/')))) {
      return RANK.likely
    }
    return isNamed || LOG_LINE.test(head) || head.startsWith(GZIP_MAGIC) ? RANK.possible : RANK.unlikely
  }

  const ranked = inputs.logs.map((file) => ({ file, rank: logRank(file) })).sort((a, b) => a.rank - b.rank)
  const count = Math.min(MAX_LOGS, ranked.filter(({ rank }) => rank < RANK.unlikely).length)
  const kept = new Set(ranked.slice(0, count).map(({ file }) => file))
  const { file, rank } = ranked[count]!
  const skipped = `${ranked.length - count} ${rank < RANK.unlikely ? 'possible logs' : 'text files that do not look like logs'}`
  const message = `${skipped} were not read, such as this one: the limit is ${MAX_LOGS} files`
  const note = incomplete(
    rank < RANK.unlikely ? 'warning' : 'info',
    message,
    file,
    'Pass the log directories themselves.',
  )
  return { ...inputs, logs: inputs.logs.filter((log) => kept.has(log)), findings: [...inputs.findings, note] }
}

function kindOf(file: string, isArgument: boolean): 'log' | 'config' | 'data' | 'other' | DiagnosisFinding {
  const name = basename(file)
  if (isMemberFile(file)) return isArgument || DATA_FILE.test(name) ? 'data' : 'other'
  const head = readHead(file)
  const mayBeLog = isArgument || LOG_NAME.test(name)
  // If the file is unreadable, the later attempt to read it reports the reason.
  if (head === undefined) {
    if (CONFIG_NAME.test(name)) return 'config'
    return mayBeLog ? 'log' : 'other'
  }

  const text = head.toString('latin1')
  if (isDataFile(name, text)) return 'data'
  if (isConfigFile(name, text, isArgument)) return 'config'
  return logKindOf(file, head, mayBeLog)
}

/** A rotated server log, such as log.1.gz, can have the name of a transaction log, but those are never compressed. */
function isDataFile(name: string, head: string): boolean {
  if (DATA_MAGIC.test(head)) return true
  if (!DATA_FILE.test(name) || LOG_LINE.test(head)) return false
  return name.startsWith('snapshot') || !head.startsWith(GZIP_MAGIC)
}

function isConfigFile(name: string, head: string, isArgument: boolean): boolean {
  if (CONFIG_NAME.test(name) && !name.includes('sample')) return true
  return isArgument && CONFIG_KEY.test(head) && !LOG_LINE.test(head)
}

/** Returns a finding for a format that may contain logs, but is not read. */
function logKindOf(file: string, head: Buffer, mayBeLog: boolean): 'log' | 'other' | DiagnosisFinding {
  const text = head.toString('latin1')
  if (archiveFormat(file) !== undefined) return incomplete('info', 'the archive was not opened', file, PASS_ARCHIVE)
  const compressionHint = head.length < 4 ? undefined : decompressHint(head.readInt32BE())
  if (compressionHint !== undefined) {
    return mayBeLog ? incomplete('warning', 'the file was not read', file, compressionHint) : 'other'
  }
  if (text.startsWith(JOURNAL_MAGIC)) return incomplete('info', 'the binary journal was not read', file, PASS_JOURNAL)
  return mayBeLog || text.startsWith(GZIP_MAGIC) || !text.includes('\0') ? 'log' : 'other'
}

function entriesOf(directory: string, isArgument: boolean, { findings }: Inputs): readonly Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1))
  } catch (error) {
    if (isArgument) throw fileError(error, directory)
    findings.push(incomplete('info', `cannot list the directory: ${systemErrorCode(error)}`, directory))
    return []
  }
}
