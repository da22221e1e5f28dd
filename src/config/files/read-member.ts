/* Finds and reads the configuration of a member. */

import { readdirSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { attempt, ZkopsError } from '../../support/errors.ts'
import { statOf } from '../../support/file-status.ts'
import { isKnownKey } from '../keys/table.ts'
import type { Member } from '../member.ts'
import { type LoadedMember, loadMember } from './load.ts'

/** The search depth, which is enough for `DIR/zk1/conf/zoo.cfg`. */
const MAX_DEPTH = 3
/** In order of preference. Kafka and NiFi use the second name, and Pulsar the third. */
const CONFIG_NAMES = ['zoo.cfg', 'zookeeper.properties', 'zookeeper.conf']

/** The files beside zoo.cfg from which launchers take the JVM flags. */
const ENVIRONMENT_NAMES = ['java.env', 'zookeeper-env.sh', 'environment']

/** Keys that other formats have too, such as a Compose file. */
const COMMON_WORDS = ['version']

/** A configuration file and its display name. */
export interface ConfigLocation {
  readonly file: string
  /**
   * The name relative to the given path, by which the members of two ensembles are matched. Empty for a sole result.
   */
  readonly name: string
}

/** Returns every configuration file under a directory, or the path itself if it is a file or contains none. */
export function configsAt(inputPath: string): readonly ConfigLocation[] {
  if (inputPath === '-' || !isDirectory(inputPath)) return [{ file: inputPath, name: '' }]
  // "DIR/." cannot be examined without permission to enter DIR. Such a directory may contain a zoo.cfg, so that path is
  // returned, and the attempt to read it reports the cause.
  if (!isDirectory(`${inputPath}/.`)) return [{ file: join(inputPath, 'zoo.cfg'), name: '' }]

  const candidateFiles = [...walkConfigFiles(inputPath, '', MAX_DEPTH)]
  const preferredName = CONFIG_NAMES.find((name) => candidateFiles.some((file) => basename(file) === name))
  const configFiles = candidateFiles.filter((file) => basename(file) === preferredName)
  if (configFiles.length === 0) return [{ file: inputPath, name: '' }]
  if (configFiles.length === 1) return [{ file: join(inputPath, configFiles[0]!), name: '' }]
  configFiles.sort(new Intl.Collator('en', { numeric: true }).compare)
  return configFiles.map((name) => ({ file: join(inputPath, name), name }))
}

/** An environment file is read together with the configuration beside it, so it stands for that file. */
export function configFor(file: string): string {
  if (!ENVIRONMENT_NAMES.includes(basename(file)) || statOf(file)?.isFile() !== true) return file
  return CONFIG_NAMES.map((name) => join(dirname(file), name)).find((config) => statOf(config) !== undefined) ?? file
}

function* walkConfigFiles(root: string, directory: string, remainingDepth: number): Generator<string> {
  // A directory that cannot be listed is treated as empty.
  const entries = attempt(() => readdirSync(join(root, directory), { withFileTypes: true })) ?? []
  for (const entry of entries) {
    if (CONFIG_NAMES.includes(entry.name) && !entry.isDirectory()) yield join(directory, entry.name)
  }
  if (remainingDepth === 0) return
  for (const entry of entries) {
    // A mounted ConfigMap keeps a second copy of its files in a directory whose name starts with "..".
    if (entry.name.startsWith('..')) continue
    // Symbolic links to directories are not followed, because they could form a cycle.
    if (entry.isDirectory()) yield* walkConfigFiles(root, join(directory, entry.name), remainingDepth - 1)
  }
}

function isDirectory(inputPath: string): boolean {
  return statOf(inputPath)?.isDirectory() === true
}

const PROBLEM_MESSAGES = {
  missing: 'does not exist',
  directory: 'contains no zoo.cfg',
  hidden: 'cannot be opened: permission denied',
  denied: 'cannot be opened: permission denied',
  special: 'is not a regular file',
} as const

/** Loads a single configuration. Throws `input.missing` or `input.unreadable` if it cannot be read. */
export function readMember(path: string): LoadedMember {
  const [firstConfig, ...otherConfigs] = configsAt(path)
  if (otherConfigs.length > 0) {
    throw new ZkopsError('usage', `${path} contains ${otherConfigs.length + 1} configurations: expected one`, {
      hint: `Pass one of them, for example ${firstConfig!.file}.`,
    })
  }
  return requireReadable(loadMember(firstConfig!.file))
}

/** Throws `input.*` unless the file can be read and parsed. */
export function readConfig(file: string, contents?: Uint8Array): Member {
  return requireReadable(loadMember(file, contents)).member
}

/** Returns its argument, or throws `input.*` if the file could not be read or parsed. */
export function requireReadable(loaded: LoadedMember): LoadedMember {
  const { problem, member } = loaded
  if (problem !== null) {
    const code = problem === 'missing' ? 'input.missing' : 'input.unreadable'
    throw new ZkopsError(code, `${member.file} ${PROBLEM_MESSAGES[problem]}`, { file: member.file })
  }
  const { error } = member.properties
  if (error === null) return loaded
  throw new ZkopsError('input.malformed', `${member.file}, line ${error.line}: ${error.message}`, {
    file: member.file,
    hint: 'Write a literal backslash as two backslashes. No server can read the file until this is fixed.',
  })
}

/** Any text parses as properties, so a file without a known key is taken for a wrong argument. Throws `input.unrecognized`. */
export function requireSettings(...members: readonly [Member, ...Member[]]): void {
  if (members.some(hasKnownSetting)) return
  const [{ file }] = members
  throw new ZkopsError('input.unrecognized', `${file} is not a ZooKeeper configuration: it has no known setting`, {
    file,
    hint: 'Pass a zoo.cfg, or a directory that contains one.',
  })
}

function hasKnownSetting({ settings }: Member): boolean {
  return [...settings.keys()].some((key) => isKnownKey(key) && !COMMON_WORDS.includes(key))
}

/** A server would read a file with the name of a configuration, whatever it contains. Throws `input.unrecognized`. */
export function rejectOtherFormat(member: Member): void {
  if (member.settings.size > 0 && !CONFIG_NAMES.includes(basename(member.file))) requireSettings(member)
}
