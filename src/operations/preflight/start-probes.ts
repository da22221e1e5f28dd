/* Probes the next start of a running member for a command that restarts nothing, and so has no supervisor. */

import type { Target } from '../../ensemble/inventory/target.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { type ProbeOptions, probeStart, type StartProbes, usesEmptiedDirectory } from '../../hosts/trial/examine.ts'
import type { ObservedMember } from '../../net/observe/model.ts'

export interface ProbedMember {
  readonly id: number
  readonly observed: ObservedMember
  readonly survey: Survey | undefined
}

const UNLISTED = { zone: null, config: null, exec: null, restart: null, stop: null, start: null, disable: null }

/** Empty if its inputs are as at its start. A member that is not in the inventory was surveyed on this machine. */
export async function probeIfChanged(
  { id, observed, survey }: ProbedMember,
  { servers, timeoutMs }: Target,
  options: ProbeOptions,
): Promise<StartProbes> {
  if (survey?.inputs === undefined) return {}
  const isBootDue = !options.skipsTrials && survey.callerUid === 0 && usesEmptiedDirectory(survey)
  if (survey.inputs.changed.length === 0 && !isBootDue) return {}

  const { host, clientPort, securePort } = observed.address
  const locator = { port: clientPort ?? securePort, dataDir: survey.dataDir?.path ?? null, dataLogDir: null }
  const server = servers.find((listed) => listed.id === id) ?? { ...UNLISTED, ...locator, id, host }
  const executor = { ...server, config: survey.files.config?.path ?? null }
  return probeStart(survey, { executor, timeoutMs, locator, commands: server, responds: true }, options)
}
