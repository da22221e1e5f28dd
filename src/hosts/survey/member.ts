/* Surveys the host of a member that has been queried, including the directories that it reports. */
import type { TargetServer } from '../../config/inventory/target.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Survey } from './model.ts'
import { surveyHost } from './survey.ts'

export interface HostFailure {
  readonly why: string
  readonly timedOut: boolean
  readonly remedy?: string | undefined
}

/** Without an `exec` for the server, this machine is surveyed. */
export async function surveyMember(
  member: ObservedMember,
  server: TargetServer | undefined,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<Survey | HostFailure> {
  const { id, host, clientPort, securePort } = member.address
  const [dataDir, dataLogDir] = directoriesOf(member, server)
  const local = { id: id ?? 0, host, zone: null, config: null, exec: null, dataDir, dataLogDir }
  // Placeholders in the exec command are still filled in from the inventory.
  const options = { timeoutMs, signal, name: server?.exec == null ? 'the local script' : 'exec', dataDir, dataLogDir }
  try {
    const { survey, failure } = await surveyHost(server ?? local, { ...options, port: clientPort ?? securePort })
    if (failure !== undefined) throw failure
    return survey ?? { why: 'the host printed nothing', timedOut: false }
  } catch (error) {
    if (!(error instanceof ZkopsError) || signal.aborted) throw error
    return { why: error.message, timedOut: error.code === 'server.timeout', remedy: error.hint }
  }
}

/** The directories that the server reports, or else those in the inventory. */
export function directoriesOf(
  { answer }: ObservedMember,
  server: TargetServer | undefined,
): [string | null, string | null] {
  const directorySetting = (name: 'dataDir' | 'dataLogDir'): string | null =>
    answer?.settings.get(name) ?? server?.[name] ?? null
  return [directorySetting('dataDir'), directorySetting('dataLogDir')]
}
