/* Whether the configured cipher suites can be used with the key and the Java of a server. Pure. */

import type { X509Certificate } from 'node:crypto'
import { type Member, settingOf } from '../member.ts'
import type { ConfiguredStore } from './configured-stores.ts'
import { asLikely, fails, type Verdict, WORKS } from './verdict.ts'

/** By the type of the key, the suites of TLS 1.2 that need another type. Those of TLS 1.3 work with every key. */
const UNUSABLE_SUITE: Readonly<Record<string, RegExp>> = {
  ec: /^TLS_(ECDHE_|DHE_)?RSA_WITH_/,
  rsa: /^TLS_ECDHE_ECDSA_WITH_/,
}

/** Java 24 has added these to jdk.tls.disabledAlgorithms. Updates of older lines may do the same. */
const DISABLED = { suite: /^TLS_RSA_/, sinceJava: 24 }

/** `leaf` is undefined if it is unknown what the store presents. */
export function judgeCipherSuites(member: Member, store: ConfiguredStore, leaf: X509Certificate | undefined): Verdict {
  const isServerKey = store.role === 'keyStore' && store.sides.includes('server') && !store.isAdminOnly
  // OpenSSL always adds the suites of TLS 1.3.
  const usesOpenSsl = settingOf(member, `${store.prefix}sslProvider`)?.value.startsWith('OPENSSL')
  if (leaf === undefined || !isServerKey || usesOpenSsl) return WORKS

  const key = `${store.prefix}ciphersuites`
  const keyType = leaf.publicKey.asymmetricKeyType ?? ''
  const suites = settingOf(member, key)?.value.split(',')
  const fittingSuites = suites?.filter((suite) => !UNUSABLE_SUITE[keyType]?.test(suite))
  if (fittingSuites?.length === 0) {
    const why = `no cipher suite in ${key} works with its ${keyType.toUpperCase()} key`
    return fails('no-key', why, `Add a suite for that type of key to ${key}`)
  }
  if (!fittingSuites?.every((suite) => DISABLED.suite.test(suite))) return WORKS
  const why = `Java ${DISABLED.sinceJava} and later disable every usable cipher suite in ${key}: ${fittingSuites.join(', ')}`
  const problem = fails('no-key', why, `Add a suite such as TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384 to ${key}`)
  return (member.java ?? 0) >= DISABLED.sinceJava ? problem : asLikely(problem)
}
