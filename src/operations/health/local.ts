/*
 * Collects the data that the health rules need from each member's host: disks, snapshots, swap, open files, the clock
 * and the configuration. Hosts are surveyed in parallel, so hung hosts delay the check only once.
 */

import { compareRunning } from '../../config/compare-running.ts'
import { loadMember } from '../../config/files/load.ts'
import type { TargetServer } from '../../config/inventory/target.ts'
import type { Member } from '../../config/member.ts'
import { nearestRelease } from '../../config/release.ts'
import { zxidFromName } from '../../datadir/names.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { isThisMachine } from '../../ensemble/member-host.ts'
import { memberKey, memberName } from '../../ensemble/overview.ts'
import { directoriesOf, type HostFailure, surveyMember } from '../../ensemble/survey/member.ts'
import type { Directory, RemoteFile, Survey } from '../../ensemble/survey/model.ts'
import { withoutVersion } from '../../ensemble/survey/survey.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import { sha256 } from '../../support/sha256.ts'
import { autopurgeOf } from './autopurge.ts'

export interface Disk {
  readonly directory: string
  readonly usedPercent: number
  readonly freeBytes: number
  readonly mountRoot?: string | undefined
}

/** The zoo.cfg that the inventory names, or else the one that the server was started with. */
export interface ConfigFacts {
  readonly file: string
  readonly changedAtMs: number
  /** A hash of the settings, regardless of their order and of comments. */
  readonly settings?: string
  /** Whether zoo.cfg names a dynamic file. A reconfiguration rewrites both files. */
  readonly dynamic: boolean
  /** The time of a pending (uncommitted) membership proposal, or null. */
  readonly proposedAtMs: number | null
  /** Null if autopurge is off. */
  readonly purge: { readonly hours: number; readonly keep: number } | null
  /** The settings whose running value differs from the file. */
  readonly differences: readonly { readonly key: string; readonly runs: string | null; readonly says: string | null }[]
}

export interface LocalFacts {
  readonly disks: readonly Disk[]
  /** Null if the process was not found. */
  readonly pid: number | null
  readonly startedAtMs: number | null
  readonly swappedBytes: number | null
  readonly config: ConfigFacts | null
  /** When the snapshots were written, newest first. */
  readonly snapshotsAtMs: readonly number[]
}

/** The maps are keyed by `memberKey`. */
export interface HostDetails {
  readonly surveys: ReadonlyMap<string, Survey>
  readonly facts: ReadonlyMap<string, LocalFacts>
  /** Metrics for members that do not report them. */
  readonly metrics: ReadonlyMap<string, ReadonlyMap<string, number>>
  /** The configurations of members on this machine. */
  readonly configs: readonly Member[]
  /** The failure for each host that could not be surveyed. */
  readonly unseen: ReadonlyMap<string, HostFailure>
}

export interface LocalOptions {
  /** Members on this machine are surveyed too. */
  readonly includeLocal: boolean
  readonly signal: AbortSignal
}

const DYNAMIC_FILE_SETTING = /^\s*dynamicConfigFile\s*[=:]/

export async function surveyHosts(
  members: readonly ObservedMember[],
  target: Target,
  { includeLocal, signal }: LocalOptions,
): Promise<HostDetails> {
  const results = await Promise.all(
    members.map(async (member) => {
      const key = memberKey(member)
      const server = target.servers.find(({ id }) => String(id) === key)
      const hasExec = server?.exec != null
      const isLocal = includeLocal && !hasExec && (await isThisMachine(member.address.host))
      if (!isLocal && !hasExec) return []
      // The host of a silent member is probably down, and its alert must not be delayed.
      const timeoutMs = member.answer === null ? target.timeoutMs : execTimeoutMs(target.timeoutMs)
      const survey = await surveyMember(member, server, timeoutMs, signal)
      if ('why' in survey) return [{ kind: 'failed' as const, key, failure: survey }]
      return [{ kind: 'surveyed' as const, key, survey, ...factsOf(member, server, survey), isLocal }]
    }),
  )

  const surveyedHosts = results.flat().filter((result) => result.kind === 'surveyed')
  const failedHosts = results.flat().filter((result) => result.kind === 'failed')
  return {
    surveys: new Map(surveyedHosts.map(({ key, survey }) => [key, survey])),
    facts: new Map(surveyedHosts.map(({ key, facts }) => [key, facts])),
    metrics: new Map(surveyedHosts.map(({ key, metrics }) => [key, metrics])),
    configs: surveyedHosts.flatMap(({ isLocal, facts }) =>
      isLocal && facts.config !== null ? configAt(facts.config.file) : [],
    ),
    unseen: new Map(failedHosts.map(({ key, failure }) => [key, failure])),
  }
}

function factsOf(
  member: ObservedMember,
  server: TargetServer | undefined,
  survey: Survey,
): { facts: LocalFacts; metrics: ReadonlyMap<string, number> } {
  const { configSource, process, clock } = survey
  // A zoo.cfg that neither the inventory nor the server's process names may belong to another server on the host.
  const isOwnConfig = configSource === 'inventory' || process !== undefined
  const configuredPaths = isOwnConfig ? [survey.dataDir?.path, survey.dataLogDir?.path] : []
  // Both lists have the dataDir first and the dataLogDir second.
  const paths = directoriesOf(member, server).map((path, i) => path ?? configuredPaths[i] ?? null)
  // The survey lists directories without their version-2 suffix. Findings use the name that the member is known by.
  const directories = [...new Set(paths)].flatMap((name) => {
    const directory = survey.directories.find(({ path }) => path === withoutVersion(name))
    return directory === undefined ? [] : [{ ...directory, path: name! }]
  })

  const facts: LocalFacts = {
    disks: directories.flatMap(diskOf),
    pid: process?.pid ?? null,
    startedAtMs: process?.startedAtMs ?? null,
    swappedBytes: process?.swappedBytes ?? null,
    config: isOwnConfig ? configFacts(survey, member) : null,
    snapshotsAtMs: directories
      .flatMap(({ dataFiles = [] }) => dataFiles)
      .flatMap(({ name, modifiedMs }) => (zxidFromName(name, 'snapshot') === undefined ? [] : [modifiedMs]))
      .sort((a, b) => b - a),
  }

  const metrics = Object.entries({
    open_file_descriptor_count: process?.openFiles,
    max_file_descriptor_count: process?.maxOpenFiles,
    // The bounds of the offset of the host's clock.
    clock_low: clock?.minMs,
    clock_high: clock?.maxMs,
  })
  return { facts, metrics: new Map(metrics.flatMap(([name, value]) => (value === undefined ? [] : [[name, value]]))) }
}

/** As in df, the space that is reserved for root is left out of the percentage. */
function diskOf({ path, disk, mountRoot }: Directory): readonly Disk[] {
  if (disk === undefined || disk.usedBytes + disk.freeBytes === 0) return []
  const { usedBytes, freeBytes } = disk
  return [{ directory: path, usedPercent: (usedBytes * 100) / (usedBytes + freeBytes), freeBytes, mountRoot }]
}

function configAt(file: string): readonly Member[] {
  const { member, problem } = loadMember(file)
  return problem === null && member.properties.error === null ? [member] : []
}

function configFacts({ files, process }: Survey, observed: ObservedMember): ConfigFacts | null {
  if (files.config?.status !== 'read' || files.config.modifiedMs === undefined) return null
  const { address, answer } = observed
  const linesOf = (file: RemoteFile | undefined): readonly string[] => file?.content.split('\n') ?? []
  // The dynamic file is on the member, so its content replaces the reference to it.
  const lines = [...linesOf(files.config).filter((line) => !DYNAMIC_FILE_SETTING.test(line)), ...linesOf(files.dynamic)]
  const { member } = loadMember(files.config.path, Buffer.from(lines.join('\n'), 'latin1'))
  const config: Member = { ...member, myid: { state: 'missing' } }

  const release = nearestRelease(answer?.version ?? '')
  const runningServer = {
    name: memberName(observed),
    id: address.id ?? answer?.id ?? null,
    settings: answer?.settings ?? new Map<string, string>(),
    membership: null,
    cwd: process?.cwd,
  }
  const differences = release === undefined ? [] : compareRunning(config, runningServer, release)
  return {
    file: files.config.path,
    changedAtMs: files.config.modifiedMs,
    settings: settingsHash(member),
    dynamic: linesOf(files.config).some((line) => DYNAMIC_FILE_SETTING.test(line)),
    proposedAtMs: files.next?.modifiedMs ?? null,
    purge: autopurgeOf(config),
    differences: differences.map(({ key, a: inFile, b: inProcess }) => ({
      key,
      runs: inProcess.value,
      says: inFile.value,
    })),
  }
}

function settingsHash({ properties }: Member): string {
  const lastValues = new Map(properties.entries.map(({ key, value }) => [key, value]))
  return sha256(JSON.stringify([...lastValues].sort()))
}
