/* config generate --detect with an address or an inventory: reads the hardware and the software of each member. */

import { readMachine } from '../../../hosts/machine.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { type DetectedMember, logDeviceFacts } from './detected.ts'
import type { InstallPaths } from './service.ts'
import type { SurveyedMember } from './surveyed-members.ts'

/** Any member may be the smallest, so all must be read. Throws `refused.executor`, and the other failures of `exec`. */
export function detectMembers(
  members: readonly SurveyedMember[],
  paths: readonly InstallPaths[],
  signal: AbortSignal,
): Promise<DetectedMember[]> {
  const pathsOf = ({ server }: SurveyedMember): InstallPaths => paths.find(({ id }) => id === server.id)!
  return Promise.all(members.map((member) => detectMember(member, pathsOf(member), signal)))
}

async function detectMember(
  { server, survey, failure, release }: SurveyedMember,
  { dataDir, logDir }: InstallPaths,
  signal: AbortSignal,
): Promise<DetectedMember> {
  const { id, host } = server
  if (survey?.memoryBytes === undefined) {
    const cause = failure?.message ?? 'its host does not report its memory'
    throw new ZkopsError('refused.executor', `cannot detect the hardware of server ${id}: ${cause}`, {
      hint: 'Retry once the host can be reached, or pass --ram, --cores and --log-device in place of --detect.',
    })
  }

  const { process, memoryBytes } = survey
  const machine = await readMachine(server, { pid: process?.pid, directories: [dataDir, logDir], signal })
  const [dataVolume, logVolume] = machine.volumes
  return {
    id,
    host,
    ramBytes: memoryBytes,
    cores: machine.cores,
    ...logDeviceFacts(dataVolume!, logVolume!),
    java: process?.javaVersion ?? machine.defaultJava ?? null,
    zookeeper: release ?? null,
  }
}
