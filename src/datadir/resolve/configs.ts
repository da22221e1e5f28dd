/* Finds the configuration of a data directory, and maps its paths when the volume is mounted somewhere else. */
import { existsSync, readlinkSync } from 'node:fs'
import { dirname, isAbsolute, join, relative, resolve } from 'node:path'
import { lastEntries, parseProperties } from '../../config/java/properties.ts'
import { javaTrim } from '../../config/java/values.ts'
import { attempt, unlessError, ZkopsError } from '../../support/errors.ts'
import { LIMITS, readBounded } from '../../support/limits.ts'
import { ancestors, hasData, isSamePath, type Store, statOf, storeAt, storesBelow } from './stores.ts'

/** The directories that a configuration names, as absolute paths. */
export interface ConfiguredPaths {
  readonly file: string
  readonly dataDir: string
  readonly dataLogDir: string | undefined
}

const CONFIG_NAMES: readonly string[] = ['zoo.cfg', 'zookeeper.properties', 'zookeeper.conf']
/** These are relative to a volume, an installation or the root of a file system. */
const CONFIG_DIRECTORIES: readonly string[] = [
  ...['.', 'conf', 'config', 'etc/zookeeper', 'etc/zookeeper/conf', 'etc/zookeeper/conf_example', 'etc/kafka'],
  ...['opt/zookeeper/conf', 'opt/bitnami/zookeeper/conf', 'opt/kafka/config'],
]
const MAX_LEVELS = 5
const MAX_LINKS = 8

/** Throws `input.missing`, `input.unreadable`, `input.too-long` or `input.no-data-dir`. */
export function configuredPaths(file: string): ConfiguredPaths {
  const entries = lastEntries(parseProperties(readBounded(file, LIMITS.configuration)))
  const [dataDir, dataLogDir] = ['dataDir', 'dataLogDir'].map((key) => {
    const entry = entries.get(key)
    return entry === undefined ? undefined : javaTrim(entry.value)
  })
  if (dataDir === undefined) {
    throw new ZkopsError('input.no-data-dir', `${file} sets no dataDir`, {
      file,
      hint: 'Pass the data directory.',
    })
  }
  // A relative path starts at the server's working directory, which for Pulsar and NiFi is the parent of conf.
  const bases = [dirname(file), ...rootsOf(file)]
  const base = bases.find((directory) => existsSync(resolve(directory, dataDir))) ?? dirname(file)
  return { file, dataDir: resolve(base, dataDir), dataLogDir: dataLogDir ? resolve(base, dataLogDir) : undefined }
}

/**
 * Finds a configuration whose `key` is this directory. In a relocated volume, the directory's path inside the volume
 * must be a suffix of the configured path.
 */
export function findConfig(directory: string, key: 'dataDir' | 'dataLogDir'): ConfiguredPaths | undefined {
  let relocated: ConfiguredPaths | undefined
  for (const root of new Set([...ancestors(directory, MAX_LEVELS), '/'])) {
    for (const paths of configsIn(root)) {
      const configured = paths[key]
      if (configured === undefined) continue
      if (isSamePath(configured, directory)) return paths
      if (matchesRelocated(configured, root, directory)) relocated ??= paths
    }
  }
  return relocated
}

/** Whether `directory` may be the configured path, in a volume that is now mounted at `root`. */
function matchesRelocated(configured: string, root: string, directory: string): boolean {
  if (root === '/') return false
  const namesOtherDirectory = configured.startsWith(`${root}/`) && existsSync(configured)
  if (namesOtherDirectory) return false
  const inside = relative(root, directory)
  return inside === '' || configured.endsWith(`/${inside}`)
}

/** Finds a configuration whose `key` is this directory at its current path. */
export function configReferencing(directory: string, key: 'dataDir' | 'dataLogDir'): ConfiguredPaths | undefined {
  const config = findConfig(directory, key)
  return config !== undefined && isSamePath(config[key]!, directory) ? config : undefined
}

/** Whether a file is the configuration that is found for its dataDir, and not a copy or a draft. */
export function isInstalledConfig(file: string, dataDir: string): boolean {
  const found = configReferencing(dataDir, 'dataDir')
  return found !== undefined && isSamePath(found.file, file)
}

export function configIn(directory: string): string | undefined {
  return CONFIG_NAMES.map((name) => join(directory, name)).find((file) => statOf(file)?.isFile())
}

/** Returns the configuration in a directory that has no data, if it applies to that directory. */
export function configDirectory(directory: string): ConfiguredPaths | undefined {
  const file = configIn(directory)
  const isUsed = (store: Store): boolean => hasData(store) || store.isVersioned
  if (file === undefined || [storeAt(directory), ...storesBelow(directory).stores].some(isUsed)) return undefined
  const config = configuredPaths(file)
  if (isSamePath(config.dataDir, directory)) return undefined
  // If the myid files differ, this is an emptied volume, and the configured dataDir belongs to another local member.
  const [own, other] = [directory, config.dataDir]
    .map(myidFile)
    .map((myid) => statOf(myid)?.isFile() && readBounded(myid, LIMITS.myid).toString().trim())
  return own === undefined || own === other ? config : undefined
}

/** Finds the configured dataDir inside the volume that contains the configuration. */
export function dataDirNear({ file, dataDir }: ConfiguredPaths): string | undefined {
  const parts = dataDir.split('/')
  const roots = rootsOf(file).filter((root) => root !== '/')
  return parts
    .flatMap((_, i) => roots.map((root) => join(root, ...parts.slice(i + 1))))
    .find((path) => storeAt(path).isVersioned)
}

/** Translates `path` by applying the same relocation that moved the directory `from` to `to`. */
export function relocate(path: string, from: string, to: string): string {
  return join(to, relative(from, path))
}

/** Finds the myid file. Debian's is an absolute link into /etc, which must be followed inside the mounted volume. */
export function myidFile(dataDir: string): string {
  const file = join(dataDir, 'myid')
  if (linkTarget(file) === undefined) return file
  const targets = ancestors(dataDir, MAX_LEVELS).map((root) => resolveInRoot(root, relative(root, file)))
  return targets.find(existsSync) ?? file
}

/** Lists the directories in which `file` is at a conventional location. */
function rootsOf(file: string): readonly string[] {
  const directory = dirname(file)
  return ancestors(directory, MAX_LEVELS).filter((root) =>
    CONFIG_DIRECTORIES.includes(relative(root, directory) || '.'),
  )
}

function configsIn(root: string): readonly ConfiguredPaths[] {
  return CONFIG_DIRECTORIES.filter((path) => existsSync(join(root, dirname(path))))
    .map((path) => [resolveInRoot(root, path), join(root, path)].find(existsSync))
    .flatMap((directory) => (directory === undefined ? [] : CONFIG_NAMES.map((name) => join(directory, name))))
    .filter((file) => existsSync(file) && statOf(file)?.isFile())
    .flatMap((file) => unlessError('input', () => configuredPaths(file)) ?? [])
}

/** Follows symbolic links as if `root` were the root of the file system. */
function resolveInRoot(root: string, path: string): string {
  const parts = path.split('/')
  let current = root
  for (let links = 0; parts.length > 0; ) {
    const next = join(current, parts.shift()!)
    const target = links < MAX_LINKS ? linkTarget(next) : undefined
    if (target === undefined) {
      current = next
      continue
    }
    links++
    if (isAbsolute(target)) current = root
    parts.unshift(...target.split('/'))
  }
  return current
}

function linkTarget(path: string): string | undefined {
  return attempt(() => readlinkSync(path))
}
