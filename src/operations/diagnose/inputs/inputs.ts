/* Classifies the arguments, and the files under them, as server logs, configurations, data directories or bundles. */

import { type Dirent, readdirSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import {
  canonical,
  SKIPPED_DIRECTORY,
  statOf,
  statOrThrow,
  storeAt,
  VERSION_DIR,
} from '../../../datadir/resolve/stores.ts'
import { serverLogFinding } from '../../../serverlog/findings.ts'
import { readHead } from '../../../support/archive-format.ts'
import { fileError, systemErrorCode } from '../../../support/errors.ts'
import type { Severity } from '../../../support/finding.ts'
import type { DiagnosisFinding } from '../result.ts'
import { CONFIG_NAME, classifyFile, GZIP_MAGIC, LOG_LINE, LOG_NAME } from './file-kinds.ts'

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
const NOT_A_LOG =
  /\.(?:jar|class|so|java|[cm]?[jt]s|py|sh|cmd|md|html?|xml|ya?ml|properties|cfg|conf|env|pem|key|crt|jks|p12|keytab|hprof|pid|png)$/
const ZOOKEEPER_TEXT = /zookeeper|\[myid|QuorumPeer/i
/** These directories are searched first, because the search may stop at its entry limit. */
const LIKELY_DIRECTORY = /zoo|zk|kafka|^(?:var|logs?)$/i
const VIRTUAL_DIRECTORY = /^\/(?:proc|sys|dev)$/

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
      this.#addFile(path, { isArgument: true })
    } else {
      // Standard input or a pipe can be read only once, so it is taken for a log without being inspected.
      this.#add(this.inputs.logs, path)
      this.inputs.named.add(path)
    }
  }

  #walk(directory: string, depth: number): void {
    const entries = entriesOf(directory, depth === 0, this.inputs)
    if (entries.some(({ name }) => name === BUNDLE_MANIFEST)) {
      this.#add(this.inputs.bundles, directory)
      return
    }

    for (const entry of entries.toSorted((a, b) => searchOrder(a) - searchOrder(b))) {
      this.#entries++
      if (this.isOverLimit) return
      const path = join(directory, entry.name)
      if (entry.name === VERSION_DIR) {
        this.#add(this.inputs.dataDirectories, directory)
      } else if (entry.isFile() || (entry.isSymbolicLink() && statOf(path)?.isFile())) {
        this.#addFile(path, { isArgument: false })
      } else if (depth < MAX_DEPTH && isSearchable(entry, path)) {
        this.#walk(path, depth + 1)
      }
    }
  }

  #addFile(file: string, { isArgument }: { readonly isArgument: boolean }): void {
    const { inputs } = this
    const name = basename(file)
    if (name === BUNDLE_MANIFEST) {
      this.#add(inputs.bundles, dirname(file))
      return
    }
    if (!isArgument && NOT_A_LOG.test(name) && !CONFIG_NAME.test(name)) return

    const classification = classifyFile(file, isArgument)
    const { kind } = classification
    if (kind === 'data') {
      this.#add(inputs.dataDirectories, storeAt(dirname(file)).root)
    } else if (kind === 'config') {
      this.#add(inputs.configs, file)
    } else if (kind === 'log') {
      this.#add(inputs.logs, file)
      if (isArgument || LOG_NAME.test(name)) inputs.named.add(file)
    } else if (kind === 'unsupported') {
      inputs.findings.push(incomplete(classification.severity, classification.message, file, classification.remedy))
    }
  }

  /** A path is listed once, except that a data directory can also be a bundle. */
  #add(list: string[], path: string): void {
    const category = list === this.inputs.dataDirectories ? 'data' : 'other'
    const identity = path === '-' ? path : canonical(path)
    const key = `${category} ${identity}`
    if (!this.#seen.has(key)) list.push(path)
    this.#seen.add(key)
  }
}

function isSearchable(entry: Dirent, path: string): boolean {
  return entry.isDirectory() && !SKIPPED_DIRECTORY.test(entry.name) && !VIRTUAL_DIRECTORY.test(canonical(path))
}

/** Files and likely directories (0) come before the other directories (1). */
function searchOrder(entry: Dirent): number {
  return entry.isDirectory() && !LIKELY_DIRECTORY.test(entry.name) ? 1 : 0
}

const RANK = { argument: 0, likely: 1, possible: 2, unlikely: 3 }

/** Any text file may be a log. If there are too many files, only the most likely logs are kept. */
function withLikeliestLogs(inputs: Inputs, paths: ReadonlySet<string>): Inputs {
  const rankedFiles = inputs.logs
    .map((file) => ({ file, rank: paths.has(file) ? RANK.argument : logRank(file, inputs) }))
    .sort((a, b) => a.rank - b.rank)
  const count = Math.min(MAX_LOGS, rankedFiles.filter(({ rank }) => rank < RANK.unlikely).length)
  const keptFiles = new Set(rankedFiles.slice(0, count).map(({ file }) => file))
  // There are more than MAX_LOGS files, so at least one is skipped.
  const firstSkipped = rankedFiles[count]!
  const skipsLogs = firstSkipped.rank < RANK.unlikely
  const description = skipsLogs ? 'possible logs' : 'text files that do not look like logs'
  const message = `${rankedFiles.length - count} ${description} were not read, such as this one: the limit is ${MAX_LOGS} files`
  const note = incomplete(
    skipsLogs ? 'warning' : 'info',
    message,
    firstSkipped.file,
    'Pass the log directories themselves.',
  )
  return { ...inputs, logs: inputs.logs.filter((log) => keptFiles.has(log)), findings: [...inputs.findings, note] }
}

function logRank(file: string, inputs: Inputs): number {
  const head = readHead(file)?.toString('latin1') ?? ''
  const hasLogName = inputs.named.has(file)
  const parentAndName = file.split('/').slice(-2).join('/')
  if (ZOOKEEPER_TEXT.test(head) || (hasLogName && /zoo|zk/i.test(parentAndName))) return RANK.likely
  return hasLogName || LOG_LINE.test(head) || head.startsWith(GZIP_MAGIC) ? RANK.possible : RANK.unlikely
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
