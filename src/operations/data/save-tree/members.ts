/* Observes the members for data.save-tree, and simulates a start on the files of one. */
import { asLazy } from '../../../config/inventory/target.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { observeFound } from '../../../ensemble/observe-target.ts'
import { type RunningMember, surveyRunning } from '../../../ensemble/stop/observe.ts'
import { writeHazard } from '../../../ensemble/stop/write-guard.ts'
import { type MemberHost, memberHost } from '../../../hosts/member-host.ts'
import { isCode } from '../../../support/errors.ts'
import type { TaskContext } from '../../../support/progress.ts'
import { type Examination, examine } from '../doctor/examine.ts'
import { copyToExamine } from '../doctor/member.ts'

export interface SaveContext extends TaskContext {
  readonly found: FoundTarget
}

export async function observeMembers({ found, signal }: SaveContext): Promise<readonly RunningMember[]> {
  const hosts = { includeLocal: true, signal }
  const { overview } = await observeFound(found, {
    signal,
    writeHazard: (all) => writeHazard(all, found.target, hosts),
  })
  return Promise.all(overview.members.map((member) => surveyRunning(member, found.target, hosts)))
}

export function hostOf({ id, observed, server }: RunningMember, signal: AbortSignal): MemberHost {
  const local = { id, host: observed.address.host, zone: null, config: null, dataDir: null, dataLogDir: null }
  return memberHost(server?.exec ?? null, server ?? local, signal)
}

/** Uses the release and the JVM flags of the running server. Undefined if a file is purged in the meantime. */
export async function simulateStart(member: RunningMember, context: SaveContext): Promise<Examination | undefined> {
  const { id, server, survey, used, release, answer } = member
  const { found, signal, progress } = context
  const config = survey!.files.config?.status === 'read' ? survey!.files.config.path : undefined
  try {
    const selection = { target: asLazy(found), ids: [id] }
    const files =
      server?.exec == null
        ? { dir: used!.snapshots.path, logDir: used!.logs.path, config }
        : (await copyToExamine({ member: selection, juteMaxbuffer: 0, signal, progress }, undefined))!
    const role = answer?.state === 'standalone' ? 'standalone' : 'quorum'
    const jvmFlags = survey!.flags.filter((flag) => /^-D(zookeeper|jute)\..*=/.test(flag))
    return await examine({ ...files, server: release.name, role, jvmFlags, peers: [], signal, progress })
  } catch (error) {
    if (isCode(error, 'input.missing')) return undefined
    throw error
  }
}
