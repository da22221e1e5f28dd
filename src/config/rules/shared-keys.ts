/*
 * Classifies keys by the members that must agree on them: all members, those with the same role, or none. A key that is
 * not listed here must agree within a role.
 */

import { isKnownKey, keySpec } from '../keys/table.ts'

/** Even an observer or a new member must have the same values for these keys. */
export const SHARED_KEYS: readonly string[] = [
  'initLimit',
  'syncLimit',
  'minSessionTimeout',
  'maxSessionTimeout',
  'maxClientCnxns',
  'globalOutstandingLimit',
  'standaloneEnabled',
  'sslQuorum',
  'portUnification',
  'quorum.auth.enableSasl',
  'quorum.auth.learnerRequireSasl',
  'quorum.auth.serverRequireSasl',
  'ssl.quorum.protocol',
  'ssl.quorum.hostnameVerification',
  'ssl.clientAuth',
  'skipACL',
  'digest.enabled',
  'forceSync',
  'snapCount',
  'preAllocSize',
  'multiAddress.enabled',
  'fips-mode',
  'extendedTypesEnabled',
  'enforce.auth.enabled',
  'enforce.auth.schemes',
  'enforceQuota',
  'electionAlg',
  'DigestAuthenticationProvider.superDigest',
  'DigestAuthenticationProvider.digestAlg',
  'ensembleAuthName',
  'serverCnxnFactory',
  'localSessionsEnabled',
  'jute.maxbuffer.extrasize',
  '4lw.commands.whitelist',
]
/** The same holds for these, which have lint rules of their own. */
export const CRITICAL_KEYS: readonly string[] = ['tickTime', 'reconfigEnabled', 'jute.maxbuffer']
const SECURITY_KEY = /auth|sasl|superUser|FromPrincipal/i
/** These keys follow from a member's role, directories, stores or first start. */
export const PER_MEMBER_KEY = /^(peerType|clientPort|dataDir|dataLogDir|(db|datadir)\.autocreate)$|Store\.password/
/** A host or its launcher may need its own value for these, so a difference is only a note. */
export const PER_HOST_KEY =
  /^(quorumListenOnAllIPs|snapshot\.trust|jmx\.)|(Store\.type|Threads|\.principal|servicePrincipal)$/

export const isLocalKey = (key: string): boolean => ['path', 'host', 'port'].includes(keySpec(key)?.type ?? '')
export const isSharedKey = (key: string): boolean => SHARED_KEYS.includes(key) || SECURITY_KEY.test(key)

/** Whether a server reads the key, and needs the value that the other members have. */
export function mustAgree(key: string, hasSameRole: boolean): boolean {
  const mayDiffer = PER_MEMBER_KEY.test(key) || PER_HOST_KEY.test(key) || isLocalKey(key)
  if (!isKnownKey(key) || mayDiffer) return false
  return hasSameRole || isSharedKey(key) || CRITICAL_KEYS.includes(key)
}
