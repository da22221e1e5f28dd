/* Observes the members for data.save-tree, and simulates a start on the files of one. */
import type { TargetServer } from '../../../config/inventory/target.ts'
import { nearestRelease } from '../../../config/release.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { isThisMachine, type MemberHost, memberHost } from '../../../ensemble/member-host.ts'
import { observeFound } from '../../../ensemble/observe-target.ts'
import { directoriesInUse, seesOwnFiles } from '../../../ensemble/stop/directories.ts'
import type { SnapshotMember } from '../../../ensemble/stop/forced-snapshot.ts'
import { evidenceOf } from '../../../ensemble/stop/observe.ts'
import { surveyMember } from '../../../ensemble/survey/member.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import { execTimeoutMs } from '../../../net/remote/time-limit.ts'
import { isCode } from '../../../support/errors.ts'
import type { Progress } from '../../../support/progress.ts'
import { type Examination, examine } from '../doctor/doctor.ts'
import { copyToExamine } from '../doctor/member.ts'

export interface SaveContext {
  readonly found: FoundTarget
  readonly signal: AbortSignal
  readonly progress: Progress
}

export interface SaveMember extends SnapshotMember {
  readonly observed: ObservedMember
  readonly server: TargetServer | undefined
  /** Why its host was not surveyed. */
  readonly failure: string | undefined
}

export async function observeMembers({ found, signal }: SaveContext): Promise<readonly SaveMember[]> {
  const { servers, timeoutMs } = found.target
  const { overview } = await observeFound(found, { signal })
  const members = overview.members.map(async (observed): Promise<SaveMember> => {
    const { address, answer } = observed
    const server = servers.find(({ id }) => id === idOf(observed))
    const isReachable = server?.exec != null || (await isThisMachine(address.host))
    const result = isReachable
      ? await surveyMember(observed, server, execTimeoutMs(timeoutMs), signal)
      : { why: 'it is on another host, and has no exec in zkops.yaml' }
    const [survey, failure] = 'why' in result ? [undefined, result.why] : [result, undefined]
    const id = idOf(observed) ?? survey?.dataDir?.myid ?? 0
    const evidence = evidenceOf(id, answer, survey)
    const release = nearestRelease(answer?.version ?? '') ?? evidence.release
    const surveyed = survey && { id, answer, survey }
    const used = surveyed && seesOwnFiles(surveyed) ? directoriesInUse(surveyed, release) : undefined
    return { ...evidence, release, votes: address.role !== 'observer', observed, server, used, failure }
  })
  return Promise.all(members)
}

export function hostOf({ id, observed, server }: SaveMember, signal: AbortSignal): MemberHost {
  const local = { id, host: observed.address.host, zone: null, config: null, dataDir: null, dataLogDir: null }
  return memberHost(server?.exec ?? null, server ?? local, signal)
}

/** Uses the release and the JVM flags of the running server. Undefined if a file is purged in the meantime. */
export async function simulateStart(member: SaveMember, context: SaveContext): Promise<Examination | undefined> {
  const { id, server, survey, used, release, answer } = member
  const { found, signal, progress } = context
  const { ensemble, source } = found.target
  const config = survey!.files.config?.status === 'read' ? survey!.files.config.path : undefined
  try {
    const selection = {
      ensemble: ensemble ?? undefined,
      inventory: 'file' in source ? source.file : undefined,
      ids: [id],
    }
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
