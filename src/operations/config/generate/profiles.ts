/* Lists and loads profiles for config profiles and config generate. */

import { basename, isAbsolute } from 'node:path'
import { readYaml } from '../../../config/inventory/yaml.ts'
import {
  checkProfilePart,
  mergeProfileParts,
  type Profile,
  type ProfilePart,
  profileOf,
} from '../../../config/profiles/profile.ts'
import { suggestionFor } from '../../../support/did-you-mean.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { LIMITS, readTextFile } from '../../../support/limits.ts'
import { templateFile, templateNames } from './templates.ts'

const EXTENSION = '.yaml'

/** Includes the user's own profiles. */
export function profileNames(): readonly string[] {
  return templateNames('profiles').flatMap((file) => (file.endsWith(EXTENSION) ? [basename(file, EXTENSION)] : []))
}

/** Loads a profile by name or file path. Throws `usage.unknown-profile`, `input.*`. */
export function loadProfile(nameOrFile: string): Profile {
  const file = profileFile(nameOrFile)
  return profileOf(basename(file, EXTENSION), mergedPart(file, []), file)
}

export interface ProfilesResult {
  readonly profiles: readonly Profile[]
}

/** Returns the requested profile, or else all profiles with the smallest machine first. */
export function listProfiles(nameOrFile: string | undefined): ProfilesResult {
  if (nameOrFile !== undefined) return { profiles: [loadProfile(nameOrFile)] }
  const profiles = profileNames().map(loadProfile)
  return { profiles: profiles.sort((a, b) => a.ramBytes - b.ramBytes || a.name.localeCompare(b.name)) }
}

/** Reads a profile file and merges it with the profiles that it extends. */
function mergedPart(file: string, descendants: readonly string[]): ProfilePart {
  if (descendants.includes(file)) {
    throw new ZkopsError('input.malformed', `${file} extends itself: ${[...descendants, file].join(' extends ')}`, {
      file,
    })
  }
  const part = checkProfilePart(parseProfileFile(file), file)
  const base = part.extends as string | undefined
  const inherited = base === undefined ? {} : mergedPart(profileFile(base), [...descendants, file])
  return mergeProfileParts(inherited, part)
}

function parseProfileFile(file: string): unknown {
  const read = readYaml(readTextFile(file, LIMITS.profile))
  if (!('error' in read)) return read.value
  throw new ZkopsError('input.malformed', `cannot parse ${file} as YAML: ${read.error}`, { file })
}

function profileFile(nameOrFile: string): string {
  if (isAbsolute(nameOrFile) || nameOrFile.includes('/') || nameOrFile.endsWith(EXTENSION)) return nameOrFile
  const file = templateFile(`profiles/${nameOrFile}${EXTENSION}`)
  if (file !== undefined) return file
  throw new ZkopsError('usage.unknown-profile', `unknown profile "${nameOrFile}"`, {
    hint: suggestionFor(nameOrFile, profileNames()) ?? `Use one of ${profileNames().join(', ')}.`,
  })
}
