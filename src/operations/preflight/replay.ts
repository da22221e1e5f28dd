/*
 * Reads the logs that a member's next start replays, because a listing does not show damage inside them. The start is
 * simulated only if they are not clean, so a healthy member costs neither its snapshot nor the memory for its tree.
 */

import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { reachOf } from '../../datadir/startup/reach.ts'
import { type Answer, no, unknown } from '../../ensemble/preflight/answer.ts'
import { directoriesInUse, seesOwnFiles } from '../../ensemble/stop/directories.ts'
import { servedZxid } from '../../ensemble/stop/files.ts'
import { isServing } from '../../ensemble/stop/forced-snapshot.ts'
import { evidenceOf } from '../../ensemble/stop/observe.ts'
import { isTransactionAfter, type Loaded } from '../../ensemble/stop/simulation.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { type MemberLocation, openLocated } from '../../input/member/open.ts'
import { ZkopsError } from '../../support/errors.ts'
import { noProgress } from '../../support/progress.ts'
import { lostRangesText } from '../data/doctor/checks/lost-ranges.ts'
import { examine } from '../data/doctor/examine.ts'
import { copyOptions } from '../data/doctor/member.ts'
import { loadedBy } from '../data/doctor/running.ts'
import { verifyLogs } from '../log/verify.ts'
import type { PreflightMember } from './preflight.ts'

export interface Replay {
  /** The simulated start, if the logs called for one. */
  readonly loaded?: Loaded | undefined
  /** Why the files were not read. */
  readonly unread?: string | undefined
}

/** A roll also restarts members that no inventory lists. Reading their files needs only the executor. */
const UNLISTED = {
  addresses: [],
  ports: { client: null, secure: null, admin: null, quorum: 0, election: 0 },
  role: 'participant',
  zone: null,
  group: null,
  weight: null,
  exec: null,
  restart: null,
  stop: null,
  start: null,
  disable: null,
} as const

/** Returns the results by id. The members are read in turn, so that at most one copy and one tree exist. */
export async function readReplays(
  members: readonly PreflightMember[],
  signal: AbortSignal,
): Promise<ReadonlyMap<number, Replay>> {
  const replays = new Map<number, Replay>()
  for (const member of members) replays.set(member.id, await readReplay(member, signal))
  return replays
}

/** Directories that were not found, or that zoo.cfg no longer names, are left to the check of the data directory. */
async function readReplay(member: PreflightMember, signal: AbortSignal): Promise<Replay> {
  const { id, answer, survey, executor, observed } = member
  if (survey?.dataDir === undefined || !seesOwnFiles({ id, answer, survey })) return {}
  const { release } = answer?.version ? evidenceOf(id, answer, survey) : member
  const used = directoriesInUse({ id, answer, survey }, release)
  const configuredPaths = [survey.dataDir.path, survey.dataLogDir?.path]
  if (used === undefined || ![used.snapshots, used.logs].every(({ path }) => configuredPaths.includes(path))) return {}
  const paths = {
    config: survey.files.config?.path ?? null,
    dataDir: survey.dataDir.path,
    dataLogDir: survey.dataLogDir?.path ?? null,
  }
  const { host } = observed.address
  const server = { ...UNLISTED, id, host, clientHost: host, ...paths, ...executor }
  const options = { signal, progress: noProgress, juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, mayBeMissing: true }
  let location: MemberLocation | undefined
  try {
    location = (await openLocated([{ server, survey, ...paths }], { ...options, mayEvict: false }))[0]!
    if (await hasCleanLogs(location, servedZxid(answer), signal)) return {}
    const settings = { server: release.name, role: undefined, jvmFlags: [], peers: [] }
    return { loaded: loadedBy(await examine({ ...options, ...settings, ...copyOptions(location) })) }
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof ZkopsError) return { unread: error.message }
    throw error
  } finally {
    await location?.remote.remove()
  }
}

async function hasCleanLogs(location: MemberLocation, zxid: bigint | undefined, signal: AbortSignal): Promise<boolean> {
  const options = withServerLimit({ signal, progress: noProgress, juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER }, location)
  const { logs, lastZxid } = await reachOf(location, { ...options, depth: 'quick' })
  if (isTransactionAfter(zxid, lastZxid)) return false
  if (logs.length === 0) return true
  const { verdict } = await verifyLogs({ ...options, logPaths: logs.map(({ file }) => file), findings: [] })
  return verdict === 'clean'
}

/**
 * The stop verdict judges what a serving member has in memory. A member that does not serve reports no zxid, and is read
 * only if no leader would send it again what its start drops.
 */
export function replayAnswers(
  member: Pick<PreflightMember, 'id' | 'answer'>,
  { loaded, unread }: Replay,
): readonly Answer[] {
  const { id } = member
  const about = { question: 'replay', server: id } as const
  if (unread !== undefined) return [{ ...about, ...unknown(unread) }]
  const losses = loaded === undefined || 'damage' in loaded ? [] : (loaded.losses ?? [])
  if (isServing(member) || losses.length === 0) return []
  const problem = `a start of server ${id} drops ${lostRangesText(losses)}, and there is no leader to send them again`
  return [{ ...about, ...no('data-rejected', problem, `Examine its files with "zkops data doctor --member ${id}"`) }]
}
