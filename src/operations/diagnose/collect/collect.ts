/*
 * diagnose --collect: reads all members in parallel and writes a bundle into a temporary directory.
 *
 * Each member is contacted twice, first to locate its logs, then to read them. Nothing is written on the members, and
 * passwords are removed before anything is written here.
 */

import { accessSync, constants, lstatSync, readdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { TargetServer } from '../../../config/inventory/target.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { composeRemedy } from '../../../hosts/compose-remedy.ts'
import { putOwnFile } from '../../../io/replace-file.ts'
import { temporaryDirectory } from '../../../io/temporary-directory.ts'
import type { Limits } from '../../../net/remote/capture.ts'
import { NEEDS_HOSTS } from '../../../support/advice.ts'
import { earliestMs } from '../../../support/ambiguity.ts'
import { DAY_MS } from '../../../support/duration.ts'
import { fileError, ZkopsError } from '../../../support/errors.ts'
import { registerTemporaryName } from '../../../support/extracted-archives.ts'
import type { Finding } from '../../../support/finding.ts'
import type { TaskContext } from '../../../support/progress.ts'
import type { ParsedTime } from '../../../support/time.ts'
import { ensureWatchdog } from '../../../support/watchdog.ts'
import { BUNDLE_MANIFEST } from '../inputs/inputs.ts'
import { checkLive, type LiveCheck, type LiveTarget } from '../live/live.ts'
import { noClientsAdvice } from '../live/no-clients.ts'
import type { ObservedState } from '../live/present.ts'
import { BUNDLE_VERSION, type Manifest } from './bundle.ts'
import { clockOffsets } from './clocks.ts'
import type { FileCheck } from './file-checks.ts'
import { ON_ANOTHER_HOST } from './findings.ts'
import { lastZxids } from './last-zxids.ts'
import {
  canCollect,
  collectMember,
  rejectDuplicateServer,
  type SurveyedMember,
  secretsOf,
  surveyMember,
} from './member.ts'
import { readReasonOf } from './read-reason.ts'
import type { CollectedMember } from './result.ts'
import { bundleWriter } from './writer.ts'

export interface CollectOptions extends TaskContext {
  readonly live: LiveTarget
  /** Looks for the members that an inventory lacks. That costs a script on a host, so it waits for a sign of one. */
  readonly withAddedMembers?: () => Promise<LiveTarget>
  /** Defaults to the last 24 hours. */
  readonly since?: ParsedTime | undefined
  /** The archive to write. */
  readonly save: string | undefined
}

export interface CollectedBundle {
  /** Exists until the process exits. */
  readonly directory: string
  readonly target: Target
  /** What to check if the diagnosis finds no fault. */
  readonly furtherCheck: string | undefined
}

const SURVEY_TIMEOUT_MS = 30_000
const LOGS_TIMEOUT_MS = 120_000
const MAX_LOG_BYTES = 16 << 20

/** Throws `usage`, `refused.target-exists`. */
export async function collectBundle(options: CollectOptions): Promise<CollectedBundle> {
  const { live, save, signal, progress } = options
  const startedMs = Date.now()
  // The longer period has the records of both readings of a time without a zone.
  const since = Math.max(0, options.since === undefined ? startedMs - DAY_MS : earliestMs(options.since))
  if (since > startedMs) {
    throw new ZkopsError('usage', `invalid --since: ${new Date(since).toISOString()} is in the future`)
  }
  if (save !== undefined) checkArchivePath(save)
  const { target } = live
  const ensemble = requireCollectableEnsemble(target)

  ensureWatchdog()
  progress.start(`collecting from the members of ${ensemble}`, target.servers.length, 'items')

  const surveyLimits = { timeoutMs: target.given.timeoutMs ?? SURVEY_TIMEOUT_MS, signal }
  // Run the health check before reading the logs, so that the logs cover the time of the check.
  const [health, ...surveys] = await Promise.all([
    checkLive(live, { usesExec: true }, signal),
    ...target.servers.map((server) => surveyIfReached(server, target, surveyLimits)),
  ])
  const completed = mayLackMembers(health, target) ? await options.withAddedMembers?.() : undefined
  if (completed !== undefined && completed.target.servers.length > target.servers.length) {
    progress.finish()
    return collectBundle({ ...options, live: completed })
  }

  const { directory } = await temporaryDirectory('zkops-bundle-')
  registerTemporaryName(directory, save ?? ensemble)
  const surveyedMembers = surveys.map((member) => rejectDuplicateServer(member, surveys))
  const offsets = clockOffsets(surveyedMembers.map(({ survey }) => survey?.clock))

  const timeoutMs = target.given.timeoutMs ?? LOGS_TIMEOUT_MS
  const writer = bundleWriter(directory, surveys.flatMap(secretsOf))
  const request = { writer, sinceMs: since, logBytes: MAX_LOG_BYTES, timeoutMs, signal }
  const period = { sinceMs: since, nowMs: startedMs, isOnlyServer: target.servers.length === 1 }
  let doneCount = 0
  const members = await Promise.all(
    surveyedMembers.map(async (surveyedMember, i) => {
      const { loggedSign, ...collected } = await collectMember(surveyedMember, request)
      progress.update(++doneCount)
      const { server, survey } = surveyedMember
      const checkResult = findInHealthCheck(server, health)
      const liveness = livenessOf(collected.process, checkResult)
      const remedy = liveness.platform && !liveness.answered ? await composeRemedy(server, survey, signal) : undefined
      const member = { ...collected, ...liveness, clockOffsetMs: offsets[i] ?? null, composeRemedy: remedy }
      if (surveyedMember.problem !== undefined) return member
      const hasDeadThread = checkResult?.hasDeadThread ?? false
      const hasDamagedLogs = health.findings.some((finding) => isAboutDamagedLogs(finding, member.id))
      const readReason = readReasonOf(member, { ...period, loggedSign, hasDeadThread })
      return { ...member, readReason: readReason ?? (hasDamagedLogs ? ('damage' as const) : undefined) }
    }),
  )

  const observedStates = surveyedMembers.map(({ server }) => observedState(server, health))
  const surveyedIds = surveyedMembers.flatMap(({ server, problem }) => (problem === undefined ? [server.id] : []))
  const zxids = await lastZxids({ live, observed: observedStates, ids: surveyedIds, timeoutMs, signal, progress })
  const fileChecks = await checkFiles(members, { live, signal, progress })
  const manifest: Manifest = {
    zkopsBundle: BUNDLE_VERSION,
    ensemble,
    collectedAt: new Date(startedMs).toISOString(),
    since: new Date(since).toISOString(),
    zookeeper: target.zookeeper,
    selector: target.selector,
    members: members.map((member) => ({
      ...member,
      lastZxid: zxids.get(member.id),
      ...fileChecks.get(member.id),
    })),
    health: {
      status: health.status,
      // The check of the files has the same fault, with its repair.
      findings: health.findings.filter(
        (finding) =>
          ![...fileChecks].some(([id, { fileFaults }]) => fileFaults?.length && isAboutDamagedLogs(finding, id)),
      ),
      hasQuorum: health.hasQuorum,
      members: observedStates,
    },
  }

  writer.manifest(manifest)
  if (save !== undefined) await saveBundle(directory, save)
  progress.finish()
  return { directory, target, furtherCheck: noClientsAdvice(health, target) }
}

function mayLackMembers({ members, hasQuorum, status }: LiveCheck, { servers }: Target): boolean {
  const areAllListed = members.every((member) => servers.some(({ id }) => id === member.id))
  return !hasQuorum || status === 'unknown' || !areAllListed
}

async function checkFiles(
  members: readonly CollectedMember[],
  { live, ...task }: TaskContext & Pick<CollectOptions, 'live'>,
): Promise<ReadonlyMap<number, FileCheck>> {
  const dueMembers = members.filter(({ readReason }) => readReason !== undefined)
  if (dueMembers.length === 0) return new Map()
  const { fileChecks } = await import('./file-checks.ts')
  return fileChecks(live, dueMembers, task)
}

/** Surveys a member. If the target is a single host, peers without access are marked as being on another host. */
async function surveyIfReached(server: TargetServer, target: Target, limits: Limits): Promise<SurveyedMember> {
  if (target.source.kind === 'host' && !canCollect(server)) {
    return { server, survey: undefined, problem: ON_ANOTHER_HOST, hasAccess: false }
  }
  return surveyMember(server, limits)
}

/**
 * Combines the survey with the health check. A stopped container cannot be surveyed, so its process counts as absent if
 * both the check and the platform report it as down.
 */
function livenessOf(
  surveyedProcess: CollectedMember['process'],
  checkResult: LiveCheck['members'][number] | undefined,
): Pick<CollectedMember, 'process' | 'platform' | 'answered'> {
  const { state = 'unknown', platform } = checkResult ?? {}
  const process = state === 'down' && platform?.state === 'down' ? 'absent' : surveyedProcess
  return { process, platform, answered: state !== 'down' && state !== 'unknown' }
}

/** Returns the ensemble's name. Throws `usage` if it has none, or if no member can be collected from. */
function requireCollectableEnsemble({ ensemble, servers }: Target): string {
  if (ensemble !== null && servers.some(canCollect)) return ensemble
  throw new ZkopsError('usage', "--collect requires access to the members' hosts", { hint: NEEDS_HOSTS })
}

function findInHealthCheck(server: TargetServer, { members }: LiveCheck): LiveCheck['members'][number] | undefined {
  const atAddress = members.find(
    ({ host, clientPort }) => host === server.clientHost && clientPort === server.ports.client,
  )
  return atAddress ?? members.find(({ id }) => id === server.id)
}

function observedState(server: TargetServer, health: LiveCheck): ObservedState {
  const {
    state = 'unknown',
    isClientPortClosed = false,
    failure,
    outsider,
    emptyTree,
  } = findInHealthCheck(server, health) ?? {}
  return { id: server.id, host: server.host, state, isClientPortClosed, failure, outsider, emptyTree }
}

/** Throws unless `file` is a new .tar.gz or .tgz file in a writable directory. */
function checkArchivePath(file: string): void {
  if (!/\.(?:tar\.gz|tgz)$/i.test(file)) {
    throw new ZkopsError('usage', `invalid --save "${file}": expected a file name that ends in .tar.gz or .tgz`)
  }
  try {
    accessSync(`${dirname(file)}/`, constants.W_OK)
    if (lstatSync(file, { throwIfNoEntry: false }) === undefined) return
  } catch (error) {
    throw fileError(error, dirname(file))
  }
  throw new ZkopsError('refused.target-exists', `${file} already exists`, { file, hint: 'Specify a different file.' })
}

async function saveBundle(directory: string, file: string): Promise<void> {
  const { create } = await import('tar')
  const entries = [BUNDLE_MANIFEST, ...readdirSync(directory).filter((name) => name !== BUNDLE_MANIFEST)]
  const bytes = await buffer(create({ cwd: directory, gzip: true, portable: true, strict: true }, entries))
  // The file may have appeared during the collection.
  checkArchivePath(file)
  await putOwnFile(file, bytes, 0o600)
}

const isAboutDamagedLogs = ({ member, evidence }: Finding, id: number): boolean =>
  member === String(id) && evidence?.damagedLogs === true
