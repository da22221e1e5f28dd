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
  const inputs: Inputs = { logs: [], configs: [], dataDirectories: [], bundles: [], named: new Set(), findings: [] }
  const seen = new Set<string>()
  let entries = 0
  const add = (list: string[], path: string): void => {
    const key = `${list === inputs.dataDirectories} ${path === '-' ? path : canonical(path)}`
    if (!seen.has(key)) list.push(path)
    seen.add(key)
  }
  const addFile = (file: string, isArgument: boolean): void => {
    const name = basename(file)
    if (name === BUNDLE_MANIFEST) return add(inputs.bundles, dirname(file))
    if (!isArgument && NOT_A_LOG.test(name) && !CONFIG_NAME.test(name)) return
    const kind = kindOf(file, isArgument)
    if (kind === 'data') {
      add(inputs.dataDirectories, storeAt(dirname(file)).root)
    } else if (kind === 'config') {
      add(inputs.configs, file)
    } else if (kind === 'log') {
      add(inputs.logs, file)
      if (isArgument || LOG_NAME.test(name)) inputs.named.add(file)
    } else if (kind !== 'other') {
      inputs.findings.push(kind)
    }
  }
  const walk = (directory: string, depth: number): void => {
    const listed = entriesOf(directory, depth === 0, inputs)
    if (listed.some(({ name }) => name === BUNDLE_MANIFEST)) return add(inputs.bundles, directory)
    for (const entry of listed.toSorted((a, b) => searchOrder(a) - searchOrder(b))) {
      if (++entries > MAX_ENTRIES) return
      const path = join(directory, entry.name)
      if (entry.name === VERSION_DIR) {
        add(inputs.dataDirectories, directory)
      } else if (entry.isFile() || (entry.isSymbolicLink() && statOf(path)?.isFile())) {
        addFile(path, false)
      } else if (
        entry.isDirectory() &&
        depth < MAX_DEPTH &&
        !SKIPPED_DIRECTORY.test(entry.name) &&
        !VIRTUAL_DIRECTORY.test(canonical(path))
      ) {
        walk(path, depth + 1)
      }
    }
  }
  for (const path of paths) {
    const stats = path === '-' ? undefined : statOrThrow(path)
    if (stats?.isDirectory()) {
      if (basename(canonical(path)) === VERSION_DIR) add(inputs.dataDirectories, storeAt(path).root)
      else walk(path, 0)
    } else if (stats?.isFile()) {
      addFile(path, true)
    } else {
      add(inputs.logs, path)
      inputs.named.add(path)
    }
  }
  if (entries > MAX_ENTRIES) {
    const message = `the search stopped at its limit of ${MAX_ENTRIES} directory entries`
    inputs.findings.push(incomplete('warning', message, undefined, 'Pass the log directories themselves.'))
  }
  return inputs.logs.length > MAX_LOGS ? withLikeliestLogs(inputs, new Set(paths)) : inputs
}

function searchOrder(entry: Dirent): number {
  return entry.isDirectory() && !LIKELY_DIRECTORY.test(entry.name) ? 1 : 0
}

/** Any text file may be a log. If there are too many files, only the most likely logs are kept. */
function withLikeliestLogs(inputs: Inputs, paths: ReadonlySet<string>): Inputs {
  const logRank = (file: string): number => {
    if (paths.has(file)) return 0
    const head = readHead(file)?.toString('latin1') ?? ''
    const isNamed = inputs.named.has(file)
    if (ZOOKEEPER_TEXT.test(head) || (isNamed && /zoo|zk/i.test(file.split('/').slice(-2).join('/')))) return 1
    return isNamed || LOG_LINE.test(head) || head.startsWith('\x1f\x8b') ? 2 : 3
  }
  const ranked = inputs.logs.map((file) => ({ file, rank: logRank(file) })).sort((a, b) => a.rank - b.rank)
  const count = Math.min(MAX_LOGS, ranked.filter(({ rank }) => rank < 3).length)
  const kept = new Set(ranked.slice(0, count).map(({ file }) => file))
  const { file, rank } = ranked[count]!
  const skipped = `${ranked.length - count} ${rank < 3 ? 'possible logs' : 'text files that do not look like logs'}`
  const message = `${skipped} were not read, such as this one: the limit is ${MAX_LOGS} files`
  const note = incomplete(rank < 3 ? 'warning' : 'info', message, file, 'Pass the log directories themselves.')
  return { ...inputs, logs: inputs.logs.filter((log) => kept.has(log)), findings: [...inputs.findings, note] }
}

function kindOf(file: string, isArgument: boolean): 'log' | 'config' | 'data' | 'other' | DiagnosisFinding {
  const name = basename(file)
  if (isMemberFile(file)) return isArgument || DATA_FILE.test(name) ? 'data' : 'other'
  const head = readHead(file)
  const mayBeLog = isArgument || LOG_NAME.test(name)
  // If the file is unreadable, the later attempt to read it reports the reason.
  if (head === undefined) return CONFIG_NAME.test(name) ? 'config' : mayBeLog ? 'log' : 'other'
  const text = head.toString('latin1')
  if (
    /^ZK(?:LG|SN)\0/.test(text) ||
    (DATA_FILE.test(name) && !LOG_LINE.test(text) && (name.startsWith('snapshot') || !text.startsWith('\x1f\x8b')))
  ) {
    return 'data'
  }
  if (CONFIG_NAME.test(name) && !name.includes('sample')) return 'config'
  if (isArgument && CONFIG_KEY.test(text) && !LOG_LINE.test(text)) return 'config'
  if (archiveFormat(file) !== undefined) return incomplete('info', 'the archive was not opened', file, PASS_ARCHIVE)
  const compressionHint = head.length < 4 ? undefined : decompressHint(head.readInt32BE())
  if (compressionHint !== undefined) {
    return mayBeLog ? incomplete('warning', 'the file was not read', file, compressionHint) : 'other'
  }
  if (text.startsWith('LPKSHHRH')) return incomplete('info', 'the binary journal was not read', file, PASS_JOURNAL)
  return mayBeLog || text.startsWith('\x1f\x8b') || !text.includes('\0') ? 'log' : 'other'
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
