/* Cleans up after an aborted membership change with --install. Its joiners are the servers that it was adding. */

import { UNDO_DIRECTORY } from '../../../change/files/undo-bundle.ts'
import { inventoryChange, updatedInventory } from '../../../change/install/inventory.ts'
import type { ServerWork } from '../../../change/install/servers.ts'
import { onEach, siteName } from '../../../change/install/site.ts'
import type { LiveContext } from '../../../ensemble/session.ts'
import type { Check } from '../../../support/change.ts'
import { nullUnlessFatal, rethrowIfFatal } from '../../../support/errors.ts'
import type { InstallPaths } from '../../config/generate/service.ts'
import { type InstallOptions, serverWork, siteOf } from '../../install/hosts.ts'
import { retire } from '../../install/steps.ts'
import { observeForChange } from '../change.ts'
import { type ReconfigJournal, requestNumbers } from '../plan/plan.ts'

/**
 * Retires the joiners of an aborted change that have not become members, and lists the others in zkops.yaml. A host that
 * fails gives a failed check, so that a lost host cannot block later changes.
 */
export async function abortJoining(
  journal: ReconfigJournal,
  options: InstallOptions,
  context: LiveContext,
): Promise<readonly Check[]> {
  const { servers, paths, waitMs } = journal.data.install!
  // After a request, only the committed membership shows whether a server may be stopped.
  const hasRequested = journal.entries.some(
    (entry) => entry.event === 'begin' && requestNumbers(journal).includes(entry.step),
  )
  const seen = await observeForChange(options.live, context).catch((error) =>
    hasRequested ? Promise.reject(error) : nullUnlessFatal(error),
  )
  // If the membership is unknown, a joiner counts as a member once a request may have added it, and is left running.
  const isMember = ({ id }: { readonly id: number }): boolean =>
    seen?.access.committed?.membership.servers.has(id) ?? hasRequested
  const { target } = options.live
  const work = serverWork(updatedInventory(target, { servers }).target, { ...options, waitMs })
  await inventoryChange(target, { servers: servers.filter(isMember) }).apply()
  return onEach(
    paths.filter((joiner) => !isMember(joiner)),
    (joiner) => retireJoiner(joiner, work),
  )
}

async function retireJoiner(joiner: InstallPaths, work: ServerWork): Promise<Check> {
  const site = await siteOf(joiner, work)
  const check = `${siteName(site)} is stopped`
  try {
    await retire(site, site.unit, work)
    return { check, ok: true, detail: `it is disabled, and any data is in ${UNDO_DIRECTORY}` }
  } catch (error) {
    rethrowIfFatal(error)
    return {
      check,
      ok: false,
      detail: `${(error as Error).message}. When its host is back, run: ${site.service?.stop.text}`,
    }
  }
}
