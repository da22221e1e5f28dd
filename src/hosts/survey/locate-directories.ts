/*
 * Locates the data directories of a member, and verifies that they are its own. A survey follows the paths in the
 * inventory, which may be wrong. If they do not lead to the zoo.cfg in use, a second, unguided survey looks for the
 * server without them, and the results are compared.
 */

import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { containerOf } from '../../net/platform/container.ts'
import { ZkopsError } from '../../support/errors.ts'
import { warn } from '../../support/warn.ts'
import {
  LOCATE_TIMEOUT_MS,
  type Locatable,
  type LocatedMember,
  locateMember,
  type MemberPaths,
  whyUnknown,
} from './locate.ts'
import type { Survey } from './model.ts'
import { predatesConfig } from './next-start.ts'
import { directoryAt, directoryConflicts } from './places.ts'
import { surveyHost } from './survey.ts'

/**
 * Like `locateMember`, but throws `usage` if the directories are unknown, and `refused.executor` if they are another
 * member's. If the host contradicts the inventory, a change gets `refused.directories`, and any other command a warning.
 */
export async function locateDirectories(
  server: InventoryServer,
  signal: AbortSignal,
  isChange = false,
): Promise<LocatedMember & { readonly dataDir: string }> {
  const { id } = server
  const located = await locateMember(server, { signal })
  const { dataDir, survey } = located
  if (dataDir === null) {
    throw new ZkopsError('usage', `the data directory of server ${id} is unknown: ${whyUnknown(survey)}`, {
      hint: 'Set dataDir or config for the server in zkops.yaml, and check their permissions.',
    })
  }

  const myid = directoryAt(survey, dataDir)?.myid ?? id
  if (myid !== id) {
    const message = `the exec command of server ${id} reaches server ${myid}, according to ${dataDir}/myid`
    throw new ZkopsError('refused.executor', message, { hint: 'Correct exec or dataDir in zkops.yaml.' })
  }

  const unguided = await surveyUnguided(server, survey, signal)
  const conflict = directoryConflicts(server, { survey, unguided, isEdited: predatesConfig(survey) }).join('; ')
  if (conflict === '') return { ...located, dataDir }
  const hint =
    'Set the right dataDir, dataLogDir or config in zkops.yaml. If its zoo.cfg was edited, revert that, or activate it with "zkops roll restart".'
  const message = `the inventory contradicts the host of server ${id}: ${conflict}`
  if (isChange) throw new ZkopsError('refused.directories', message, { hint })
  if (mixesInstallations(server, survey)) {
    throw new ZkopsError('usage', `the data directories of server ${id} are unknown: ${conflict}`, { hint })
  }
  warn(`${message}. The paths of the inventory are read. ${hint}`)
  return { ...located, dataDir }
}

/** Looks for the member's server without the inventory's paths, unless they have led to the zoo.cfg that it uses. */
async function surveyUnguided(server: Locatable, survey: Survey, signal: AbortSignal): Promise<Survey | undefined> {
  const { config, dataDir, dataLogDir, ports } = server
  const file = survey.files.config
  const hasFoundConfigInUse = config === null ? file !== undefined : survey.process?.config === config
  const hasListedPath = [config, dataDir, dataLogDir].some((path) => path !== null)
  if (hasFoundConfigInUse || !hasListedPath || containerOf(server) !== undefined) return undefined
  // Only a running server could contradict `config`.
  if (config !== null && survey.seesNoServer) return undefined
  // The placeholders of exec still need the inventory's values.
  const options = { signal, port: ports.client ?? ports.secure, isUnguided: true, timeoutMs: LOCATE_TIMEOUT_MS }
  const { survey: unguidedSurvey, failure } = await surveyHost(server, options)
  if (failure !== undefined) throw failure
  // If the inventory names a zoo.cfg, another installation without a process is taken to be unused.
  return config === null || unguidedSurvey?.process !== undefined ? unguidedSurvey : undefined
}

/** Whether the snapshots would come from the inventory's dataDir, and the logs from a configuration with another one. */
export function mixesInstallations(listedPaths: MemberPaths, survey: Survey): boolean {
  const { dataDir, dataLogDir } = survey
  if (listedPaths.dataLogDir !== null || dataDir === undefined || dataLogDir?.path === dataDir.path) return false
  const fileId = directoryAt(survey, listedPaths.dataDir)?.owner?.fileId
  return fileId !== undefined && fileId !== dataDir.owner?.fileId
}
