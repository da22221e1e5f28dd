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
): Promise<{ examined: readonly ExaminedDirectory[]; findings: readonly DiagnosisFinding[] }> {
  const examined: ExaminedDirectory[] = []
  const findings: DiagnosisFinding[] = []
  const covered = new Set<string>()
  // Examine each dataDir first, because that also covers its log directory.
  const stores = [...inputs.dataDirectories].sort((a, b) => Number(isLogsOnly(a)) - Number(isLogsOnly(b)))
  const candidates: Candidate[] = [
    ...stores.map(
      (directory): Candidate => ({ directory, config: configOf(directory, inputs.configs), foundIn: 'arguments' }),
    ),
    ...inputs.configs.flatMap(candidatesFromConfig),
    ...suspects.flatMap(namedInLog),
  ]
  const dataDirs = stores.filter((store) => !isLogsOnly(store)).length
  for (const { directory, config, foundIn, member: named } of candidates) {
    if (covered.has(canonical(directory)) || (named !== undefined && examined.some(({ member }) => member === named))) {
      continue
    }
    try {
      const found = resolveLayout({ directory, config })
      const id = resolveMyid(found).value
      // The same path on this machine may belong to another member.
      if (named !== undefined && id !== named.id && !(named.id === null && named.role === 'standalone')) continue
      const member = named ?? memberOf(found, id, members, dataDirs <= 1)
      const logDir = logDirOf(found, member, dataDirs === 1 ? stores.filter(isLogsOnly) : [])
      const layout = logDir === undefined ? found : resolveLayout({ directory, config, logDir })
      if (covered.has(canonical(layout.dataDir.value))) continue
      for (const path of [directory, layout.dataDir.value, layout.dataLogDir.value]) covered.add(canonical(path))
      const server = nearestRelease(member?.version ?? '')?.name
      const role = member?.role
      const given = { dir: directory, config, logDir, server, role, jvmFlags: [] }
      const result = await diagnose({ ...context, ...given, peers: [] })
      const { outcome, server: release } = result.prediction
      examined.push({
        directory,
        server: member?.id ?? (id !== null && id >= 0 ? id : null),
        foundIn,
        release,
        outcome,
        member,
        result,
        isHealthy: isHealthyResult(result),
        logs: layout.logs,
        command: doctorCommand(given),
      })
    } catch (error) {
      if (!isKind(error, 'input')) throw error
      findings.push(
        incomplete('warning', `the data directory was not examined: ${error.message}`, directory, error.hint),
      )
    }
  }
  return { examined, findings }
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
  return configs.find((config) => isSamePath(dataDirOf(config) ?? config, directory))
}

function candidatesFromConfig(config: string): readonly Candidate[] {
  const directory = dataDirOf(config)
  return directory !== undefined && hasData(storeAt(directory)) ? [{ directory, config, foundIn: 'arguments' }] : []
}

function namedInLog(member: Member): readonly Candidate[] {
  const { config, dataDir } = member
  const local = config !== undefined && isAbsolute(config) && statOf(config)?.isFile() ? dataDirOf(config) : undefined
  const directory = dataDir ?? local
  if (directory === undefined || !isAbsolute(directory) || !storeAt(directory).isVersioned) return []
  const isConfigured = local !== undefined && isSamePath(local, directory)
  return [{ directory, config: isConfigured ? config : undefined, foundIn: 'log', member }]
}

function memberOf(
  { dataDir }: Layout,
  id: number | null,
  members: readonly Member[],
  isOnly: boolean,
): Member | undefined {
  const byId = members.find((member) => id !== null && member.id === id)
  const possible = members.filter((member) => id === null || member.id === null)
  const byPath = possible.filter(
    (member) => member.dataDir !== undefined && resolve(dataDir.value).endsWith(member.dataDir),
  )
  return byId ?? (byPath.length === 1 ? byPath[0] : isOnly && members.length === 1 ? possible[0] : undefined)
}

/** The dataLogDir from the log, relocated like the dataDir, or else the only transaction log directory passed. */
function logDirOf(
  { dataDir, dataLogDir, config }: Layout,
  member: Member | undefined,
  passed: readonly string[],
): string | undefined {
  if (config.status === 'given' || dataDir.status === 'unknown') return undefined
  if (member?.dataDir !== undefined && member.dataLogDir !== undefined) {
    const moved = relocate(member.dataLogDir, member.dataDir, dataDir.value)
    const isOriginal = isSamePath(moved, member.dataLogDir) && !isSamePath(dataDir.value, member.dataDir)
    if (storeAt(moved).logs.length > 0 && !isOriginal) return moved
  }
  return dataLogDir.status === 'unknown' && passed.length === 1 ? passed[0] : undefined
}
