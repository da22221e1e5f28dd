/* Loads the files of config lint, from this machine or from the members. */

import { asDynamicFile, isDynamicFile } from '../../config/files/dynamic-file.ts'
import { type LoadedMember, loadMember, readPipe } from '../../config/files/load.ts'
import type { MemberSelection } from '../../input/open.ts'
import type { MemberConfigs } from './member-configs.ts'
import { isDenied, withUnknownFiles } from './off-host.ts'
import type { CheckOptions } from './optional-checks.ts'

export interface LoadOptions extends Pick<CheckOptions, 'checkFiles' | 'user' | 'signal'> {
  /** The members whose files are read through `exec`, in place of local files. */
  readonly members?: MemberSelection | undefined
}

export interface LoadedFiles {
  /** Set if the files were read from the members. */
  readonly remote: MemberConfigs | undefined
  readonly allFiles: readonly LoadedMember[]
  /** The zoo.cfg files, as the server's user sees them. */
  readonly configs: readonly LoadedMember[]
  readonly dynamicFiles: readonly LoadedMember[]
  /** The files that the user of zkops may not read. */
  readonly deniedFiles: readonly LoadedMember[]
}

export async function loadFiles(paths: readonly string[], options: LoadOptions): Promise<LoadedFiles> {
  const remote = await readRemote(options)
  const localFiles = await readLocal(paths, options.signal)
  const allFiles = [...(remote?.read ?? []), ...localFiles]
  const dynamicFiles = allFiles.filter(isDynamicFile).map(asDynamicFile)
  const deniedFiles = allFiles.filter(({ problem }) => isDenied(problem))
  const staticFiles = allFiles.filter((config) => !isDynamicFile(config) && !isDenied(config.problem))
  const configs = remote ? staticFiles : await forServerUser(staticFiles, options)
  return { remote, allFiles, configs, dynamicFiles, deniedFiles }
}

async function readRemote({ members, signal }: LoadOptions): Promise<MemberConfigs | undefined> {
  if (members === undefined) return undefined
  const { memberConfigs } = await import('./member-configs.ts')
  return memberConfigs(members, signal)
}

async function readLocal(files: readonly string[], signal: AbortSignal): Promise<readonly LoadedMember[]> {
  const configs: LoadedMember[] = []
  for (const file of files) {
    signal.throwIfAborted()
    configs.push(loadMember(file, await readPipe(file, signal)))
  }
  return configs
}

/** Without --check-files, only the write access that reconfigEnabled needs depends on the user. */
async function forServerUser(
  files: readonly LoadedMember[],
  { checkFiles, user }: LoadOptions,
): Promise<readonly LoadedMember[]> {
  const configs = checkFiles ? files : withUnknownFiles(files)
  if (!checkFiles && !configs.some(({ member }) => member.settings.has('reconfigEnabled'))) return configs
  const { asServerUser } = await import('./server-view.ts')
  return configs.map((config) => asServerUser(config, user))
}
