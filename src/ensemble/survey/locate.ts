/* Answers where a member's files are, for every command that reads them through `exec`. */

import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { containerOf } from '../../net/platform/container.ts'
import type { CommandValues, Executor } from '../../net/remote/command.ts'
import { ZkopsError } from '../../support/errors.ts'
import { warn } from '../../support/warn.ts'
import { predatesConfig } from '../preflight/next-start.ts'
import type { Survey } from './model.ts'
import { directoryAt, directoryConflicts } from './places.ts'
import { surveyHost, withoutVersion } from './survey.ts'

/** Absolute paths on the member's host. Null if unknown. */
export type MemberPaths = Pick<CommandValues, 'config' | 'dataDir' | 'dataLogDir'>

export interface LocatedMember extends MemberPaths {
  readonly survey: Survey
}

type Locatable = Executor & { readonly ports: Pick<InventoryServer['ports'], 'client' | 'secure'> }

const TIMEOUT_MS = 60_000

/** The inventory takes precedence over the configuration. A guessed configuration may be another server's. */
function memberPaths(listedPaths: MemberPaths, survey: Survey | undefined): MemberPaths {
  const file = survey?.configSource === 'guessed' ? undefined : survey?.files.config
  const configSurvey = file?.status === 'read' ? survey : undefined
  const dataPath = configSurvey?.dataDir?.path
  const logPath = configSurvey?.dataLogDir?.path
  // The inventory may name the version-2 subdirectory. That suffix is removed, unless zoo.cfg has the same path.
  const rootOf = (path: string | null): string | null =>
    path === null || path === dataPath || path === logPath ? path : withoutVersion(path)
  const dataDir = rootOf(listedPaths.dataDir) ?? dataPath ?? null
  // If zoo.cfg keeps the logs with the snapshots, they follow a dataDir that the inventory overrides.
  const configuredLogs = logPath !== undefined && logPath === dataPath ? dataDir : logPath
  return {
    config: file?.path ?? listedPaths.config,
    dataDir,
    dataLogDir: rootOf(listedPaths.dataLogDir) ?? configuredLogs ?? survey?.process?.logDirectory ?? null,
  }
}

/** Throws `usage`, `interrupted` and the failure of `exec`. */
export async function locateMember(
  server: Locatable,
  { signal }: { readonly signal: AbortSignal },
): Promise<LocatedMember> {
  const locate = async (port: number | 'any' | null, executor = server): Promise<LocatedMember> => {
    const options = { signal, port, assumesUser: true, withInstallation: true, timeoutMs: TIMEOUT_MS }
    const { survey, failure } = await surveyHost(executor, options)
    if (failure !== undefined) throw failure
    return { ...memberPaths(executor, survey), survey: survey! }
  }

  const { client, secure } = server.ports
  let located = await locate(client ?? secure)
  // The plaintext port may only be the inventory's default.
  if (located.config === null && client !== null && secure !== null) located = await locate(secure)
  // A container has one server, and may publish its client port under another number.
  if (located.config === null && containerOf(server) !== undefined) located = await locate('any')

  // A stopped container without a readable zoo.cfg is surveyed again with the directories of its image.
  const { state, files, imageDirectories = [] } = located.survey
  const [dataDir, imageLogDir = null] = imageDirectories
  const isStoppedWithoutConfig = state === 'absent' && files.config?.status !== 'read'
  if (dataDir === undefined || !isStoppedWithoutConfig) return located
  const contradictsInventory = server.dataDir !== null && server.dataDir !== dataDir
  if (contradictsInventory) return located
  return locate('any', { ...server, dataDir, dataLogDir: server.dataLogDir ?? imageLogDir })
}

/** The zoo.cfg in the inventory, or else the one that `exec` finds. Null if there is neither. */
export async function configPathOf(server: InventoryServer, signal: AbortSignal): Promise<string | null> {
  if (server.config !== null || server.exec === null) return server.config
  try {
    const { config } = await locateMember(server, { signal })
    return config
  } catch {
    signal.throwIfAborted()
    return null
  }
}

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
      hint: 'Set dataDir or config for the server in zkops.yaml, and check that the user of exec can read them.',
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
  const options = { signal, port: ports.client ?? ports.secure, isUnguided: true, timeoutMs: TIMEOUT_MS }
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

/** Why the configuration does not supply a path. */
export function whyUnknown({ files: { config } }: Survey): string {
  if (config === undefined) return 'no readable configuration on its host matches its myid and client port'
  if (config.status === 'read') return `${config.path} sets no dataDir that can be located`
  const problem = config.status === 'missing' ? 'does not exist' : 'cannot be read'
  const cause = config.error ? `: ${config.error}` : ''
  return `${config.path} ${problem}${cause}`
}
