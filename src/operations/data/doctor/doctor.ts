/*
 * data doctor: predicts from the files what a given release does with a data directory at its next start. It
 * reports what the start silently drops, the faults and their remedies, and changes nothing.
 *
 * 1. The configuration is parsed as the server parses it.
 * 2. The start is simulated (predict.ts): directories, snapshot, replay, epoch files, dead sessions.
 * 3. Permissions and free space are judged for the server's user (judge-access.ts).
 * 4. The losses, the peers that have the lost transactions, the findings and the remedies are derived.
 * 5. On request, the ports are compared with the sockets of the server's host (host-ports.ts).
 */

import { assumeRelease } from '../../../config/newer-release.ts'
import { localServerOf } from '../../../datadir/local-server.ts'
import { blankUnknown, isBlank } from '../../../datadir/resolve/blank.ts'
import type { Fact, Unknown } from '../../../datadir/resolve/fact.ts'
import { unknownFinding } from '../../../datadir/resolve/findings.ts'
import type { ServerFacts } from '../../../datadir/resolve/server.ts'
import type { Loss } from '../../../datadir/startup/loss.ts'
import type { ServerPathOptions } from '../../../datadir/startup/server-paths.ts'
import { attemptUnless, ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Int } from '../../../support/json-types.ts'
import type { TaskContext } from '../../../support/progress.ts'
import { quoted } from '../../../support/shell-words.ts'
import { isHarmless } from './checks/harmless.ts'
import type { Examination } from './examine.ts'
import { examine, remedyOf, withLogDir } from './examine.ts'
import type { AccessOptions } from './host/judge-access.ts'
import { PORT_IN_USE, type PortCheck } from './host/ports.ts'
import { laterFaults } from './remedies/later-faults.ts'
import { withPrivileges } from './remedies/privileges.ts'
import type { DoctorArguments, Remedy } from './remedies/remedy.ts'
import type { RunningServer } from './running.ts'
import { type ChainLink, type Prediction, predictionOf } from './start/prediction.ts'
import { withRefusal } from './start/start-stages.ts'
import type { Alternative } from './start/trials.ts'

export interface DoctorOptions
  extends ServerPathOptions,
    AccessOptions,
    TaskContext,
    Pick<DoctorArguments, 'isHostServer'> {
  /** A release or release line. If undefined, every release that could have written the files is considered. */
  readonly server: string | undefined
  /** Also compare the tree with the older snapshots and logs. */
  readonly checkHistory?: boolean | undefined
  /** Also check that the path belongs to a server, and whether the ports of that server are free. */
  readonly checkHost?: boolean | undefined
  readonly peers: readonly string[]
  /** The server that runs on a member's files. One on this machine is found without it. */
  readonly running?: RunningServer | undefined
  /** The id of the member whose host these files are known to come from. */
  readonly memberId?: number | undefined
}

export interface DoctorFacts extends ServerFacts {
  /** @description The uid for which permissions were checked. */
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
   */
  readonly followUps: readonly Remedy[]
  /** @description The files that the server inspects, in startup order. */
  readonly chain: readonly ChainLink[]
  /** @description What is known about the server. The value of an unknown fact is an assumption. */
  readonly evidence: DoctorFacts
  /**
   * @description Facts that affect the result but could not be determined. If there are any, the result is based on an
   * assumption.
   */
  readonly unknowns: readonly Unknown[]
  /** @description The prediction for each group of possible releases or roles; empty if they all agree. */
  readonly alternatives: readonly Alternative[]
  /**
   * @description The check of the ports, which needs the server's host. Without it, the outcome covers only the files.
   */
  readonly ports: PortCheck
}

/** The server starts, loses nothing, and has only harmless findings. */
export function isHealthyResult({ prediction, loss, findings, unknowns }: DoctorResult): boolean {
  return prediction.outcome === 'serves' && loss.length === 0 && unknowns.length === 0 && findings.every(isHarmless)
}

/** The loss of TTL znodes is only an assumption if the JVM flags are unknown. */
export function provenErrors({ findings, evidence }: DoctorResult): readonly Finding[] {
  const isAssumed = (code: string): boolean => code === 'data.ttl-lost' && evidence.jvmFlags.status === 'unknown'
  return findings.filter(({ code, severity }) => severity === 'error' && !isAssumed(code))
}

/** The first error that a repair has left. */
export const remainingError = (result: DoctorResult): Finding | undefined => provenErrors(result)[0]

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
  const { examinePorts } = await import('./host/host-ports.ts')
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
