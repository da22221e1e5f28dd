/*
 * The configuration and other non-data files that a member will read at its next start, from the survey of its host.
 * Pure.
 */

import { posix } from 'node:path'
import { readEnsemble } from '../../config/ensemble.ts'
import { readLauncherEnv } from '../../config/files/launcher-env.ts'
import { type PropertiesFile, parseProperties } from '../../config/java/properties.ts'
import type { Inherited } from '../../config/jvm-env.ts'
import type { ShellFile } from '../../config/launcher/shell.ts'
import { type Member, type Setting, settingsOf } from '../../config/member.ts'
import { type Membership, membershipOf } from '../../net/observe/membership.ts'
import { utf8 } from '../../net/remote/frame.ts'
import { javaMajor } from '../../support/java-version.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { systemProperties } from './flags.ts'
import type { RemoteFile, Survey } from './model.ts'

export interface NextStart {
  readonly survey: Survey
  /** The settings, with the dynamic file and the JVM flags. */
  readonly config: Member
  /** The dynamic file. It is null if zoo.cfg names none, and undefined if it could not be read. */
  readonly dynamic: PropertiesFile | 'missing' | null | undefined
  /** The server list. It is null if there is none, and undefined if the dynamic file could not be read. */
  readonly list: Membership | null | undefined
}

/** Why the configuration of the next start is unknown. */
export type UnknownStart = string

export const isUnknownStart = (next: NextStart | UnknownStart): next is UnknownStart => typeof next === 'string'

export const bytesOf = (file: RemoteFile | undefined): Buffer | undefined =>
  file?.status === 'read' ? Buffer.from(file.content, 'latin1') : undefined

/** Returns the reason if the configuration is unknown. `newConfig` is a zoo.cfg that the change will install. */
export function nextStartOf(id: number, survey: Survey | undefined, newConfig?: Uint8Array): NextStart | UnknownStart {
  if (survey === undefined) return SETUP_GAPS.noHost
  if (survey.failure !== undefined) return survey.failure
  const onDisk = survey.files.config
  if (onDisk === undefined || survey.configSource === 'guessed') return SETUP_GAPS.noConfig
  const bytes = newConfig ?? bytesOf(onDisk)
  if (bytes === undefined) return `cannot read ${onDisk.path}`

  return parseNextStart(id, survey, onDisk.path, bytes)
}

function parseNextStart(id: number, survey: Survey, file: string, bytes: Uint8Array): NextStart {
  const properties = parseProperties(bytes)
  const staticSettings = settingsOf(file, properties)
  const settings = new Map(staticSettings.map((setting) => [setting.key, setting]))
  const dynamicFile = settings.get('dynamicConfigFile')?.value
  const source = dynamicFile === undefined ? staticSource(staticSettings) : dynamicSource(dynamicFile, survey)

  const flags = [...systemProperties([...survey.launcherFlags, ...survey.flags])]
  const config: Member = {
    file,
    properties,
    settings,
    flags: new Map(flags.map(([key, value]) => [key, { key, value, file, line: 0 }])),
    hasUnknownFlags: !survey.flagsComplete,
    java: javaMajor(survey.process?.javaVersion ?? ''),
    jvm: launcherEnv(survey, file),
    dynamic: dynamicFile === undefined ? null : { file: dynamicFile, settings: source.entries },
    ensemble: readEnsemble(source.entries),
    myid: { state: 'id', id: BigInt(id) },
    hasNextDynamicFile: survey.files.next?.status === 'read',
    writable: survey.configDir?.writable.answer !== 'no',
  }
  return { survey, config, dynamic: source.dynamic, list: source.list }
}

/** The file that has the server list. `entries` are all of its settings. */
interface ListSource extends Pick<NextStart, 'dynamic' | 'list'> {
  readonly entries: readonly Setting[]
}

function staticSource(entries: readonly Setting[]): ListSource {
  return { dynamic: null, entries, list: serverListOf(entries) }
}

/** If zoo.cfg names a dynamic file, only that file has the server list, even if it could not be read. */
function dynamicSource(path: string, survey: Survey): ListSource {
  const dynamic = dynamicOf(path, survey)
  if (dynamic === undefined || dynamic === 'missing') return { dynamic, entries: [], list: undefined }
  const entries = settingsOf(path, dynamic)
  return { dynamic, entries, list: serverListOf(entries) }
}

function serverListOf(entries: readonly Setting[]): Membership | null {
  const lines = entries.map(({ key, value }) => `${key}=${value}`)
  return membershipOf(lines, 'file')
}

/** The system properties of the next start. A server turns the settings of zoo.cfg into properties. */
export function propertiesOf({ config }: NextStart): ReadonlyMap<string, string> {
  return new Map([
    ...[...config.flags.values()].map(({ key, value }) => [key, value] as const),
    ...[...config.settings.values()].map(({ key, value }) => [`zookeeper.${key}`, value] as const),
  ])
}

/** `prefix` is put before each path, to name the host. */
export function launcherEnv(
  { launchers }: Pick<Survey, 'launchers'>,
  config: string,
  prefix = '',
  inherited: Inherited = {},
): Member['jvm'] {
  const read = (file: string): readonly ShellFile[] =>
    launchers
      .filter(({ path }) => posix.normalize(path) === file)
      .slice(0, 1)
      .map(({ path, status, content }) => ({ file: prefix + path, text: status === 'read' ? utf8(content) : null }))
  return readLauncherEnv(posix.dirname(config), read, inherited)
}

/** File times and the boot time, from which a process's start time is computed, have a resolution of one second. */
export const SLACK_MS = 2000

export function isAfterStart(survey: Survey | undefined, timeMs: number | undefined): boolean {
  const started = survey?.process?.javaStartedAtMs ?? survey?.process?.startedAtMs
  return started !== undefined && timeMs !== undefined && timeMs > started + SLACK_MS
}

/** Whether the server was started before the last change of its zoo.cfg. */
export function predatesConfig(survey: Survey | undefined): boolean {
  return isAfterStart(survey, survey?.files.config?.modifiedMs)
}

/** Like `predatesConfig`, except for the server's own change: it rewrites zoo.cfg with each new dynamic file. */
export function isEditedSinceStart(survey: Survey): boolean {
  const { config, dynamic } = survey.files
  return predatesConfig(survey) && config!.modifiedMs! > (dynamic?.modifiedMs ?? 0) + SLACK_MS
}

function dynamicOf(path: string, { files: { dynamic }, process }: Survey): PropertiesFile | 'missing' | undefined {
  if (dynamic === undefined) return undefined
  // A new zoo.cfg may name another file than the one that was surveyed. A relative path matches by its end.
  const isSurveyedFile = dynamic.path === path || dynamic.path.endsWith(`/${path}`)
  if (!isSurveyedFile) return undefined
  // If the process was not found, exec may be running outside the server's container, where its paths do not exist.
  if (dynamic.status === 'missing') return process === undefined ? undefined : 'missing'
  const bytes = bytesOf(dynamic)
  return bytes === undefined ? undefined : parseProperties(bytes)
}

const OTHERS_SEARCH = 0o001

/** Whether neither the directory nor one above it is known to keep other users out. */
export function isOpenToOthers(directory: string, survey: Survey): boolean {
  const mode = survey.paths.get(directory)?.mode
  if (mode !== undefined && (mode & OTHERS_SEARCH) === 0) return false
  const parent = posix.dirname(directory)
  return parent === directory || isOpenToOthers(parent, survey)
}
