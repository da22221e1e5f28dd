/* Examines one member through `exec`. Its site is the result: its directories, their files, and its service. */

import { basename, dirname, resolve } from 'node:path'
import { unfinishedJob } from '../../change/install/job.ts'
import { queryServer, type ServerWork, type ServiceSite, withService } from '../../change/install/servers.ts'
import { holdsOnAll, type Site } from '../../change/install/site.ts'
import { type HostFiles, inspectHost } from '../../change/member/host-files.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { isLocalHost } from '../../hosts/member-host.ts'
import { whyUnknown } from '../../hosts/survey/locate.ts'
import { locateDirectories } from '../../hosts/survey/locate-directories.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { type PodHold, podHold } from '../../net/platform/pod-set.ts'
import { throwIfRefused } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { platformRefusal } from './host-refusals.ts'

export interface MemberSite extends ServiceSite {
  readonly survey: Survey
  readonly files: HostFiles
  readonly pod: PodHold | undefined
  /** Its response before the survey, or null. */
  readonly answer: MemberResponse | null
}

/** Throws `usage`, `refused.*` and the failures of `exec`. */
export async function openSite(server: InventoryServer, work: ServerWork): Promise<MemberSite> {
  const { signal } = work
  if (server.exec === null && !isLocalHost(server.host)) throwIfRefused(platformRefusal([server]))
  const executor = { ...server, reachesStopped: true }
  const { answer } = await queryServer({ executor }, work)
  const isChange = true
  const { survey, dataDir, dataLogDir } = await locateDirectories(executor, signal, isChange)
  const site = {
    executor,
    dataDir: resolve('/', dataDir),
    dataLogDir: resolve('/', dataLogDir ?? dataDir),
    user: survey.user,
  }
  const [files, pod] = await Promise.all([inspectHost(site, signal), podHold({ ...executor, ...site }, signal)])
  // Logs that stay behind would be replayed on top of the new tree.
  if (dataLogDir === null && !(await keepsLogsInDataDir(site, files, work))) {
    throw new ZkopsError(
      'usage',
      `its dataLogDir is unknown, because ${whyUnknown(survey)}. Set config or dataLogDir in zkops.yaml`,
    )
  }
  const { supervisor, service } = await withService(site, work, answer !== null)
  return { ...site, survey, files, pod, answer, supervisor, service: pod === undefined ? service : undefined }
}

/** A shell test. `$kept` is the undo bundle in dataDir, and old-1-version-2 has the files that were moved into it. */
const BUNDLE_HAS_LOGS = 'ls "$kept"/old-1-version-2/log.*'

/** An unfinished restore has moved the logs into its undo bundle, and a held pod has no zoo.cfg that would tell. */
async function keepsLogsInDataDir(site: Site, files: HostFiles, { target, signal }: ServerWork): Promise<boolean> {
  if (filesIn({ files }, `${site.dataDir}/version-2`).some((name) => name.startsWith('log.'))) return true
  const job = await unfinishedJob(target)
  return job !== undefined && holdsOnAll([site], job.data.bundle, BUNDLE_HAS_LOGS, signal)
}

/** The names of the snapshots and logs in a directory. */
function filesIn({ files }: Pick<MemberSite, 'files'>, directory: string): readonly string[] {
  return [...files.entries.keys()]
    .filter((path) => dirname(path) === directory)
    .map((path) => basename(path))
    .filter((name) => name.startsWith('log.') || name.startsWith('snapshot.'))
}

/** snapshot.0 does not count: it is the empty tree that a new server writes. */
export const holdsData = (site: MemberSite): boolean =>
  [site.dataDir, site.dataLogDir].some((root) =>
    filesIn(site, `${root}/version-2`).some((name) => name !== 'snapshot.0'),
  )
