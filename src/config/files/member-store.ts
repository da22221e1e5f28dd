/* Opens a member's key stores and trust stores with the configured passwords. */

import type { X509Certificate } from 'node:crypto'
import { unbracketed } from '../../support/host-port.ts'
import { LIMITS } from '../../support/limits.ts'
import { ipv4, ipv6 } from '../java/inet.ts'
import { type Member, memberId, type Setting, settingOf } from '../member.ts'
import { type OpenedStore, openStore } from './open-store.ts'
import { readBytes } from './server-view.ts'

export type StoreRole = 'keyStore' | 'trustStore'

/** `ssl.` applies to client connections, and `ssl.quorum.` to quorum connections and the AdminServer. */
export type StorePrefix = 'ssl.' | 'ssl.quorum.'

export interface MemberStore {
  readonly prefix: StorePrefix
  readonly role: StoreRole
  readonly location: Setting
  readonly outcome: OpenedStore | { readonly state: 'missing' | 'password-file'; readonly why: string }
}

export function storesOf(member: Member): readonly MemberStore[] {
  const roles = ['keyStore', 'trustStore'] as const
  return (['ssl.', 'ssl.quorum.'] as const).flatMap((prefix) => roles.flatMap((role) => storeAt(member, prefix, role)))
}

function storeAt(member: Member, prefix: StorePrefix, role: StoreRole, name: string = prefix + role): MemberStore[] {
  const location = settingOf(member, `${name}.location`)
  if (location === undefined) return []
  return [{ prefix, role, location, outcome: openConfiguredStore(member, name, location) }]
}

/** Like `storesOf`, plus the 3.10 key store for outgoing quorum connections, whose certificate expires separately. */
export function expiringStoresOf(member: Member): readonly MemberStore[] {
  return [...storesOf(member), ...storeAt(member, 'ssl.quorum.', 'keyStore', 'ssl.quorum.client.keyStore')]
}

function openConfiguredStore(member: Member, store: string, { value: file }: Setting): MemberStore['outcome'] {
  const bytes = readBytes(file, LIMITS.certificate)
  if (typeof bytes === 'string') return { state: 'missing', why: `cannot open ${file} (${bytes})` }
  const password = passwordOf(member, store)
  if (password === undefined) {
    return { state: 'password-file', why: `cannot read the file named by ${store}.passwordPath` }
  }
  return openStore(bytes, password)
}

/** Like the server, reads a password file without its line ending. */
function passwordOf(member: Member, store: string): string | undefined {
  const path = settingOf(member, `${store}.passwordPath`)?.value
  if (path === undefined) return settingOf(member, `${store}.password`)?.value ?? ''
  const bytes = readBytes(path, LIMITS.password)
  return typeof bytes === 'string' ? undefined : bytes.toString().replace(/\r?\n$/, '')
}

/** Returns the host in the member's own server entry. */
export function ownHost(member: Member): string | undefined {
  const id = memberId(member)
  return id === null ? undefined : member.ensemble.servers.get(id)?.addresses[0]?.host
}

/** Matches a host against the certificate's subject alternative names, or else against its common name. */
export function matchesHost(certificate: X509Certificate, host: string): boolean {
  const literal = ipv4(host) ?? ipv6(unbracketed(host))
  return (literal === undefined ? certificate.checkHost(host) : certificate.checkIP(literal)) !== undefined
}
