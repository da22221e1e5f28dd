/* Runs the doctor on the data files of members, and on the ports of stopped ones. The files never enter the bundle. */

import { asLazy } from '../../../config/inventory/target.ts'
import { dataFinding } from '../../../datadir/startup/findings.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { evidenceOf, queryMember } from '../../../ensemble/stop/observe.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { openMembers } from '../../../input/member/open.ts'
import { collectGarbage } from '../../../support/collect-garbage.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { type Finding, forbidsStop } from '../../../support/finding.ts'
import type { TaskContext } from '../../../support/progress.ts'
import { isCutLog } from '../../data/doctor/checks/cut-log.ts'
import { lostRangesText } from '../../data/doctor/checks/lost-ranges.ts'
import { type DoctorResult, diagnose, provenErrors } from '../../data/doctor/doctor.ts'
import { copyOptions } from '../../data/doctor/member.ts'
import type { CollectedMember } from './result.ts'

export type FileCheck = Pick<CollectedMember, 'startFaults' | 'fileFaults'>

/** Large files must not delay the diagnosis for long. The repair examines them again. */
const TIME_LIMIT_MS = 60_000

/** Returns the faults of each member, by its id. A member is omitted if its files could not be read in time. */
export async function fileChecks(
  live: FoundTarget,
  members: readonly CollectedMember[],
  { signal, progress }: TaskContext,
): Promise<ReadonlyMap<number, FileCheck>> {
  const limited = { signal: AbortSignal.any([signal, AbortSignal.timeout(TIME_LIMIT_MS)]), progress }
  const checks = new Map<number, FileCheck>()
  // One tree is in memory at a time.
  for (const member of members) {
    collectGarbage()
    const check = await checkMember(live, member, limited).catch((error) => {
      signal.throwIfAborted()
      if (error instanceof ZkopsError || limited.signal.aborted) return undefined
      throw error
    })
    if (check !== undefined) checks.set(member.id, check)
  }
  return checks
}

async function checkMember(live: FoundTarget, member: CollectedMember, task: TaskContext): Promise<FileCheck> {
  const { id, readReason } = member
  const isRunning = readReason !== 'not-running'
  // The server is queried first, so that its files must contain the zxid that it reports.
  const answer = isRunning ? await queryMember(live, id, task.signal) : null
  const options = { ...task, juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, mayEvict: false, mayBeMissing: true }
  const location = (await openMembers({ target: asLazy(live), ids: [id] }, options))[0]!
  try {
    const name = `server ${id}`
    const evidence = evidenceOf(id, answer, location.remote.survey)
    const result = await diagnose({
      ...task,
      ...copyOptions(location),
      server: answer?.version ? evidence.release.name : (live.target.zookeeper ?? undefined),
      role: undefined,
      jvmFlags: [],
      peers: [],
      checkHost: !isRunning,
      // A single server writes a snapshot of whatever it has loaded, so only its older files show what it has dropped.
      checkHistory: isRunning && live.target.servers.length === 1,
      running: isRunning ? { evidence, name, flags: ` --member ${id}` } : undefined,
    })
    const onMember = (finding: Finding): Finding => storedFinding(finding, location.remote.root)
    return {
      startFaults: isRunning ? undefined : startFaultsOf(result)?.map(onMember),
      fileFaults: fileFaultsOf(result, name, isRunning)?.map(onMember),
    }
  } finally {
    await location.remote.remove()
  }
}

/** Undefined if the outcome rests on an assumption. */
function startFaultsOf({ prediction, findings, unknowns }: DoctorResult): readonly Finding[] | undefined {
  if (unknowns.length > 0) return undefined
  return findings.filter(({ code, severity }) => code === prediction.reason && severity === 'error').slice(0, 1)
}

/** Every error except the start fault, and a cut log. Undefined if the files that were read may not be those of the server. */
function fileFaultsOf(result: DoctorResult, name: string, isRunning: boolean): readonly Finding[] | undefined {
  const { loss, unknowns } = result
  if (unknowns.some(({ fact }) => fact === 'dataDir' || fact === 'dataLogDir')) return undefined
  const startFaults = (isRunning ? undefined : startFaultsOf(result)) ?? []
  const errors = provenErrors(result).filter((error) => !startFaults.includes(error))
  const faults = [...errors, ...result.findings.filter(isCutLog)]
  const lossText = `the next start of ${name} drops ${lostRangesText(loss)}`

  // Each of these two findings stands for the damage behind it, which a repair of the files must not be advised for.
  const unsaved = faults.find(forbidsStop)
  if (unsaved !== undefined && loss.length === 0) return [unsaved]
  if (unsaved !== undefined) return [{ ...unsaved, message: `${unsaved.message}; ${lossText}`, file: loss[0]!.file }]
  const earlierLoss = faults.find(({ code }) => code === 'data.earlier-loss')
  if (earlierLoss !== undefined && loss.length === 0) return [earlierLoss]

  const [firstLoss] = loss
  if (firstLoss === undefined) return faults
  const cause = faults.find(({ file }) => file === firstLoss.file)
  const lossFinding = cause ?? dataFinding('data.hole', 'error', firstLoss.why, { file: firstLoss.file })
  const message = `${lossText}: ${lossFinding.message}`
  return [{ ...lossFinding, message }, ...faults.filter((fault) => fault !== cause)]
}

/** The fields that a bundle stores. The paths of the copy begin with `root`. */
function storedFinding(finding: Finding, root: string): Finding {
  const { code, severity, message, file, remedy, evidence } = finding
  const onMember = (text: string): string => text.replaceAll(root, '')
  return {
    code,
    severity,
    message: onMember(message),
    ...(file !== undefined && { file: onMember(file) }),
    ...(remedy !== undefined && { remedy: onMember(remedy) }),
    ...(typeof evidence?.reason === 'string' && { evidence: { reason: onMember(evidence.reason) } }),
    ...(forbidsStop(finding) && { evidence: { safeToStop: false } }),
  }
}
