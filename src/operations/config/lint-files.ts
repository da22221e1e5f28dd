/* Loads the files of config lint, from this machine or from the members. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { asDynamicFile, isDynamicFile } from '../../config/files/dynamic-file.ts'
import { type LoadedMember, loadMember, readPipe } from '../../config/files/load.ts'
import { rejectOtherFormat } from '../../config/files/read-member.ts'
import { loadPassedConfig } from '../../datadir/installation/passed-config.ts'
import { announcePath } from '../../datadir/installation/passed-files.ts'
import type { MemberSelection } from '../../input/open.ts'
import type { MemberConfigs } from './member-configs.ts'
import { isDenied, withUnknownFiles } from './off-host.ts'
import type { CheckOptions } from './optional-checks.ts'
import { withUnknownNames } from './unknown-names.ts'

export interface LoadOptions extends Pick<CheckOptions, 'checkFiles' | 'resolve' | 'user' | 'signal'> {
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

const THIS_MACHINE = {
  id: 0,
  host: 'localhost',
  zone: null,
  dataDir: null,
  dataLogDir: null,
  config: null,
  pod: null,
  ordinal: 0,
}

export async function loadFiles(paths: readonly string[], options: LoadOptions): Promise<LoadedFiles> {
  const remote = await readRemote(options)
  const localFiles = await readLocal(paths, options)
  const allFiles = [...(remote?.read ?? []), ...localFiles]
  const dynamicFiles = allFiles.filter(isDynamicFile).map(asDynamicFile)
  const deniedFiles = allFiles.filter(({ problem }) => isDenied(problem))
  const staticFiles = allFiles.filter((config) => !isDynamicFile(config) && !isDenied(config.problem))
  const configs = remote ? staticFiles : await forServerUser(await withoutUnknowns(staticFiles, options), options)
  return { remote, allFiles, configs, dynamicFiles, deniedFiles }
}

async function readRemote({ members, signal }: LoadOptions): Promise<MemberConfigs | undefined> {
  if (members === undefined) return undefined
  const { memberConfigs } = await import('./member-configs.ts')
  return memberConfigs(members, signal)
}

async function readLocal(
  files: readonly string[],
  { checkFiles, signal }: LoadOptions,
): Promise<readonly LoadedMember[]> {
  const configs: LoadedMember[] = []
  for (const file of files) {
    signal.throwIfAborted()
    const contents = await readPipe(file, signal)
    const loaded = checkFiles ? loadForThisHost(file, contents) : loadPassedConfig(file, { contents })
    rejectOtherFormat(loaded.member)
    configs.push(checkFiles || isOnItsHost(loaded) ? await withHostExposure(loaded, signal) : loaded)
  }
  return configs
}

/** The permissions of a copy, such as one in a Git repository, say nothing about the server. */
function isOnItsHost({ member, foreignDataDir }: LoadedMember): boolean {
  const dataDir = member.settings.get('dataDir')?.value
  return dataDir !== undefined && foreignDataDir === undefined && existsSync(join(dataDir, 'version-2'))
}

/** Adds what the other users of this host can read. */
async function withHostExposure(loaded: LoadedMember, signal: AbortSignal): Promise<LoadedMember> {
  const { memberHost } = await import('../../hosts/member-host.ts')
  const { readableFileFindings } = await import('./readable-files.ts')
  const { withRunningSecrets } = await import('./running-secrets.ts')
  const member = withRunningSecrets(loaded.member)
  const findings = await readableFileFindings(member, {
    host: memberHost(null, THIS_MACHINE, signal),
    prefix: '',
    dataDir: member.settings.get('dataDir')?.value,
    dataLogDir: member.settings.get('dataLogDir')?.value,
  })
  return { ...loaded, member, findings: [...loaded.findings, ...findings] }
}

/** With --check-files, the user asks for the directories of this machine, as for a draft of its zoo.cfg. */
function loadForThisHost(file: string, contents: Uint8Array | undefined): LoadedMember {
  const loaded = loadMember(file, contents)
  for (const key of ['dataDir', 'dataLogDir', 'dynamicConfigFile']) {
    const path = loaded.member.settings.get(key)?.value
    if (path !== undefined) announcePath(file, key, path)
  }
  return loaded
}

/** Files and names that this machine lacks are unknown, unless a flag asks to check them here. */
async function withoutUnknowns(
  files: readonly LoadedMember[],
  { checkFiles, resolve }: LoadOptions,
): Promise<readonly LoadedMember[]> {
  if (checkFiles) return files
  const configs = withUnknownFiles(files)
  return resolve ? configs : withUnknownNames(configs)
}

/** Without --check-files, only the write access that reconfigEnabled needs depends on the user. */
async function forServerUser(
  configs: readonly LoadedMember[],
  { checkFiles, user }: LoadOptions,
): Promise<readonly LoadedMember[]> {
  if (!checkFiles && !configs.some(({ member }) => member.settings.has('reconfigEnabled'))) return configs
  const { asServerUser } = await import('./server-view.ts')
  return configs.map((config) => (config.foreignDataDir === undefined ? asServerUser(config, user) : config))
}
