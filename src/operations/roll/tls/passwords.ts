/*
 * The store passwords of `roll tls`. Where the server can read one from a private file, zoo.cfg only names that file,
 * because the AdminServer shows every setting.
 */

import { posix } from 'node:path'
import { surveyOf } from '../../../change/restart/member-survey.ts'
import type { RollMember } from '../../../change/restart/view.ts'
import { keysOf } from '../../../config/file-membership.ts'
import { parseProperties } from '../../../config/java/properties.ts'
import { isReadBy, keySpec } from '../../../config/keys/table.ts'
import { rewriteProperties } from '../../../config/rewrite.ts'
import { entersContainer } from '../../../ensemble/command-routes.ts'
import { passwordIn } from '../../../ensemble/inventory/password.ts'
import { call } from '../../../support/shell-words.ts'
import { configOf } from '../drafts/member-config.ts'
import { hostOf } from '../members/host-access.ts'
import { knownRelease } from '../members/member-facts.ts'
import { executorOf } from '../members/runtime.ts'
import type { RollEnv } from '../work.ts'

export interface PasswordOptions {
  /** A local file. */
  readonly storePasswordFile: string | undefined
  /** Takes the place of `storePasswordFile` for the trust store. */
  readonly trustStorePasswordFile?: string | undefined
}

export interface StorePassword {
  /** Such as `ssl.quorum.keyStore.password`. */
  readonly key: string
  readonly password: string
  /** The file on the member, with its owner as `uid:gid`. Undefined if the password goes into zoo.cfg. */
  readonly file?: { readonly path: string; readonly owner: string }
}

/** The passwords by server id. */
export type Passwords = ReadonlyMap<number, readonly StorePassword[]>

/** `configs` has each member's present zoo.cfg. Throws `input.*` and the failures of `exec`. */
export async function planPasswords(
  { storePasswordFile, trustStorePasswordFile = storePasswordFile }: PasswordOptions,
  configs: ReadonlyMap<number, Uint8Array>,
  env: RollEnv,
): Promise<Passwords> {
  const sources = Object.entries({ keyStore: storePasswordFile, trustStore: trustStorePasswordFile })
  const passwords = sources.flatMap(([store, source]) =>
    source === undefined ? [] : [{ key: `ssl.quorum.${store}.password`, password: passwordIn(source) }],
  )
  const planned = env.members.map(async (member) => {
    const owner = passwords.length === 0 ? undefined : await fileOwner(member, env)
    if (owner === undefined) return [member.id, passwords] as const
    const directory = posix.dirname((await configOf(member, env)).file)
    const config = configs.get(member.id)!
    const inFiles = passwords.map((entry) => ({ ...entry, file: { path: freePath(directory, entry, config), owner } }))
    return [member.id, inFiles] as const
  })
  return new Map(await Promise.all(planned))
}

/** Undefined if the server would not read the file, a new container would lose it, or `exec` cannot give it that owner. */
async function fileOwner(member: RollMember, env: RollEnv): Promise<string | undefined> {
  const release = knownRelease(member, env)
  if (release === undefined || !isReadBy(keySpec('ssl.quorum.keyStore.passwordPath')!, release)) return undefined
  if (entersContainer(executorOf(member, env)?.exec ?? null)) return undefined
  const { process, user, callerUid } = (await surveyOf(member, env)) ?? {}
  if (process?.sharesMounts !== true || user?.groups[0] === undefined) return undefined
  return callerUid === 0 || callerUid === user.uid ? `${user.uid}:${user.groups[0]}` : undefined
}

/** The file that the present zoo.cfg names stays as it is, because a rollback needs it. */
function freePath(directory: string, { key }: StorePassword, config: Uint8Array): string {
  const path = posix.join(directory, key)
  return keysOf(config).get(`${key}Path`) === path ? `${path}.2` : path
}

/** Null removes a key. Only one of the two is kept, because the file takes precedence. */
export function passwordSettings(passwords: readonly StorePassword[]): readonly (readonly [string, string | null])[] {
  return passwords.flatMap(({ key, password, file }) => [
    [key, file === undefined ? password : null] as const,
    [`${key}Path`, file?.path ?? null] as const,
  ])
}

/** A zoo.cfg that works in the same way, and can be checked before the files exist. */
export function withoutPasswordFiles(config: Uint8Array, passwords: readonly StorePassword[]): Uint8Array {
  const inline = passwords.map(({ key, password }) => ({ key, password }))
  return rewriteProperties(parseProperties(config), new Map(passwordSettings(inline)))
}

/** Throws `stopped.command`. */
export async function writePasswordFiles(passwords: Passwords, env: RollEnv): Promise<void> {
  for (const member of env.members) {
    for (const { password, file } of passwords.get(member.id) ?? []) {
      if (file === undefined) continue
      // The server removes one final line feed.
      const bytes = Buffer.from(`${password}\n`)
      const script = call('write_file', file.path, file.owner, '600', bytes.length)
      await hostOf(member, env).change(`create ${file.path} of ${member.name}`, script, bytes)
    }
  }
}
