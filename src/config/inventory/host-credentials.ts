/* Decides whether a target needs the client settings of zkCli.sh. Pure. */

import { type Member, settingOf } from '../member.ts'
import { isTlsOnly, type TargetBase } from './build-target.ts'
import type { ClientConfigs, CredentialOptions } from './credentials.ts'

/** What the servers require of every client, and the user has not supplied. */
export type CredentialGap = 'tls' | 'login'

/** The schemes of which every session needs one. Empty if a session needs no login. */
export function requiredSchemesOf(member: Member): readonly string[] {
  const isOn = (key: string): boolean => settingOf(member, key)?.value.toLowerCase() === 'true'
  if (isOn('sessionRequireClientSASLAuth')) return ['sasl']
  if (!isOn('enforce.auth.enabled')) return []
  return settingOf(member, 'enforce.auth.schemes')?.value.match(/[^\s,]+/g) ?? []
}

/** What the flags, the inventory and a properties file have settled, so that the host's settings do not apply to it. */
export function givenCredentials(base: TargetBase, options: CredentialOptions, { client }: ClientConfigs) {
  const authScheme = options.authUser === undefined ? base.auth?.scheme : 'digest'
  const scheme = options.authScheme ?? authScheme
  const hasJaas = (options.jaas ?? base.jaas ?? client?.jaas) != null
  return {
    scheme,
    hasTls: base.tls !== null || (options.tlsCa ?? options.tlsCert ?? client?.tls) != null,
    hasSasl: hasJaas || scheme === 'sasl' || client?.sasl === null,
  }
}

/** Undefined if a connection is possible without the host's settings, or if that is unknown. */
export function credentialGap(
  base: TargetBase,
  options: CredentialOptions,
  configs: ClientConfigs,
): CredentialGap | undefined {
  const { scheme, hasTls, hasSasl } = givenCredentials(base, options, configs)
  if (isTlsOnly(base) && !hasTls) return 'tls'
  const { requiredSchemes = [] } = base
  const isMet = (required: string): boolean =>
    required === scheme || required === 'ip' || (required === 'x509' && hasTls) || (required === 'sasl' && hasSasl)
  return requiredSchemes.includes('sasl') && !requiredSchemes.some(isMet) ? 'login' : undefined
}
