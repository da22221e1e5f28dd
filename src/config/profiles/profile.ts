/*
 * A hardware profile holds the settings for a type of machine and workload. Profiles are YAML files, and one may extend
 * another and list only the differences. `accepts` lists the findings of config lint that the profile tolerates.
 */

import { ZkopsError } from '../../support/errors.ts'
import type { Int } from '../../support/json-types.ts'
import { sizeBytes } from '../../support/size.ts'
import { profileProblem, REQUIRED_FIELDS } from './check-fields.ts'

export interface SettingWithReason {
  readonly value: string
  readonly why: string
}

export interface Profile {
  readonly name: string
  readonly summary: string
  readonly members: string
  readonly cores: Int
  readonly ramBytes: Int
  /** The heap is `share` of the memory, up to `mostBytes`. A null `startBytes` starts with the full heap. */
  readonly heap: { readonly share: number; readonly mostBytes: number; readonly startBytes: number | null }
  /** Null selects the JVM's default. */
  readonly directBytes: number | null
  readonly pauseMs: number
  readonly preTouch: boolean
  /** The recommended device for dataLogDir. `any` allows the data device, and `none` omits dataLogDir. */
  readonly logDevice: 'ssd' | 'nvme' | 'any' | 'none'
  readonly openFiles: number
  /** The minimum disk space for snapshots and for logs. */
  readonly dataSpaceBytes: number
  readonly logSpaceBytes: number
  readonly initLimitAtLeast: number
  /** Keys of zoo.cfg, in the order in which they are written. */
  readonly settings: Readonly<Record<string, SettingWithReason>>
  readonly accepts: readonly { readonly code: string; readonly why: string }[]
}

/** The validated contents of a profile file, before they are merged with the profile that it extends. */
export type ProfilePart = Partial<Omit<ProfileFile, 'heap'>> & {
  readonly extends?: string
  readonly heap?: Partial<ProfileFile['heap']>
}

type VerbatimField =
  'summary' | 'members' | 'cores' | 'pauseMs' | 'preTouch' | 'logDevice' | 'openFiles' | 'initLimitAtLeast' | 'accepts'

/** A complete profile as it is written in YAML, where sizes are text such as `4GiB`. */
interface ProfileFile extends Pick<Profile, VerbatimField> {
  readonly ram: string
  readonly heap: { readonly share: number; readonly most: string; readonly start?: string | null }
  readonly directMemory: string | null
  readonly dataSpace: string
  readonly logSpace: string
  readonly settings: Readonly<Record<string, { readonly value: unknown; readonly why: string } | null>>
}

/** Throws `input.malformed` with the name of the invalid field. */
export function checkProfilePart(raw: unknown, file: string): ProfilePart {
  const problem = profileProblem(raw)
  if (problem === undefined) return raw as ProfilePart
  throw new ZkopsError('input.malformed', `invalid profile ${file}: ${problem}`, {
    file,
    hint: 'Run "zkops config profiles show medium" to see the fields of a profile.',
  })
}

/** Merges two profiles, with `overrides` taking precedence. Settings are overridden individually. */
export function mergeProfileParts(parent: ProfilePart, overrides: ProfilePart): ProfilePart {
  return {
    ...parent,
    ...overrides,
    heap: { ...parent.heap, ...overrides.heap },
    settings: { ...parent.settings, ...overrides.settings },
    accepts: [...(parent.accepts ?? []), ...(overrides.accepts ?? [])],
  }
}

function assertComplete(part: ProfilePart, file: string): asserts part is ProfileFile {
  const missingFields = [
    ...REQUIRED_FIELDS.filter((field) => !Object.hasOwn(part, field)),
    ...['share', 'most'].filter((field) => !Object.hasOwn(part.heap!, field)).map((field) => `heap.${field}`),
  ]
  if (missingFields.length > 0) {
    throw new ZkopsError('input.malformed', `invalid profile ${file}: missing ${missingFields.join(', ')}`, {
      file,
      hint: 'Add the missing fields, or extend another profile with "extends: medium".',
    })
  }
}

/** Throws `input.malformed` if a required field is missing from the merged profile. */
export function profileOf(name: string, part: ProfilePart, file: string): Profile {
  assertComplete(part, file)
  const { heap, settings } = part
  return {
    name,
    summary: part.summary,
    members: part.members,
    cores: part.cores,
    ramBytes: bytesOf(part.ram),
    heap: { share: heap.share, mostBytes: bytesOf(heap.most), startBytes: heap.start ? bytesOf(heap.start) : null },
    directBytes: part.directMemory === null ? null : bytesOf(part.directMemory),
    pauseMs: part.pauseMs,
    preTouch: part.preTouch,
    logDevice: part.logDevice,
    openFiles: part.openFiles,
    dataSpaceBytes: bytesOf(part.dataSpace),
    logSpaceBytes: bytesOf(part.logSpace),
    initLimitAtLeast: part.initLimitAtLeast,
    settings: Object.fromEntries(
      Object.entries(settings).flatMap(([key, setting]) =>
        setting === null ? [] : [[key, { value: String(setting.value), why: setting.why }] as const],
      ),
    ),
    accepts: part.accepts,
  }
}

function bytesOf(size: string): number {
  return sizeBytes(size)!
}
