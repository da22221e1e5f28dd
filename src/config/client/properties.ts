/*
 * Java client properties, as zkCli (-client-configuration) and Kafka (--zk-tls-config-file) read them. Most names differ
 * only in case between the two, so keys are compared in lower case.
 */

import { jaasFileOf } from '../java/jaas-file.ts'
import { type ClientConfig, DEFAULT_SASL, type SaslSettings } from './settings.ts'
import { affectsClientTls, tlsOf } from './tls-properties.ts'
import { Properties, type PropertiesSource } from './typed-properties.ts'

/** SERVICE/HOST, optionally followed by @REALM. */
const SERVICE_PRINCIPAL = /^([^/@\s]+)\/([\w.:-]+)(?:@([\w.-]+))?$/

/** The byte order mark of UTF-8, as Java reads it in a properties file. */
const MARK_AS_LATIN1 = '\xef\xbb\xbf'

/** Throws `input.malformed`. */
export function parseClientConfig(bytes: Uint8Array, source: PropertiesSource): ClientConfig {
  const properties = new Properties(bytes, source)
  const keys = [...properties.entries.keys()]
  if (keys.some((key) => key.startsWith(`${MARK_AS_LATIN1}zookeeper.`))) {
    throw properties.invalid('Java reads its byte order mark as part of the first key; save the file without one')
  }
  if (!keys.some((key) => /^(zookeeper|jute|java\.security)\./.test(key))) {
    throw properties.invalid('expected Java properties that start with "zookeeper.", in Latin-1 and not UTF-16')
  }
  const tls = tlsOf(properties)
  const sasl = saslOf(properties)
  const jaas = properties.path('java.security.auth.login.config', jaasFileOf)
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
