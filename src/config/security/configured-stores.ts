/* Lists the key stores and trust stores that a member's settings name. Pure. */

import { type Member, type Setting, settingOf } from '../member.ts'
import type { Release } from '../release.ts'
import type { Side } from './certificate.ts'

/** `ssl.` applies to client connections, and `ssl.quorum.` to quorum connections and the AdminServer. */
export type StorePrefix = 'ssl.' | 'ssl.quorum.'

export interface ConfiguredStore {
  /** The common part of its keys, such as `ssl.quorum.keyStore`. */
  readonly name: string
  readonly prefix: StorePrefix
  readonly role: 'keyStore' | 'trustStore'
  /** The sides of a connection on which the member uses the store. */
  readonly sides: readonly Side[]
  readonly location: Setting
  /** A quorum store that only the AdminServer uses. */
  readonly isAdminOnly?: boolean
}

export function configuredStores(member: Member, release?: Release): readonly ConfiguredStore[] {
  const roles = ['keyStore', 'trustStore'] as const
  // The AdminServer may be the only user of the quorum stores.
  const isAdminOnly =
    settingOf(member, 'admin.forceHttps')?.value === 'true' && settingOf(member, 'sslQuorum')?.value !== 'true'
  const quorumSides: readonly Side[] = isAdminOnly ? ['server'] : ['server', 'client']
  const clientStores = roles.flatMap((role) => storesOf(member, { prefix: 'ssl.', role, sides: ['server'] }, release))
  const quorumStores = roles.flatMap((role) =>
    storesOf(member, { prefix: 'ssl.quorum.', role, sides: quorumSides }, release),
  )
  return [...clientStores, ...quorumStores.map((store) => ({ ...store, isAdminOnly }))]
}

/** Returns one store for all sides, or one for each side if they are configured separately. */
function storesOf(
  member: Member,
  use: Pick<ConfiguredStore, 'prefix' | 'role' | 'sides'>,
  release?: Release,
): readonly ConfiguredStore[] {
  const { prefix, role } = use
  const stores: ConfiguredStore[] = []
  for (const [name, sides] of Map.groupBy(use.sides, (side) => storeName(member, use, side, release))) {
    const location = settingOf(member, `${name}.location`)
    if (location?.value) stores.push({ name, prefix, role, sides, location })
  }
  return stores
}

/** Since 3.10, a member can have a separate key store for outgoing connections, and trust store for incoming ones. */
function storeName(
  member: Member,
  { prefix, role }: Pick<ConfiguredStore, 'prefix' | 'role'>,
  side: Side,
  release?: Release,
): string {
  const commonName = prefix + role
  const isOldRelease = release !== undefined && release.minor < 10
  const separableSide = role === 'keyStore' ? 'client' : 'server'
  if (isOldRelease || side !== separableSide) return commonName

  const separateName = `${prefix}${side}.${role}`
  return settingOf(member, `${separateName}.location`)?.value ? separateName : commonName
}

/** The file of a store, and its password file if it has one. */
export function filesOfStore(member: Member, { name, location }: ConfiguredStore): readonly string[] {
  return [location.value, settingOf(member, `${name}.passwordPath`)?.value ?? ''].filter(Boolean)
}
