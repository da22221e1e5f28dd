/* Keeps zkops.yaml in step with the containers. A removed one is not needed there: an undo finds it through its engine. */

import { inventoryChange, inventoryFile, inventoryPhases } from '../../../change/install/inventory.ts'
import type { Phase } from '../../../change/install/job.ts'
import { savedServers } from '../../../config/inventory/target.ts'
import { idOf } from '../../../net/observe/model.ts'
import { attemptUnless, ZkopsError } from '../../../support/errors.ts'
import type { ReconfigWork } from '../apply/apply.ts'
import { runsOnEngine } from './steps.ts'

/** Empty for other platforms, and if the file cannot be updated, which is no reason to refuse the change. */
export function containerRecord({
  seen: { target },
  requests,
  committed,
  leaving,
  resumed,
}: ReconfigWork): readonly Phase[] {
  const hasChange = requests.length > 0 || resumed !== null
  if (!hasChange || inventoryFile(target) === undefined || !runsOnEngine(target)) return []
  const members = (requests.at(-1)?.to ?? committed.membership).servers
  const saved = savedServers(target)
  const added = target.servers.filter(({ id, isUnsaved, execProblem }) => isUnsaved && members.has(id) && !execProblem)
  const removed = saved.map(({ id }) => id).filter((id) => leaving.some((member) => idOf(member) === id))
  // An exec that several servers have is that of the ensemble.
  const isShared = (exec: string | null): boolean => saved.length > 1 && saved.every((server) => server.exec === exec)
  const update = {
    servers: added.map((server) => ({ ...server, config: null, dataDir: null, dataLogDir: null })),
    serverFields: new Map(added.map(({ id, exec }) => [id, exec === null || isShared(exec) ? {} : { exec }])),
    removed,
  }
  if (attemptUnless(ZkopsError, () => inventoryChange(target, update).refused) !== null) return []
  const changes = [...added.map(({ id }) => `add server ${id}`), ...removed.map((id) => `remove server ${id}`)]
  return inventoryPhases(target, update, changes.join(', '))
}
