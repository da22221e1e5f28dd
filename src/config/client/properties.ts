/*
 * Java client properties, as zkCli (-client-configuration) and Kafka (--zk-tls-config-file) read them. Most names differ
 * only in case between the two, so keys are compared in lower case.
 */
import { ZkopsError } from '../../support/errors.ts'
import { parseProperties } from '../java/properties.ts'
import {
  type ClientConfig,
  DEFAULT_SASL,
  type JavaTls,
  type SaslSettings,
  type StoreFile,
  type TlsVersion,
} from './settings.ts'

export interface PropertiesSource {
  readonly file: string
  readonly resolvePath: (path: string) => string
  readonly readPassword: (file: string) => string
}

const SSL = 'zookeeper.ssl.'
const VERSIONS: readonly TlsVersion[] = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3']
/** SSL properties that affect only servers or the JVM. A store's type is detected from its content. */
const IRRELEVANT_SSL_KEYS = [
  'keystore.type',
  'truststore.type',
  'clientauth',
  'clienthostnameverification',
  'authprovider',
  'sslprovider',
  'handshakedetectiontimeoutmillis',
].map((name) => SSL + name)
/** SERVICE/HOST, optionally followed by @REALM. */
const SERVICE_PRINCIPAL = /^([^/@\s]+)\/([\w.:-]+)(?:@([\w.-]+))?$/

/** Typed access to the properties. Where a method takes several spellings of a key, the first one that is set wins. */
class Properties {
  readonly source: PropertiesSource
  readonly warnings: string[] = []
  readonly entries = new Map<string, { readonly key: string; readonly value: string }>()
  readonly readKeys = new Set<string>()

  constructor(bytes: Uint8Array, source: PropertiesSource) {
    this.source = source
    const { entries, error } = parseProperties(bytes)
    if (error !== null) throw this.invalid(`line ${error.line} has a malformed \\u escape`)
    for (const entry of entries) this.entries.set(entry.key.toLowerCase(), entry)
  }

  /** Returns the untrimmed value. Also marks the keys as read, so that they are not reported as unsupported. */
  raw(...keys: readonly string[]): string | undefined {
    const names = keys.map((key) => key.toLowerCase())
    for (const name of names) this.readKeys.add(name)
    return names.map((name) => this.entries.get(name)?.value).find((value) => value !== undefined)
  }

  text(...keys: readonly string[]): string | null {
    return this.raw(...keys)?.trim() || null
  }

  list(...keys: readonly string[]): readonly string[] {
    return (this.text(...keys) ?? '').split(/[\s,]+/).filter((item) => item !== '')
  }

  path(key: string): string | null {
    const path = this.text(key)
    return path === null ? null : this.source.resolvePath(path)
  }

  flag(key: string): boolean | null {
    const value = this.text(key)?.toLowerCase() ?? null
    if (value !== null && value !== 'true' && value !== 'false') throw this.invalid(`${key} must be true or false`)
    return value === null ? null : value === 'true'
  }

  invalid(reason: string): ZkopsError {
    const { file } = this.source
    return new ZkopsError('input.malformed', `invalid client configuration ${file}: ${reason}`, {
      file,
      hint: 'Run "zkops help security" for the supported properties.',
    })
  }
}

/** Throws `input.malformed`. */
export function parseClientConfig(bytes: Uint8Array, source: PropertiesSource): ClientConfig {
  const properties = new Properties(bytes, source)
  const keys = [...properties.entries.keys()]
  if (!keys.some((key) => /^(zookeeper|jute|java\.security)\./.test(key))) {
    throw properties.invalid('expected Java properties that start with "zookeeper.", such as zookeeper.client.secure')
  }
  const tls = tlsOf(properties)
  const sasl = saslOf(properties)
  const jaas = properties.path('java.security.auth.login.config')
  // This must come last, because a key counts as unsupported if none of the steps above has read it.
  const warnings = [...properties.warnings, ...unsupportedKeyWarnings(properties)]
  return { file: source.file, tls, sasl, jaas, warnings }
}

function unsupportedKeyWarnings({ entries, readKeys, source }: Properties): readonly string[] {
  const warnings: string[] = []
  for (const [lowerCaseKey, { key, value }] of entries) {
    if (!affectsClientTls(lowerCaseKey) || readKeys.has(lowerCaseKey)) continue
    // A line without a separator has no value. It is not reported, because its key may end in a password.
    if (value === '') continue
    warnings.push(`${key} in ${source.file} is not supported and was ignored.`)
  }
  return warnings
}

function affectsClientTls(key: string): boolean {
  return key.startsWith(SSL) && !key.startsWith(`${SSL}quorum.`) && !IRRELEVANT_SSL_KEYS.includes(key)
}

function tlsOf(properties: Properties): JavaTls | null {
  const { file } = properties.source
  const switches = [properties.flag('zookeeper.client.secure'), properties.flag(`${SSL}client.enable`)]
  const isSwitchedOn = switches.includes(true)
  const isSwitchedOff = switches.includes(false)
  if (isSwitchedOn && isSwitchedOff) {
    throw properties.invalid(`zookeeper.client.secure and ${SSL}client.enable contradict each other`)
  }
  const tls: JavaTls = {
    keyStore: storeOf(properties, 'keyStore'),
    trustStore: storeOf(properties, 'trustStore'),
    verifyHostname: verifiesHostname(properties),
    ...versionsOf(properties),
    cipherSuites: properties.list(`${SSL}ciphersuites`, `${SSL}cipher.suites`),
  }
  const revocationKeys = ['crl', 'ocsp', 'crl.enable', 'ocsp.enable'].filter((key) => properties.flag(`${SSL}${key}`))
  const hasStore = tls.keyStore !== null || tls.trustStore !== null
  if (isSwitchedOff && hasStore) {
    properties.warnings.push(`${file} switches TLS off, so its key and trust stores are not used.`)
  }
  // TLS is often enabled by a JVM flag instead, so a configured store implies TLS.
  const isImplied = hasStore && !isSwitchedOff
  if (!isSwitchedOn && !isImplied) return null
  if (revocationKeys.length > 0) {
    properties.warnings.push(`zkops does not check certificate revocation (${SSL}${revocationKeys[0]} in ${file}).`)
  }
  return tls
}

function storeOf(properties: Properties, name: 'keyStore' | 'trustStore'): StoreFile | null {
  const file = properties.path(`${SSL}${name}.location`)
  const passwordFile = properties.path(`${SSL}${name}.passwordPath`)
  const password = properties.raw(`${SSL}${name}.password`) || null
  const keyPassword = properties.raw(`${SSL}key.password`, `${SSL}keyStore.key.password`) || null
  if (file === null) return null
  return {
    file,
    source: properties.source.file,
    password: () => (passwordFile === null ? password : properties.source.readPassword(passwordFile)),
    keyPassword: () => keyPassword,
  }
}

function verifiesHostname(properties: Properties): boolean {
  const key = `${SSL}endpoint.identification.algorithm`
  const algorithm = properties.raw(key)?.trim().toUpperCase()
  if (algorithm !== undefined && algorithm !== '' && algorithm !== 'HTTPS') {
    throw properties.invalid(`${key} must be HTTPS or empty`)
  }
  // In Kafka's files, an empty algorithm switches the verification off.
  const verifiesByDefault = algorithm !== ''
  return properties.flag(`${SSL}hostnameVerification`) ?? verifiesByDefault
}

function versionsOf(properties: Properties): Pick<JavaTls, 'minVersion' | 'maxVersion'> {
  const enabledProtocols = properties.list(`${SSL}enabledProtocols`, `${SSL}enabled.protocols`)
  // These names select the JVM's defaults, and no particular version.
  const protocol = properties.list(`${SSL}protocol`).filter((name) => !/^(TLS|SSL|Default)$/i.test(name))
  const names = (enabledProtocols.length > 0 ? enabledProtocols : protocol).map((name) => name.toLowerCase())
  const versions = VERSIONS.filter((version) => names.includes(version.toLowerCase()))
  if (names.length > 0 && versions.length === 0) {
    throw properties.invalid(`no supported TLS protocol is enabled: expected ${VERSIONS.join(', ')}`)
  }
  // `protocol` sets no maximum: Kafka's files name TLSv1.2 there, even if the server accepts only TLS 1.3.
  return { minVersion: versions[0], maxVersion: enabledProtocols.length > 0 ? versions.at(-1) : undefined }
}

function saslOf(properties: Properties): SaslSettings | null {
  if (properties.flag('zookeeper.sasl.client') === false) return null
  const principal = properties.text('zookeeper.server.principal')
  const parts = principal === null ? [] : SERVICE_PRINCIPAL.exec(principal)
  if (parts === null) throw properties.invalid('zookeeper.server.principal must be SERVICE/HOST or SERVICE/HOST@REALM')
  const [, service, host, realm] = parts
  const serviceRealm = realm ?? properties.text('zookeeper.server.realm')
  if (!/^[\w.-]*$/.test(serviceRealm ?? '')) throw properties.invalid('zookeeper.server.realm is not a realm name')
  return {
    section: properties.text('zookeeper.sasl.clientconfig') ?? DEFAULT_SASL.section,
    service: service ?? properties.text('zookeeper.sasl.client.username') ?? DEFAULT_SASL.service,
    // _HOST stands for the server that is contacted, as null does.
    serviceHost: host === undefined || host === '_HOST' ? null : host,
    serviceRealm,
    canonicalize: properties.flag('zookeeper.sasl.client.canonicalize.hostname') ?? true,
    krb5Config: properties.path('java.security.krb5.conf'),
  }
}
