/*
 * The format of a diagnostic bundle (docs/formats.md). Collected data is always diagnosed from a bundle.
 *
 * --collect always redacts it. Paths and host names from a member are never looked up on the operator's machine.
 */

import { lstatSync } from 'node:fs'
import { join } from 'node:path'
import { attempt, ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { isRecord } from '../../../support/is-record.ts'
import { LIMITS, readBounded, readTextFile, type SizeLimit } from '../../../support/limits.ts'
import type { Selector } from '../../../support/selector.ts'
import type { HealthStatus } from '../../health/judge.ts'
import { BUNDLE_MANIFEST } from '../inputs/inputs.ts'
import type { ObservedState } from '../live/present.ts'
import { firstInvalidField, type MEMBER_FILES } from './manifest-schema.ts'
import type { StoredMember } from './problems.ts'
import type { CollectedMember, Collection } from './result.ts'

export const BUNDLE_VERSION = 1

const MAX_QUOTED_LENGTH = 40

export type MemberFile = (typeof MEMBER_FILES)[number]

export interface SavedHealth {
  readonly status: HealthStatus
  readonly findings: readonly Finding[]
  /** `hasQuorum` and `members` are absent in bundles from earlier releases. */
  readonly hasQuorum?: boolean | null
  readonly members?: readonly ObservedState[]
}

export interface Manifest extends Collection {
  readonly zkopsBundle: typeof BUNDLE_VERSION
  /** The release in the inventory. */
  readonly zookeeper: string | null
  /** Absent in bundles of earlier releases. */
  readonly selector?: Selector
  readonly members: readonly StoredMember[]
  readonly health: SavedHealth
}

export interface Bundle extends Manifest {
  readonly directory: string
}

const COPIES: Readonly<Partial<Record<MemberFile, string>>> = { config: 'zoo.cfg', dynamic: 'zoo.cfg.dynamic' }

export function memberDirectory(id: number): string {
  return `server-${id}`
}

/** The path of a member's file in the bundle. */
export function copyOf(id: number, kind: MemberFile): string {
  return `${memberDirectory(id)}/${COPIES[kind] ?? kind}`
}

/** The text of myid or an epoch file. Throws `input.too-long`. */
export function contentOf(
  { directory }: Bundle,
  { id, files }: CollectedMember,
  wanted: MemberFile,
): string | undefined {
  const isRead = files.some(({ kind, status }) => kind === wanted && status === 'read')
  const limit: SizeLimit = wanted === 'myid' ? LIMITS.myid : { ...LIMITS.myid, subject: 'an epoch file' }
  return isRead ? readBounded(join(directory, copyOf(id, wanted)), limit).toString('latin1') : undefined
}

/** The ls output for the data directories, or an empty string. Throws `input.too-long`. */
export function listingOf({ directory }: Bundle, { id }: CollectedMember): string {
  const file = join(directory, memberDirectory(id), 'data-files.txt')
  return lstatSync(file, { throwIfNoEntry: false })?.isFile() ? readTextFile(file, LIMITS.state) : ''
}

/** Throws `input.bundle`. */
export function readBundle(directory: string): Bundle {
  const file = join(directory, BUNDLE_MANIFEST)
  const damageError = (problem: string): ZkopsError =>
    new ZkopsError('input.bundle', `${directory} is a damaged diagnostic bundle: ${problem}`, {
      file,
      hint: `Collect it again, or pass its logs, such as ${join(directory, 'server-1/logs')}.`,
    })

  const content = readTextFile(file, LIMITS.state)
  const json: unknown = attempt(() => JSON.parse(content))
  if (!isRecord(json) || json.zkopsBundle === undefined) throw damageError(`${BUNDLE_MANIFEST} is not a manifest`)
  if (json.zkopsBundle !== BUNDLE_VERSION) {
    const version = JSON.stringify(json.zkopsBundle).slice(0, MAX_QUOTED_LENGTH)
    throw new ZkopsError(
      'input.bundle',
      `${directory} has bundle format version ${version}, but this zkops supports only version ${BUNDLE_VERSION}`,
      { file, hint: 'Use the version of zkops that wrote the bundle, or a later one.' },
    )
  }

  const invalidField = firstInvalidField(json)
  if (invalidField !== undefined) throw damageError(`invalid field "${invalidField}" in ${BUNDLE_MANIFEST}`)

  const manifest = json as unknown as Manifest
  const copies = manifest.members.flatMap(({ id, files, logs }) => [
    ...files.flatMap(({ kind, status }) => (status === 'read' ? copyOf(id, kind) : [])),
    ...logs.map((log) => log.file),
  ])
  const missingCopy = copies.find((copy) => !lstatSync(join(directory, copy), { throwIfNoEntry: false })?.isFile())
  if (missingCopy !== undefined) throw damageError(`${missingCopy} is missing`)

  const findings = manifest.health.findings.map((finding) =>
    finding.zxid === undefined ? finding : { ...finding, zxid: BigInt(finding.zxid) },
  )
  return { ...manifest, health: { ...manifest.health, findings }, directory }
}
