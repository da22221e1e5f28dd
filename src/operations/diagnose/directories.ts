/* Runs the doctor on each data directory, using the release, role and directories found in its member's log. */

import { isAbsolute, resolve } from 'node:path'
import { nearestRelease } from '../../config/release.ts'
import { configuredPaths, relocate } from '../../datadir/resolve/configs.ts'
import { type Layout, resolveLayout } from '../../datadir/resolve/layout.ts'
import { resolveMyid } from '../../datadir/resolve/server.ts'
import { canonical, hasData, isSamePath, storeAt } from '../../datadir/resolve/stores.ts'
import type { Member } from '../../serverlog/members.ts'
import { isKind, unlessError } from '../../support/errors.ts'
import { statOf } from '../../support/file-status.ts'
import type { TaskContext } from '../../support/progress.ts'
import { type DoctorResult, diagnose, isHealthyResult } from '../data/doctor/doctor.ts'
import { doctorCommand } from '../data/doctor/remedy.ts'
import { type Inputs, incomplete } from './inputs.ts'
import type { DiagnosedDirectory, DiagnosisFinding } from './result.ts'

export interface ExaminedDirectory extends DiagnosedDirectory {
  readonly member: Member | undefined
  readonly result: DoctorResult
  /** Whether the doctor exits with 0. */
  readonly isHealthy: boolean
  /** The directory with the transaction logs. */
  readonly logs: string
  /** The command that gives the doctor's full report. */
  readonly command: string
}

export interface ExaminedDirectories {
  readonly examined: readonly ExaminedDirectory[]
  /** The reasons why other directories were not examined. */
  readonly findings: readonly DiagnosisFinding[]
}

interface Candidate {
  readonly directory: string
  readonly config?: string | undefined
  readonly foundIn: DiagnosedDirectory['foundIn']
  readonly member?: Member
}

export interface DirectoryOptions extends TaskContext {
  readonly members: readonly Member[]
  /** The members whose logs end with a fault in their data. */
  readonly suspects: readonly Member[]
}

export async function examineDirectories(
  inputs: Inputs,
  { members, suspects, ...context }: DirectoryOptions,
): Promise<ExaminedDirectories> {
  const examined: ExaminedDirectory[] = []
  const findings: DiagnosisFinding[] = []
  const coveredPaths = new Set<string>()
  const candidates = candidatesOf(inputs, suspects)
  const stores = inputs.dataDirectories
  const isExamined = ({ directory, member }: Candidate): boolean =>
    coveredPaths.has(canonical(directory)) ||
    (member !== undefined && examined.some((other) => other.member === member))
  const argumentContents = { members, stores, dataDirCount: stores.filter((store) => !isLogsOnly(store)).length }

  for (const candidate of candidates) {
    if (isExamined(candidate)) continue
    const { directory } = candidate
    try {
      const location = locate(candidate, argumentContents)
      if (location === undefined || coveredPaths.has(canonical(location.layout.dataDir.value))) continue
      const { dataDir, dataLogDir } = location.layout
      for (const path of [directory, dataDir.value, dataLogDir.value]) coveredPaths.add(canonical(path))
      examined.push(await runDoctor(candidate, location, context))
    } catch (error) {
      if (!isKind(error, 'input')) throw error
      findings.push(
        incomplete('warning', `the data directory was not examined: ${error.message}`, directory, error.hint),
      )
    }
  }
  return { examined, findings }
}

function candidatesOf({ dataDirectories, configs }: Inputs, suspects: readonly Member[]): readonly Candidate[] {
  // Each dataDir comes first, because its examination also covers its log directory.
  const fromArguments = dataDirectories
    .toSorted((a, b) => Number(isLogsOnly(a)) - Number(isLogsOnly(b)))
    .map((directory): Candidate => ({ directory, config: configOf(directory, configs), foundIn: 'arguments' }))
  return [...fromArguments, ...configs.flatMap(candidatesFromConfig), ...suspects.flatMap(namedInLog)]
}

/** What the arguments of the diagnosis contain. */
interface ArgumentContents {
  readonly members: readonly Member[]
  /** The directories that were passed. Each is a dataDir or has only transaction logs. */
  readonly stores: readonly string[]
  readonly dataDirCount: number
}

interface DirectoryLocation {
  readonly myid: number | null
  readonly member: Member | undefined
  readonly logDir: string | undefined
  readonly layout: Layout
}

/** Finds the member and the log directory. Undefined if a path from a log belongs to another member on this machine. */
function locate(
  { directory, config, member: loggedMember }: Candidate,
  { members, stores, dataDirCount }: ArgumentContents,
): DirectoryLocation | undefined {
  const defaultLayout = resolveLayout({ directory, config })
  const myid = resolveMyid(defaultLayout).value
  const acceptsAnyId = loggedMember === undefined || (loggedMember.id === null && loggedMember.role === 'standalone')
  if (!acceptsAnyId && myid !== loggedMember.id) return undefined

  const member = loggedMember ?? memberOf(defaultLayout, myid, members, dataDirCount <= 1)
  // A log directory among the arguments can be assigned only if there is a single dataDir.
  const logDir = logDirOf(defaultLayout, member, dataDirCount === 1 ? stores.filter(isLogsOnly) : [])
  const layout = logDir === undefined ? defaultLayout : resolveLayout({ directory, config, logDir })
  return { myid, member, logDir, layout }
}

async function runDoctor(
  { directory, config, foundIn }: Candidate,
  { myid, member, logDir, layout }: DirectoryLocation,
  context: TaskContext,
): Promise<ExaminedDirectory> {
  const server = nearestRelease(member?.version ?? '')?.name
  const doctorOptions = { dir: directory, config, logDir, server, role: member?.role, jvmFlags: [] }
  const result = await diagnose({ ...context, ...doctorOptions, peers: [] })
  const { outcome, server: release } = result.prediction
  return {
    directory,
    server: member?.id ?? (myid !== null && myid >= 0 ? myid : null),
    foundIn,
    release,
    outcome,
    member,
    result,
    isHealthy: isHealthyResult(result),
    logs: layout.logs,
    command: doctorCommand(doctorOptions),
  }
}

function isLogsOnly(directory: string): boolean {
  const { snapshots, hasEpochs, hasMyid } = storeAt(directory)
  return snapshots.length === 0 && !hasEpochs && !hasMyid
}

function dataDirOf(config: string): string | undefined {
  // Lint reports what is wrong with the file.
  return unlessError('input', () => configuredPaths(config).dataDir)
}

function configOf(directory: string, configs: readonly string[]): string | undefined {
  return configs.find((config) => {
    const dataDir = dataDirOf(config)
    return dataDir !== undefined && isSamePath(dataDir, directory)
  })
}

function candidatesFromConfig(config: string): readonly Candidate[] {
  const directory = dataDirOf(config)
  return directory !== undefined && hasData(storeAt(directory)) ? [{ directory, config, foundIn: 'arguments' }] : []
}

/** The dataDir that a member's log names, directly or through its zoo.cfg, if it exists on this machine. */
function namedInLog(member: Member): readonly Candidate[] {
  const { config, dataDir } = member
  const hasLocalConfig = config !== undefined && isAbsolute(config) && statOf(config)?.isFile()
  const configuredDataDir = hasLocalConfig ? dataDirOf(config) : undefined
  const directory = dataDir ?? configuredDataDir
  if (directory === undefined || !isAbsolute(directory) || !storeAt(directory).isVersioned) return []
  const isConfigured = configuredDataDir !== undefined && isSamePath(configuredDataDir, directory)
  return [{ directory, config: isConfigured ? config : undefined, foundIn: 'log', member }]
}

/** Matches a directory to a log by its id, by its path, or because there is only one of each. */
function memberOf(
  { dataDir }: Layout,
  id: number | null,
  members: readonly Member[],
  isOnlyDataDir: boolean,
): Member | undefined {
  const byId = members.find((member) => id !== null && member.id === id)
  if (byId !== undefined) return byId

  // Two known ids that differ rule a member out. A copy may keep its path as a suffix, as in /tmp/zk1/var/lib/zookeeper.
  const compatibleMembers = members.filter((member) => id === null || member.id === null)
  const byPath = compatibleMembers.filter(
    (member) => member.dataDir !== undefined && resolve(dataDir.value).endsWith(member.dataDir),
  )
  if (byPath.length === 1) return byPath[0]
  return isOnlyDataDir && members.length === 1 ? compatibleMembers[0] : undefined
}

/** The dataLogDir from the log, relocated like the dataDir, or else the only transaction log directory passed. */
function logDirOf(
  { dataDir, dataLogDir, config }: Layout,
  member: Member | undefined,
  passedLogDirs: readonly string[],
): string | undefined {
  if (config.status === 'given' || dataDir.status === 'unknown') return undefined
  if (member?.dataDir !== undefined && member.dataLogDir !== undefined) {
    const relocatedLogDir = relocate(member.dataLogDir, member.dataDir, dataDir.value)
    // A copy of the dataDir must not be combined with the server's original logs, which may have changed since.
    const isOriginal = isSamePath(relocatedLogDir, member.dataLogDir) && !isSamePath(dataDir.value, member.dataDir)
    if (storeAt(relocatedLogDir).logs.length > 0 && !isOriginal) return relocatedLogDir
  }
  return dataLogDir.status === 'unknown' && passedLogDirs.length === 1 ? passedLogDirs[0] : undefined
}
