/* The steps that all inspect commands share: opening a live or offline tree, surveying it, and building the result. */

import { type Application, type Context, dateOf, NO_SESSIONS, type Sessions } from '../../apps/application.ts'
import { reportUncovered } from '../../apps/coverage.ts'
import { type Entries, findElections, findKind, type Kind, skipRuleFor } from '../../apps/detect.ts'
import { shell } from '../../apps/quoting.ts'
import { Report } from '../../apps/report.ts'
import { type Survey, surveyTree } from '../../apps/survey.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import type { LiveContext } from '../../ensemble/session.ts'
import type { TreeOptions } from '../../input/open.ts'
import { bySeverity, type Finding } from '../../support/finding.ts'
import type { TaskContext } from '../../support/progress.ts'
import type { Skip, TreeSource } from '../../znodes/source.ts'
import type { HistoryOptions } from './event-collector.ts'
import type { History, HistoryResult } from './history.ts'

interface OfflineInput {
  readonly tree: Omit<TreeOptions, 'signal' | 'progress'>
  readonly history: HistoryOptions | undefined
}

interface LiveInput {
  readonly live: FoundTarget
  readonly context: LiveContext
  readonly sync: boolean
  readonly heavy: boolean
}

export type InspectInput = OfflineInput | LiveInput

export interface InspectOptions extends TaskContext {
  readonly input: InspectInput
  /** Undefined if the user did not specify one. */
  readonly root: string | undefined
}

export interface Inspection {
  /** @description Offline, the point in time shown. Live, the newest change among the znodes that were listed. */
  readonly zxid: bigint
  /** @description The time that ages count from: offline that of the last transaction, live the current time. */
  readonly time: Date | null
  readonly root: string
  /** @description False if a znode was unreadable or unparsable, or if transactions are missing. */
  readonly complete: boolean
  /** @description Present with --history. */
  readonly history?: History
  readonly findings: readonly Finding[]
}

export interface InspectionResult<Entry> extends Inspection {
  readonly entries: readonly Entry[]
}

export interface Inspector<Entry> {
  /** The application kind for the history, or undefined for all kinds. */
  readonly kind: Kind | undefined
  readonly skip: Skip
  /** `contextFor` looks up the sessions of the given applications. */
  read(survey: Survey, report: Report, contextFor: ContextFor): Promise<readonly Entry[]>
}

type ContextFor = (applications: readonly Application[]) => Promise<Context>
type SessionLookup = (paths: readonly string[], report: Report) => Promise<Sessions>

/** Throws as openOfflineTree and withLiveTree do. */
export function inspectKind<K extends Kind>(kind: K, options: InspectOptions): Promise<InspectionResult<Entries[K]>> {
  return inspect(options, {
    kind,
    skip: skipRuleFor(kind),
    async read(survey, report, contextFor) {
      // An election can look like a lock, so a lock counts as one if the user passes its path as the root.
      const isElectionRoot = kind === 'elections' && options.root !== undefined
      const applications = await (isElectionRoot ? findElections(survey, report) : findKind(survey, kind, report))
      const context = await contextFor(applications)
      reportUncovered(applications, report)
      return Promise.all(applications.map((application) => application.read(context) as Promise<Entries[K]>))
    },
  })
}

/** These findings mean that the tree does not match the requested point in time. */
const GAP_CODES: ReadonlySet<string> = new Set(['tree.hole', 'tree.short', 'tree.digest'])

const showsIncompleteTree = ({ code, severity }: Finding): boolean => severity === 'error' || GAP_CODES.has(code)

export async function inspect<Entry>(
  options: InspectOptions,
  inspector: Inspector<Entry>,
): Promise<InspectionResult<Entry>> {
  const { input } = options
  return 'live' in input ? inspectLive(input, options, inspector) : inspectOffline(input, options, inspector)
}

async function inspectLive<Entry>(
  input: LiveInput,
  options: InspectOptions,
  inspector: Inspector<Entry>,
): Promise<InspectionResult<Entry>> {
  const { root = '/', signal, progress } = options
  const { withLiveTree } = await import('../../znodes/live/source.ts')
  const lookUp: SessionLookup = async (paths, report) => {
    const { liveSessions } = await import('./clients.ts')
    return liveSessions({ ...input, signal }, paths, report)
  }
  return withLiveTree(input.live, input.context, { path: root, sync: input.sync, progress }, (source) =>
    inspectSource(source, root, inspector, lookUp),
  )
}

async function inspectOffline<Entry>(
  input: OfflineInput,
  options: InspectOptions,
  inspector: Inspector<Entry>,
): Promise<InspectionResult<Entry>> {
  const { root = '/', signal, progress } = options
  const { openInput } = await import('../../input/open.ts')
  const { openOfflineTree } = await import('../../znodes/offline.ts')
  const tree = await openInput({ ...input.tree, history: input.history, signal, progress }, 'tree')
  const source = await openOfflineTree(tree)
  const result = await inspectSource(source, root, inspector, async () => {
    const timeouts = source.tree.sessions()
    return { ...NO_SESSIONS, timeoutMs: (session) => timeouts.get(session) ?? null }
  })
  if (input.history === undefined) return result

  const { readHistory } = await import('./history.ts')
  const scope = { kind: inspector.kind, root: options.root, toZxid: source.zxid }
  return withHistory(result, await readHistory(tree, { ...input.history, ...scope }))
}

/** The tree and the history read the same files, so a finding about a file is added only if it is new. */
function withHistory<Entry>(
  result: InspectionResult<Entry>,
  { history, findings, complete }: HistoryResult,
): InspectionResult<Entry> {
  const isNew = ({ code, file, offset }: Finding): boolean =>
    file === undefined ||
    !result.findings.some((old) => old.code === code && old.file === file && old.offset === offset)
  return {
    ...result,
    complete: result.complete && complete,
    history,
    findings: [...result.findings, ...findings.filter(isNew)].sort(bySeverity),
  }
}

async function inspectSource<Entry>(
  source: TreeSource,
  root: string,
  inspector: Inspector<Entry>,
  lookUp: SessionLookup,
): Promise<InspectionResult<Entry>> {
  const report = new Report()
  const survey = await surveyTree(source, root, inspector.skip)
  const nowMs = source.timeMs
  let entries: readonly Entry[] = []
  if (survey === 'missing') {
    reportNoRoot(source, root, report)
  } else {
    for (const path of survey.unreadable) report.unreadable(path)
    entries = await inspector.read(survey, report, async (applications) => {
      const paths = lockAndElectionPaths(applications)
      const sessions = paths.length === 0 ? NO_SESSIONS : await lookUp(paths, report)
      return { values: survey.values, report, sessions, nowMs, serverPath: source.serverPath, stat: source.stat }
    })
  }

  // The report lists each unreadable znode, so the source's count of them is redundant.
  const sourceFindings = source.findings.filter(({ code }) => code !== 'znode.not-readable')
  if (survey !== 'missing' && root !== '/' && entries.length === 0) {
    await reportOwners(source, root, inspector.kind, report)
  }
  return {
    zxid: survey === 'missing' ? (source.zxid ?? 0n) : survey.zxid,
    time: dateOf(nowMs),
    root,
    complete: report.complete && !sourceFindings.some(showsIncompleteTree),
    entries,
    findings: [...report.findings(), ...sourceFindings].sort(bySeverity),
  }
}

/** Sessions are looked up only for these paths. */
function lockAndElectionPaths(applications: readonly Application[]): readonly string[] {
  return applications
    .filter(({ kind }) => kind === 'locks' || kind === 'elections')
    .flatMap(({ subtrees }) => subtrees.map(({ path }) => path))
}

function reportNoRoot(source: TreeSource, root: string, report: Report): void {
  const isChroot = root === '/'
  const message = `${isChroot ? `the chroot ${source.serverPath(root)}` : root} does not exist`
  const remedy = isChroot ? 'Correct or remove the chroot in the connect string.' : undefined
  report.add('inspect.no-root', 'info', message, { path: root, remedy })
}

/** An empty result inside an application does not mean that the application is healthy. */
async function reportOwners(source: TreeSource, root: string, kind: Kind | undefined, report: Report): Promise<void> {
  const { applicationsAbove } = await import('../../apps/owners.ts')
  for (const { kind: ownerKind, path, type } of await applicationsAbove(source, root)) {
    // The inspect command that covers the owner is the first word of its kind. BookKeeper is covered by that of Pulsar.
    const command = ownerKind === 'bookkeeper' ? 'pulsar' : ownerKind.split('-')[0]
    if (kind !== undefined && kind !== command) continue
    const message = `${root} is part of ${type} at ${path}, which was not checked`
    report.notChecked(path, message, shell`Pass --root ${path}.`)
  }
}

export type Listed<Name extends string, Entry> = Inspection & Readonly<Record<Name, readonly Entry[]>>

/** Builds the --json result, with the entries under the command-specific key `name`. */
export function withList<Name extends string, Entry>(
  name: Name,
  { entries, history, findings, ...head }: InspectionResult<Entry>,
): Listed<Name, Entry> {
  const list = { [name]: entries } as Record<Name, readonly Entry[]>
  return { ...head, ...list, ...(history === undefined ? {} : { history }), findings }
}
