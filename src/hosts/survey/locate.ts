/* Answers where a member's files are, for every command that reads them through `exec`. */

import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { containerOf } from '../../net/platform/container.ts'
import type { CommandValues, Executor } from '../../net/remote/command.ts'
import type { Survey } from './model.ts'
import { surveyHost, withoutVersion } from './survey.ts'

/** Absolute paths on the member's host. Null if unknown. */
export type MemberPaths = Pick<CommandValues, 'config' | 'dataDir' | 'dataLogDir'>

export interface LocatedMember extends MemberPaths {
  readonly survey: Survey
}

export type Locatable = Executor & { readonly ports: Pick<InventoryServer['ports'], 'client' | 'secure'> }

export const LOCATE_TIMEOUT_MS = 60_000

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
  const { client, secure } = server.ports
  let located = await locateByPort(server, client ?? secure, signal)
  // The plaintext port may only be the inventory's default.
  if (located.config === null && client !== null && secure !== null) {
    located = await locateByPort(server, secure, signal)
  }
  // A container has one server, and may publish its client port under another number.
  if (located.config === null && containerOf(server) !== undefined) located = await locateByPort(server, 'any', signal)

  const imagePaths = fallbackImagePaths(server, located.survey)
  return imagePaths === undefined ? located : locateByPort({ ...server, ...imagePaths }, 'any', signal)
}

async function locateByPort(
  server: Locatable,
  port: number | 'any' | null,
  signal: AbortSignal,
): Promise<LocatedMember> {
  const options = { signal, port, assumesUser: true, withInstallation: true, timeoutMs: LOCATE_TIMEOUT_MS }
  const { survey, failure } = await surveyHost(server, options)
  if (failure !== undefined) throw failure
  return { ...memberPaths(server, survey), survey: survey! }
}

/** The directories of the image, if the member is a stopped container without a readable zoo.cfg. */
function fallbackImagePaths(listedPaths: MemberPaths, survey: Survey): Omit<MemberPaths, 'config'> | undefined {
  const { state, files, imageDirectories = [] } = survey
  const [dataDir, imageLogDir = null] = imageDirectories
  const isStoppedWithoutConfig = state === 'absent' && files.config?.status !== 'read'
  if (dataDir === undefined || !isStoppedWithoutConfig) return undefined
  const contradictsInventory = listedPaths.dataDir !== null && listedPaths.dataDir !== dataDir
  return contradictsInventory ? undefined : { dataDir, dataLogDir: listedPaths.dataLogDir ?? imageLogDir }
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

/** Why the configuration does not supply a path. */
export function whyUnknown({ files: { config } }: Survey): string {
  if (config === undefined) return 'no readable configuration on its host matches its myid and client port'
  if (config.status === 'read') return `${config.path} sets no dataDir that can be located`
  const problem = config.status === 'missing' ? 'does not exist' : 'cannot be read'
  const cause = config.error ? `: ${config.error}` : ''
  return `${config.path} ${problem}${cause}`
}
