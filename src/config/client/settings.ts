/* The TLS and SASL settings of a Java client. */

import type { ZkopsError } from '../../support/errors.ts'

/** The files of a login that were read on a member's host. They exist only in memory. */
export interface MemberFiles {
  readonly host: { readonly name: string; readonly isLocal: boolean }
  /** The content of each file, or why it cannot be used. A path without an entry is one of this machine. */
  readonly contents: ReadonlyMap<string, Buffer | ZkopsError>
}

export interface StoreFile {
  readonly file: string
  readonly passwordFile: string | null
  readonly memberFiles?: MemberFiles | undefined
  /** These are functions so that secrets are never serialized. They return null if unset, and throw `input.*`. */
  readonly password: () => string | null
  readonly keyPassword: () => string | null
  /** The properties file that refers to the store. */
  readonly source: string
}

export type TlsVersion = 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3'

export interface JavaTls {
  readonly keyStore: StoreFile | null
  readonly trustStore: StoreFile | null
  readonly verifyHostname: boolean
  readonly minVersion: TlsVersion | undefined
  readonly maxVersion: TlsVersion | undefined
  /** IANA names. An empty list selects the defaults. */
  readonly cipherSuites: readonly string[]
}

export interface SaslSettings {
  /** The section of the JAAS file. */
  readonly section: string
  /** The first component of the servers' Kerberos principal. */
  readonly service: string
  /** The second component, if it is the same for all servers. */
  readonly serviceHost: string | null
  readonly serviceRealm: string | null
  readonly canonicalize: boolean
  readonly krb5Config: string | null
}

export const DEFAULT_SASL: SaslSettings = {
  section: 'Client',
  service: 'zookeeper',
  serviceHost: null,
  serviceRealm: null,
  canonicalize: true,
  krb5Config: null,
}

export interface ClientConfig {
  readonly file: string
  /** Null for plaintext. */
  readonly tls: JavaTls | null
  /** Null if SASL is switched off. */
  readonly sasl: SaslSettings | null
  readonly jaas: string | null
  readonly warnings: readonly string[]
}
