/* Runs the doctor on the files and ports of the members that have no lasting process. Their files never enter the bundle. */

import { asLazy } from '../../../config/inventory/target.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { openMembers } from '../../../input/member/open.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import type { TaskContext } from '../../../support/progress.ts'
import { type DoctorResult, diagnose } from '../../data/doctor/doctor.ts'
import { copyOptions } from '../../data/doctor/member.ts'

/** Large files must not delay the diagnosis for long. The repair examines them again. */
const TIME_LIMIT_MS = 60_000

/** Returns what prevents the start of each member, by its id. A member is omitted if that was not decided in time. */
export async function startChecks(
  live: FoundTarget,
  ids: readonly number[],
  { signal, progress }: TaskContext,
): Promise<ReadonlyMap<number, readonly Finding[]>> {
  const limited = { signal: AbortSignal.any([signal, AbortSignal.timeout(TIME_LIMIT_MS)]), progress }
  const checks = new Map<number, readonly Finding[]>()
  // One tree is in memory at a time.
  for (const id of ids) {
    const faults = await checkStart(live, id, limited).catch((error) => {
      signal.throwIfAborted()
      if (error instanceof ZkopsError || limited.signal.aborted) return undefined
      throw error
    })
    if (faults !== undefined) checks.set(id, faults)
  }
  return checks
}

async function checkStart(live: FoundTarget, id: number, task: TaskContext): Promise<readonly Finding[] | undefined> {
  const options = { ...task, juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, mayEvict: false, mayBeMissing: true }
  const location = (await openMembers({ target: asLazy(live), ids: [id] }, options))[0]!
  try {
    const server = live.target.zookeeper ?? undefined
    const settings = { server, role: undefined, jvmFlags: [], peers: [], checkHost: true }
    return startFaults(await diagnose({ ...task, ...settings, ...copyOptions(location) }), location.remote.root)
  } finally {
    await location.remote.remove()
  }
}

/** Undefined if the outcome rests on an assumption. The paths of the copy begin with `root`. */
function startFaults({ prediction, findings, unknowns }: DoctorResult, root: string): readonly Finding[] | undefined {
  if (unknowns.length > 0) return undefined
  const onMember = (text: string): string => text.replaceAll(root, '')
  return findings
    .filter(({ code, severity }) => code === prediction.reason && severity === 'error')
    .slice(0, 1)
    .map(({ code, severity, message, file, remedy }) => ({
      code,
      severity,
      message: onMember(message),
      ...(file !== undefined && { file: onMember(file) }),
      ...(remedy !== undefined && { remedy: onMember(remedy) }),
    }))
}
