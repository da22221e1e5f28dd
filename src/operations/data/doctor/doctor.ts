/*
 * data doctor: predicts from the files what a given release does with a data directory at its next start. It
 * reports what the start silently drops, the faults and their remedies, and changes nothing.
 *
 * 1. The configuration is parsed as the server parses it.
 * 2. The start is simulated (predict.ts): directories, snapshot, replay, epoch files, dead sessions.
 * 3. Permissions and free space are judged for the server's user (access.ts).
 * 4. The losses, the peers that have the lost transactions, the findings and the remedies are derived.
 * 5. On request, the ports are compared with the sockets of the server's host (host-ports.ts).
 */

import { assumeRelease } from '../../../config/newer-release.ts'
import { localServerOf } from '../../../datadir/local-server.ts'
import { blankUnknown, isBlank } from '../../../datadir/resolve/blank.ts'
import type { Fact, Unknown } from '../../../datadir/resolve/fact.ts'
import { unknownFinding } from '../../../datadir/resolve/findings.ts'
import type { Layout } from '../../../datadir/resolve/layout.ts'
import { resolveServer, type ServerFacts } from '../../../datadir/resolve/server.ts'
import { heapFindings, heapRefusal, treeSizeOf } from '../../../datadir/startup/heap.ts'
import { type Loss, lossesOf } from '../../../datadir/startup/loss.ts'
import { missingLogs } from '../../../datadir/startup/no-logs.ts'
import { predictStart, type Start } from '../../../datadir/startup/predict.ts'
import type { ServerPathOptions, ServerPaths } from '../../../datadir/startup/server-paths.ts'
import type { LoaderSettings } from '../../../datadir/startup/settings.ts'
import { serverLayout } from '../../../input/directories.ts'
import { attemptUnless, ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Int } from '../../../support/json-types.ts'
import type { TaskContext } from '../../../support/progress.ts'
import { quoted } from '../../../support/shell-words.ts'
import { type Access, type AccessOptions, examineAccess } from './access.ts'
import { configRefusal } from './config-refusal.ts'
import { suspiciousEpochFindings } from './epochs.ts'
import { isHarmless } from './harmless.ts'
import { historyFindings } from './history.ts'
import { findingsOf } from './judge-findings.ts'
import { laterFaults } from './later-faults.ts'
import { myidFindings } from './own-id.ts'
import { peerLogDirectories, withPeers } from './peers.ts'
import { PORT_IN_USE, type PortCheck, uncheckedPorts } from './ports.ts'
import { type ChainLink, chainOf, type Prediction, predictionOf } from './prediction.ts'
import { prerequisitesOf } from './prerequisites.ts'
import { withPrivileges } from './privileges.ts'
import type { RemedyContext } from './proposals.ts'
import { proposalsFor } from './remedies.ts'
import type { Proposal, Remedy } from './remedy.ts'
import type { RunningServer } from './running.ts'
import { type Alternative, type Trial, tryStarts } from './trials.ts'
import { qualify } from './uncertainty.ts'
import { hasQuarantinedLogs, unfinishedRepairs } from './unfinished.ts'

export interface DoctorOptions extends ServerPathOptions, AccessOptions, TaskContext {
  /** A release or release line. If undefined, every release that could have written the files is considered. */
  readonly server: string | undefined
  /** Also compare the tree with the older snapshots and logs. */
  readonly checkHistory?: boolean | undefined
  /** Also check that the path belongs to a server, and whether the ports of that server are free. */
  readonly checkHost?: boolean | undefined
  readonly peers: readonly string[]
  /** The server that runs on a member's files. One on this machine is found without it. */
  readonly running?: RunningServer | undefined
}

export interface DoctorFacts extends ServerFacts {
  /**
   * @description The uid for which permissions were checked.
   * @optional
   */
  readonly user: Fact<Int | null>
}

export interface DoctorResult {
  readonly prediction: Prediction
  /** @description What the first start discards; empty if nothing is lost or the data prevents the start. */
  readonly loss: readonly Loss[]
  readonly findings: readonly Finding[]
  readonly remedies: readonly Remedy[]
  /**
   * @description The remedies for the faults that a start meets after the first remedy that is not a prerequisite, in
   * the order in which to apply them.
   * @optional
   */
  readonly followUps: readonly Remedy[]
  /** @description The files that the server inspects, in startup order. */
  readonly chain: readonly ChainLink[]
  /**
   * @description What is known about the server. The value of an unknown fact is an assumption.
   * @optional
   */
  readonly evidence: DoctorFacts
  /**
   * @description Facts that affect the result but could not be determined. If there are any, the result is based on an
   * assumption.
   * @optional
   */
  readonly unknowns: readonly Unknown[]
  /**
   * @description The prediction for each group of possible releases or roles; empty if they all agree.
   * @optional
   */
  readonly alternatives: readonly Alternative[]
  /**
   * @description The check of the ports, which needs the server's host. Without it, the outcome covers only the files.
   * @optional
   */
  readonly ports: PortCheck
}

/** The diagnosis and its supporting evidence. */
export interface Examination {
  readonly result: DoctorResult
  readonly start: Start
  readonly serverPaths: ServerPaths
  readonly settings: LoaderSettings
  readonly proposals: readonly Proposal[]
  /** The unknown facts on which a repair depends. */
  readonly unknowns: readonly Unknown[]
  /** The start as if the configuration were accepted, and the arguments for its remedies. */
  readonly context: RemedyContext
}

/** The server starts, loses nothing, and has only harmless findings. */
export function isHealthyResult({ prediction, loss, findings, unknowns }: DoctorResult): boolean {
  return prediction.outcome === 'serves' && loss.length === 0 && unknowns.length === 0 && findings.every(isHarmless)
}

/** The first error that a repair has left. The loss of TTL znodes is only an assumption if the JVM flags are unknown. */
export function remainingError({ findings, evidence }: DoctorResult): Finding | undefined {
  const isAssumed = (code: string): boolean => code === 'data.ttl-lost' && evidence.jvmFlags.status === 'unknown'
  return findings.find(({ code, severity }) => severity === 'error' && !isAssumed(code))
}

/** Throws `usage` for an unknown release, `input.missing` for a missing directory or configuration. */
export async function diagnose(request: DoctorOptions): Promise<DoctorResult> {
  const assumedRelease = assumeRelease(request.server)
  // If the layout cannot be resolved, examine reports the error.
  const layout = attemptUnless(ZkopsError, () => withLogDir(request).layout)
  const options = { ...request, layout }
  const running = options.running ?? (await runningLocally(options))
  const examineFiles = () => examine({ ...options, server: assumedRelease.zookeeper })
  if (running === undefined) return completeDiagnosis(await examineFiles(), options, assumedRelease.findings)

  const { withRunningServer, withStopWarning } = await import('./running.ts')
  const examination = await examineFiles().catch((error) => {
    throw withStopWarning(error, running)
  })
  const diagnosis = await completeDiagnosis(examination, { ...options, running }, assumedRelease.findings)
  return withRunningServer(diagnosis, examination, running)
}

/** Adds the faults that follow the first one and, on request, the checks of the host. */
async function completeDiagnosis(
  examination: Examination,
  options: DoctorOptions,
  releaseFindings: readonly Finding[],
): Promise<DoctorResult> {
  const { context, proposals } = examination
  const { unknowns, prediction } = examination.result
  const nextFaults = unknowns.length > 0 ? undefined : await laterFaults(context, proposals, prediction.reason)
  const result = options.checkHost ? await withPorts(examination, options) : examination.result

  const isNew = ({ code, file }: Finding): boolean =>
    !result.findings.some((finding) => finding.code === code && finding.file === file)
  const followUps = (nextFaults?.proposals ?? []).map(withPrivileges(context.serverPaths))
  const blankUnknowns =
    options.checkHost && unknowns.length === 0 && isBlank(options.layout) ? [blankUnknown(options.dir)] : []
  return {
    ...result,
    findings: [
      ...releaseFindings,
      ...blankUnknowns.map((fact) => unknownFinding(fact)),
      ...result.findings,
      ...(nextFaults?.findings ?? []).filter(isNew),
    ],
    followUps: followUps.map((proposal, i) => remedyOf(proposal, result.remedies.length + i)),
    unknowns: [...unknowns, ...blankUnknowns],
  }
}

/** Adds the check of the ports to the result. Repairs are verified without it, because they change only files. */
export async function withPorts(
  examination: Examination,
  options: Pick<DoctorOptions, 'remote' | 'running' | 'signal'>,
): Promise<DoctorResult> {
  const { result, start, settings } = examination
  const { examinePorts } = await import('./host-ports.ts')
  const { ports, findings, preventsStart } = await examinePorts(examination, options)
  const resultWithPorts = { ...result, ports, findings: [...result.findings, ...findings] }
  if (!preventsStart || result.prediction.outcome === 'refuses') return resultWithPorts
  const refusal = { code: PORT_IN_USE, message: 'Address already in use' }
  return { ...resultWithPorts, prediction: predictionOf(withRefusal(start, refusal), settings) }
}

/** The server is queried before its files are read, so that they must contain the zxid that it reports. */
async function runningLocally(options: DoctorOptions): Promise<RunningServer | undefined> {
  const path = options.layout?.dataDir.value ?? options.dir
  const server = localServerOf(path)
  if (server === undefined) return undefined
  const { observeLocalServer } = await import('../../../ensemble/stop/observe.ts')
  return { evidence: await observeLocalServer(server, options.signal), flags: ` ${quoted(path)}` }
}

/**
 * Returns the options with the resolved `layout`, and with both `dir` and `logDir` replaced where they were inferred.
 * Printed commands and the check after a repair then refer to the same directories, even if the repair changes the
 * files from which they were inferred.
 */
export function withLogDir<T extends ServerPathOptions>(options: T): T & { readonly layout: Layout } {
  const layout = options.layout ?? serverLayout({ ...options, directory: options.dir })
  const { dataDir, dataLogDir, config } = layout
  const hasInferredLogDir = layout.logs !== layout.snapshots && dataLogDir.status === 'inferred'
  // An argument that names the zoo.cfg is kept.
  const isDirectoryArgument = options.dir !== config.value
  const dir = dataDir.status === 'inferred' && isDirectoryArgument ? dataDir.value : options.dir
  return { ...options, layout, dir, logDir: hasInferredLogDir ? dataLogDir.value : options.logDir }
}

/**
 * Diagnoses the files up to the first fault, and returns the evidence that a repair needs. `diagnose` adds the later
 * faults, the ports and the state of a running server.
 */
export async function examine(request: DoctorOptions): Promise<Examination> {
  const { peers, findings: peerFindings } = await peerLogDirectories(request.peers)
  const options = { ...withLogDir(request), peers }
  const { signal, progress } = options
  const facts = await resolveServer(options.layout, options)
  // The start is predicted in three stages: from the data alone, with the configuration, and as the server's user.
  const trials = await tryStarts(options, facts)
  const { serverPaths, settings, start: dataOnlyStart, losses: dataOnlyLosses } = trials.chosen
  const judgeOptions = { settings, signal, progress }

  const access = examineAccess(trials.chosen, options)
  const configured = await startWithConfig(trials.chosen, options, judgeOptions)
  const { start, losses } = configured

  const unfinished = await unfinishedRepairs(serverPaths, options)
  const hazards = await findHazards(start, serverPaths, request.peers, judgeOptions)

  const context: RemedyContext = {
    start,
    losses,
    harmfulCodes: hazards.harmfulCodes,
    hasLostLogs: hazards.noLogs.losses.length > 0,
    serverPaths,
    given: options,
    members: request.peers,
    options: judgeOptions,
    uid: access.user.value,
  }
  // The remedies may depend on facts that were only assumed, such as the release. Those facts are `blocking`.
  const qualification = qualify(trials, [...unfinished.proposals, ...(await proposalsFor(context))], options)
  const prerequisites =
    qualification.blocking.length > 0 ? [] : await prerequisitesOf(access, context, qualification.proposals)
  const proposals = [...prerequisites, ...qualification.proposals].map(withPrivileges(serverPaths))

  const userOutcome = await startWithAccess(context, access, configured.refusalByConfig)
  const result = {
    prediction: userOutcome.prediction,
    loss: [...userOutcome.loss, ...hazards.noLogs.losses],
    findings: [
      ...unfinished.findings,
      ...qualification.findings,
      ...access.findings,
      ...findingsOf(start, losses, serverPaths, settings).filter(({ file = '' }) => !access.denied.has(file)),
      ...hazards.noLogs.findings,
      ...heapFindings(configured.treeSize, serverPaths.heapBytes),
      ...(await historyFindings(dataOnlyStart, judgeOptions, options.checkHistory)),
      ...hazards.epochAndIdFindings,
      ...configured.lossFindings,
      ...peerFindings,
    ],
    remedies: proposals.map(remedyOf),
    followUps: [],
    chain: userOutcome.chain,
    evidence: { ...facts, user: access.user },
    unknowns: [...qualification.unknowns, ...access.unknowns],
    alternatives: trials.alternatives,
    ports: uncheckedPorts('only the files were examined').ports,
  }
  const dataOnlyContext = { ...context, start: dataOnlyStart, losses: dataOnlyLosses }
  return { result, start, serverPaths, settings, proposals, unknowns: qualification.blocking, context: dataOnlyContext }
}

/** Applies the configuration and the heap limit to a start that was simulated from the data alone. */
async function startWithConfig(trial: Trial, options: DoctorOptions, judgeOptions: RemedyContext['options']) {
  const { serverPaths, settings } = trial
  const treeSize = treeSizeOf(trial.start.tree)
  const refusalByConfig = await configRefusal(serverPaths, settings.release, options)
  const firstRefusal = refusalByConfig ?? trial.start.refusal ?? heapRefusal(treeSize, serverPaths.heapBytes)
  const start = withRefusal(trial.start, firstRefusal)

  // A server that does not start discards nothing.
  const discarded = start.refusal === null ? trial.losses : []
  const { loss: losses, findings: lossFindings } = await withPeers(discarded, options.peers, judgeOptions)
  return { start, refusalByConfig, treeSize, losses, lossFindings }
}

/** Finds the faults that a server does not notice at startup: suspicious epochs, a wrong myid and missing logs. */
async function findHazards(
  start: Start,
  serverPaths: ServerPaths,
  peers: readonly string[],
  judgeOptions: RemedyContext['options'],
) {
  const epochAndIdFindings = [
    ...(await suspiciousEpochFindings(start, serverPaths, peers, judgeOptions)),
    ...(await myidFindings(serverPaths, peers)),
  ]
  const noLogs = await missingLogs(start, serverPaths, () => hasQuarantinedLogs(serverPaths.dataDir))
  const harmfulFindings = [...epochAndIdFindings, ...noLogs.findings].filter((finding) => !isHarmless(finding))
  return { epochAndIdFindings, noLogs, harmfulCodes: new Set(harmfulFindings.map(({ code }) => code)) }
}

/**
 * Predicts the start as the server's user, who skips or fails on unreadable files even if the user of zkops can read
 * them. `refusalByConfig` stops the server before it opens any data.
 */
async function startWithAccess(
  { start, losses, serverPaths, options }: RemedyContext,
  { denied, refusals }: Access,
  refusalByConfig: Start['refusal'],
): Promise<Pick<DoctorResult, 'prediction' | 'loss' | 'chain'>> {
  const restrictedOptions = { ...options, denied }
  const meetsDenial = denied.size > 0 && refusalByConfig === null
  const userStart = meetsDenial ? await predictStart(serverPaths, restrictedOptions) : start
  const firstRefusal = refusalByConfig ?? refusals.before ?? userStart.refusal ?? refusals.after
  return {
    prediction: predictionOf(withRefusal(userStart, firstRefusal), options.settings),
    loss: meetsDenial ? await lossesOf(userStart, restrictedOptions) : losses,
    chain: chainOf(userStart),
  }
}

const withRefusal = (start: Start, refusal: Start['refusal']): Start =>
  refusal === null ? start : { ...start, refusal, lastZxid: null }

function remedyOf({ code, command, loses, why, prerequisite = false }: Proposal, index: number): Remedy {
  return { rank: index + 1, code, command, loses, why, prerequisite }
}
