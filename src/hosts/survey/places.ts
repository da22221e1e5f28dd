/* Decides whether the inventory, the zoo.cfg and the process of a member agree on its data directories. Pure. */
import { posix } from 'node:path'
import type { Directory, Survey } from './model.ts'
import { withoutVersion } from './survey.ts'

const SETTINGS = ['dataDir', 'dataLogDir'] as const

type Setting = (typeof SETTINGS)[number]
type ListedPaths = Readonly<Record<Setting, string | null>>
/** A path, with the details of its directory if that was surveyed. */
type Place = Pick<Directory, 'path'> & Partial<Directory>

/** The data directories according to one source. */
interface Places extends Partial<Record<Setting, Place | undefined>> {
  readonly source: string
}

export interface HostEvidence {
  /** A survey that was given the inventory's paths. */
  readonly survey: Survey
  /** A survey that has looked for the member's server without the inventory's paths. */
  readonly unguided?: Survey | undefined
  /** The process may not have read the present zoo.cfg. */
  readonly isEdited: boolean
}

/**
 * Two places are the same directory if their normalized paths, inodes or real paths match. Links, bind mounts, slashes
 * and a trailing version-2 only change the spelling.
 */
function isSamePlace(a: Place, b: Place): boolean {
  const aspects = [
    ({ path }: Place) => withoutVersion(posix.resolve('/', path)),
    ({ owner }: Place) => owner?.fileId,
    ({ realPath }: Place) => realPath,
  ]
  return aspects.some((aspectOf) => aspectOf(a) !== undefined && aspectOf(a) === aspectOf(b))
}

export function directoryAt({ directories }: Survey, wanted: string | null): Directory | undefined {
  return directories.find(({ path }) => path === withoutVersion(wanted))
}

/**
 * A directory may be missing only because exec runs outside the server's container. It is therefore compared only if
 * exec shares the server's mounts.
 */
const isComparable = (directory: Directory | undefined, { process }: Survey): boolean =>
  directory !== undefined && (directory.status !== 'missing' || process?.sharesMounts === true)

/** The directories in the surveyed zoo.cfg. Undefined if that file was not read, or was only guessed. */
function configuredPlaces(survey: Survey | undefined): Places | undefined {
  const file = survey?.files.config
  if (survey === undefined || file?.status !== 'read' || survey.configSource === 'guessed') return undefined
  return { source: file.path, dataDir: survey.dataDir, dataLogDir: survey.dataLogDir }
}

/** Describes each directory that the inventory names, itself or through its `config`, and that the host contradicts. */
export function directoryConflicts(listedPaths: ListedPaths, evidence: HostEvidence): readonly string[] {
  const inventory = inventoryPlaces(listedPaths, evidence.survey)
  const configured = configuredPlaces(evidence.survey)
  const hostSources = hostPlaces(listedPaths, evidence)
  return SETTINGS.flatMap((setting) => {
    // A directory that the inventory does not list is taken from the zoo.cfg that it names.
    const claim = inventory[setting] === undefined ? configured : inventory
    if (claim === undefined) return []
    return firstConflict(setting, claim, hostSources) ?? []
  })
}

function inventoryPlaces({ dataDir, dataLogDir }: ListedPaths, survey: Survey): Places {
  const placeOf = (path: string | null): Place | undefined =>
    path === null ? undefined : (directoryAt(survey, path) ?? { path })
  return { source: 'the inventory', dataDir: placeOf(dataDir), dataLogDir: placeOf(dataLogDir) }
}

/** The directories according to each source on the host: its configurations, and possibly the process. */
function hostPlaces(listedPaths: ListedPaths, { survey, unguided, isEdited }: HostEvidence): readonly Places[] {
  const configs = [survey, unguided]
    .filter((hostSurvey) => hostSurvey !== undefined && isComparable(hostSurvey.dataDir, hostSurvey))
    .map(configuredPlaces)
    .filter((places) => places !== undefined)
  if (listedPaths.dataDir === null && listedPaths.dataLogDir === null) return configs
  // If the process has read this zoo.cfg, a log that is open elsewhere was moved, and the inventory is right.
  if (configs.length > 0 && !isEdited) return configs

  const openLogDirectory = directoryAt(survey, survey.process?.logDirectory ?? null)
  if (!isComparable(openLogDirectory, survey)) return configs
  return [...configs, { source: 'the running process', dataLogDir: openLogDirectory }]
}

function firstConflict(setting: Setting, claim: Places, hostSources: readonly Places[]): string | undefined {
  const claimed = claim[setting]
  if (claimed === undefined) return undefined
  for (const host of hostSources) {
    const found = host[setting]
    if (found !== undefined && !isSamePlace(claimed, found)) {
      return `its ${setting} is ${claimed.path} in ${claim.source}, but ${found.path} in ${host.source}`
    }
  }
  return undefined
}
