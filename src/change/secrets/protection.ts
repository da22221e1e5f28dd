/* Closes a member's zoo.cfg or its directory to other users before a change, and opens it again in the undo. */

import { posix } from 'node:path'
import { modeGrants, READ } from '../../datadir/access/permissions.ts'
import type { MemberHost } from '../../hosts/member-host.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { bytesOf, isOpenToOthers } from '../../hosts/survey/next-start.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import {
  type Closure,
  exposureOf,
  hidesNewFiles,
  type Leak,
  SECRET_READABLE,
  type SecretChange,
  secretsIn,
} from './exposure.ts'
import { inspectPaths, type PathState, setDirectory, setFile } from './paths.ts'

/** Journals store it. */
export interface Protection {
  readonly id: number
  /** The path by which the server knows its zoo.cfg. */
  readonly config: string
  /** The mode of that file before the change. */
  readonly configMode: number | undefined
  readonly closures: readonly Closure[]
}

export interface PlannedProtection extends Protection {
  readonly leak?: Leak | undefined
}

type ServerFacts = Pick<SecretChange, 'umask' | 'user' | 'writesDirectory'>

export function serverFactsOf(survey: Survey | undefined): ServerFacts {
  const writesDirectory = survey?.configDir?.writable.answer === 'yes'
  return { umask: survey && umaskOf(survey), user: survey?.user, writesDirectory }
}

/** That of the process. A stopped server has that of its only unit, if the unit's files set one value. */
function umaskOf({ process, units, hasUndecidedUnits, launchers }: Survey): number | undefined {
  if (process !== undefined || units?.length !== 1 || hasUndecidedUnits) return process?.umask
  const [value, ...others] = new Set(launchers.flatMap(({ content }) => content.match(/(?<=^UMask=)[0-7]+$/gm) ?? []))
  return value === undefined || others.length > 0 ? undefined : Number.parseInt(value, 8)
}

/** The secrets in a server's zoo.cfg that other users cannot read now, and that its umask would not hide in a rewrite. */
export function guardedKeysOf(survey: Survey): readonly string[] {
  const file = survey.files.config
  if (file === undefined || hidesNewFiles(umaskOf(survey)) || isPublic(file.path, survey)) return []
  // Nothing shows that a file which `exec` may not read has no secret.
  if (file.status === 'denied') return [`the private file ${file.path}`]
  return [...secretsIn(bytesOf(file) ?? new Uint8Array()).keys()]
}

function isPublic(file: string, survey: Survey): boolean {
  const mode = survey.paths.get(file)?.mode ?? 0
  return modeGrants(mode, 'others', READ) && isOpenToOthers(posix.dirname(file), survey)
}

/** Throws the failures of `exec`. */
export async function planProtection(
  host: MemberHost,
  id: number,
  config: string,
  change: SecretChange,
): Promise<PlannedProtection> {
  const paths = await inspectPaths(host, config)
  return { id, config, configMode: paths.file?.mode, ...exposureOf(change, paths) }
}

const pathList = ({ closures }: Protection): string => closures.map(({ open }) => open.path).join(' and ')

export function closingText(protection: Protection): string {
  const regrouped = protection.closures.find(({ open, closed }) => open.gid !== closed.gid)
  const group = regrouped === undefined ? '' : `, with the server's group ${regrouped.closed.gid}`
  return `closes ${pathList(protection)} to other users${group}`
}

export const reopeningText = (protection: Protection): string => `opens ${pathList(protection)} to other users again`

/** Undefined if the secrets stay private. */
export function leakText({ id, leak }: PlannedProtection): string | undefined {
  if (leak === undefined) return undefined
  const condition = leak.isUmaskUnknown ? " unless the server's umask, which is unknown, keeps them out" : ''
  return `all users of the host of server ${id} could read ${leak.keys.join(' and ')}${condition}, and zkops cannot close ${leak.path} to them: ${leak.obstacle}`
}

export function leakRefusal(protections: readonly PlannedProtection[], accept: readonly string[]): Refusal | null {
  const leaking = protections.find(({ leak }) => leak !== undefined)
  if (leaking === undefined || accept.includes(SECRET_READABLE)) return null
  const advice = `Let only the server read that path, or pass --accept ${SECRET_READABLE}`
  return refusal(SECRET_READABLE, `${leakText(leaking)}. ${advice}`, { server: leaking.id, file: leaking.leak!.path })
}

/** It can be repeated. Throws `stopped.command`. */
export async function closePaths(host: MemberHost, { id, config, closures }: Protection): Promise<void> {
  if (closures.length === 0) return
  const present = await inspectPaths(host, config)
  for (const { kind, closed } of closures) {
    if (isInState(present[kind], closed)) continue
    await (kind === 'file' ? setFile : setDirectory)(host, closed, `server ${id}`)
  }
}

const isInState = (present: PathState | undefined, { path, gid, mode }: PathState): boolean =>
  present?.path === path && present.gid === gid && present.mode === mode

/** Whether the paths are still as `closePaths` has left them. Throws the failures of `exec`. */
export async function isStillClosed(host: MemberHost, { config, closures }: Protection): Promise<boolean> {
  const present = await inspectPaths(host, config)
  return closures.every(({ kind, closed }) => isInState(present[kind], closed))
}

const PRIVATE_MODE = 0o600

/** Call it only once zoo.cfg has no other secrets than before the change. Throws `stopped.command`. */
export async function reopenPaths(host: MemberHost, { id, config, configMode, closures }: Protection): Promise<void> {
  const name = `server ${id}`
  for (const { kind, open } of closures) {
    if (kind === 'file') {
      await setFile(host, open, name)
      continue
    }
    // The server may have rewritten zoo.cfg, and has then left a copy with the new secrets.
    await setFile(host, { path: `${config}.bak`, mode: PRIVATE_MODE }, name)
    if (configMode !== undefined) await setFile(host, { path: config, mode: configMode }, name)
    await setDirectory(host, open, name)
  }
}
