import { localServerOf } from '../../../datadir/local-server.ts'
import { type Change, emptyPlan, refusal, refusedChange } from '../../../support/change.ts'
import { forbidsStop } from '../../../support/finding.ts'
import { type DoctorOptions, diagnose } from '../doctor/doctor.ts'

/** Refuses every other remedy while the server has more in memory than in its files, because they need a stop. */
export async function refusedWhileUnsaved(options: DoctorOptions): Promise<Change | undefined> {
  const server = localServerOf(options.dir)
  if (server === undefined) return undefined
  const { findings } = await diagnose(options)
  const finding = findings.find(forbidsStop)
  if (finding === undefined) return undefined
  const evidence = { evidence: 'process', pid: server.pid, why: finding.message }
  const refused = refusal('running-server', `${finding.message}. ${finding.remedy}`, evidence)
  return refusedChange(emptyPlan('data repair', { directory: options.dir, remedy: null }), refused)
}
