/*
 * The TLS settings of a client properties file, in the spellings of both zkCli and Kafka. They are read and validated
 * even if TLS is off, because a key that is never read is reported as unsupported.
 */

import type { JavaTls, StoreFile, TlsVersion } from './settings.ts'
import type { Properties } from './typed-properties.ts'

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

export function affectsClientTls(key: string): boolean {
  return key.startsWith(SSL) && !key.startsWith(`${SSL}quorum.`) && !IRRELEVANT_SSL_KEYS.includes(key)
}

export function tlsOf(properties: Properties): JavaTls | null {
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
    passwordFile,
    memberFiles: properties.source.memberFiles,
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
