/* Stops all members before their data is replaced, and starts them again if that fails. */

import { type Phase, phase } from '../../change/install/job.ts'
import { commandsText, type ServerWork, stillRuns, stopServer } from '../../change/install/servers.ts'
import { onEach, sitesName } from '../../change/install/site.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import type { MemberSite } from './member-site.ts'

/** Stops all servers. If one cannot be stopped, nothing has been changed, so those that ran are started again. */
export function stopPhase(
  sites: readonly MemberSite[],
  work: ServerWork,
  { mayRestart }: { readonly mayRestart: boolean },
): Phase {
  const isStopped = work.movePods === undefined && sites.every(({ pod, service }) => pod?.isHeld ?? !service)
  const detail = isStopped ? 'check that no server runs' : commandsText(sites, 'stop')
  return phase('stop', sitesName(sites), detail, async () => {
    try {
      await work.movePods?.('stop', sites)
      await onEach(sites, (site) => stopServer(site, work))
    } catch (error) {
      if (mayRestart) await startAgain(sites, work)
      throw error
    }
  })
}

/** Starts the servers that ran before a change that has touched none of their files. */
export async function startAgain(sites: readonly MemberSite[], work: ServerWork): Promise<void> {
  const ran = sites.filter(({ answer }) => answer !== null)
  const start = async (site: MemberSite): Promise<void> => {
    if (!(await stillRuns(site, work))) await site.service?.start.run(work.signal)
  }
  await onEach(ran, start).catch(nullUnlessFatal)
  await work.movePods?.('start', ran).catch(nullUnlessFatal)
}
