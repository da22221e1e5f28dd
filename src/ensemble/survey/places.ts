/* Decides whether the inventory, the zoo.cfg and the process of a member agree on its data directories. Pure. */
import { posix } from 'node:path'
import type { Directory, Survey } from './model.ts'
import { withoutVersion } from './survey.ts'

const SETTINGS = ['dataDir', 'dataLogDir'] as const

type Setting = (typeof SETTINGS)[number]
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
export function directoryConflicts(
  listedPaths: Readonly<Record<Setting, string | null>>,
  { survey, unguided, isEdited }: HostEvidence,
): readonly string[] {
  const placeOf = (path: string | null): Place | undefined =>
    path === null ? undefined : (directoryAt(survey, path) ?? { path })
  const inventory = {
    source: 'the inventory',
    dataDir: placeOf(listedPaths.dataDir),
    dataLogDir: placeOf(listedPaths.dataLogDir),
  }
  const configured = configuredPlaces(survey)

  const comparableConfigs = [survey, unguided]
    .filter((hostSurvey) => hostSurvey !== undefined && isComparable(hostSurvey.dataDir, hostSurvey))
    .map(configuredPlaces)
    .filter((places) => places !== undefined)
  const hasListedPath = listedPaths.dataDir !== null || listedPaths.dataLogDir !== null
  const openLogDirectory = directoryAt(survey, survey.process?.logDirectory ?? null)
  // The process is consulted only if zoo.cfg was edited or cannot be compared. If the process has read this zoo.cfg, a
  // log that is open elsewhere was moved, and the inventory is right.
  const needsProcess = (isEdited || comparableConfigs.length === 0) && hasListedPath
  const hostSources: readonly Places[] =
    needsProcess && isComparable(openLogDirectory, survey)
      ? [...comparableConfigs, { source: 'the running process', dataLogDir: openLogDirectory }]
      : comparableConfigs

  return SETTINGS.flatMap((setting) => {
    // A directory that the inventory does not list is taken from the zoo.cfg that it names.
    const claimingSource = inventory[setting] === undefined ? configured : inventory
    const claimedPlace = claimingSource?.[setting]
    if (claimedPlace === undefined) return []
    const conflictingSource = hostSources.find(
      ({ [setting]: place }) => place !== undefined && !isSamePlace(claimedPlace, place),
    )
    if (conflictingSource === undefined) return []
    return `its ${setting} is ${claimedPlace.path} in ${claimingSource!.source}, but ${conflictingSource[setting]!.path} in ${conflictingSource.source}`
  })
}
