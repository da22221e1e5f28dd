/* The planning context of a znode change: permissions, the unfinished change that it continues, and a planner. */

import { isInProgress, lastAuthor } from '../../../change/ensemble/journal.ts'
import { refuseOtherTarget } from '../../../change/ensemble/other-target.ts'
import { type Access, accessOf } from '../../../change/znodes/access.ts'
import type { Connection } from '../../../change/znodes/connection.ts'
import { type EarlierRuns, earlierRuns } from '../../../change/znodes/earlier.ts'
import { createEditList, type EditList } from '../../../change/znodes/edit-list.ts'
import { compareEnsemble, identityOf } from '../../../change/znodes/identity.ts'
import type { LiveZnode } from '../../../change/znodes/model.ts'
import type { Observations } from '../../../change/znodes/observations.ts'
import { createPlanner, type Planner, type PlannerOptions } from '../../../change/znodes/planner.ts'
import { isUnfinished, readRecords, type ZnodeChangeData, type ZnodeJournal } from '../../../change/znodes/records.ts'
import { ensembleName } from '../../../ensemble/identity.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Progress } from '../../../support/progress.ts'
import { sha256 } from '../../../support/sha256.ts'
import { isWithin } from '../../../support/znode-path.ts'
import { ZNODES_PER_UPDATE } from '../progress.ts'

export interface ChangeOptions {
  /** The names of the refusals to override. */
  readonly accept: readonly string[]
  /** Writes per second. */
  readonly rate: number | undefined
  /** The servers' jute.maxbuffer. */
  readonly packetBytes: number
  /** The servers' digestAlg (default: SHA1). */
  readonly digestAlgorithm?: string | undefined
  readonly hasTrailingSlash?: boolean
  readonly progress: Progress
}

export interface Request {
  /** The command name, such as `znode rm`. */
  readonly kind: string
  readonly path: string
  /** The other parameters that identify the request. */
  readonly key: unknown
  readonly undoes?: string
  readonly parents?: PlannerOptions['parents']
  readonly namedAcl?: PlannerOptions['namedAcl']
  /** The maximum number of deletes across all runs. */
  readonly limit?: number | undefined
}

export interface PlanContext extends ChangeOptions {
  readonly kind: string
  readonly connection: Connection
  readonly access: Access
  readonly data: ZnodeChangeData
  readonly resumed: ZnodeJournal | undefined
  readonly earlier: EarlierRuns
  readonly edits: EditList
  readonly planner: Planner
  readonly observed: Observations
  /** Counts one znode as examined. */
  tick(): void
}

/** The number of journals that are searched for an unfinished change. */
const RECENT_JOURNALS = 200

/** Throws `refused.locked` if another process is running the same request. */
export async function openPlanContext(
  connection: Connection,
  request: Request,
  options: ChangeOptions,
): Promise<PlanContext> {
  const { kind, path, key, undoes = null, parents, namedAcl, limit } = request
  const real = connection.real(path)
  const identity = await identityOf(connection, real)
  const data = {
    request: sha256(JSON.stringify([kind, path, real, key])),
    path,
    chroot: connection.chroot,
    undoes,
    identity,
  }
  const resumed = await unfinishedRun(connection, data)
  if (resumed !== undefined) checkNotRunning(resumed)

  const access = await accessOf(connection, options.digestAlgorithm)
  const earlier = await earlierRuns(resumed, access, connection.signal)
  const edits = createEditList(!options.accept.includes('sequence-counter'))
  const maxDeletes = limit === undefined ? undefined : limit - earlier.deletes
  const { packetBytes } = options
  const planner = createPlanner(connection, access, edits, { parents, namedAcl, maxDeletes, packetBytes })

  let examined = 0
  const tick = (): void => {
    if (examined === 0) options.progress.start(`znodes below ${path}`)
    if (examined++ % ZNODES_PER_UPDATE !== 0) return
    connection.signal.throwIfAborted()
    options.progress.update(examined)
  }
  const { observed } = planner
  return { ...options, kind, connection, access, data, resumed, earlier, edits, planner, observed, tick }
}

/** The newest unfinished change with the same request on the same ensemble. Throws `refused.other-target`. */
async function unfinishedRun(
  connection: Connection,
  { request, identity }: ZnodeChangeData,
): Promise<ZnodeJournal | undefined> {
  const { journals } = await readRecords(RECENT_JOURNALS)
  const earlierAttempts = journals.filter((journal) => journal.data.request === request && isUnfinished(journal))
  refuseOtherTarget(earlierAttempts, ensembleName(connection.target))
  for (const journal of earlierAttempts) {
    if ((await compareEnsemble(connection, identity, journal)) !== 'other') return journal
  }
  return undefined
}

export function checkNotRunning(journal: ZnodeJournal): void {
  const { pid } = lastAuthor(journal)
  if (!isUnfinished(journal) || pid === process.pid || isInProgress(journal) !== true) return
  const hint = 'Wait until that process has finished, or stop it, then run the command again.'
  throw new ZkopsError('refused.locked', `change ${journal.id} is still running in process ${pid}`, { hint })
}

/** Refuses a write to the system subtree, such as /zookeeper. */
export function systemRefusal({ real, systemPath }: Connection, path: string): Refusal | undefined {
  if (!isWithin(real(path), systemPath)) return undefined
  return refusal(
    'protected-path',
    `${real(path)} belongs to the servers, which keep their membership and settings in ${systemPath}. To manage quotas, use setquota, listquota and delquota of zkCli.sh`,
  )
}

/** Refuses a change to a znode that lacks the data version of --if-version. */
export function otherVersionRefusal({ path, stat }: LiveZnode, wanted: number | undefined): Refusal | undefined {
  if (wanted === undefined || stat === undefined || stat.version === wanted) return undefined
  return refusal('conflict', `${path} has version ${stat.version}, not ${wanted}`)
}
