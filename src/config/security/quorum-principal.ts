/* Decides whether a learner requests a ticket for the Kerberos principal of a server (SecurityUtils.createSaslClient). Pure. */

import { effectiveOf, isOn, type Member, memberId, settingOf } from '../member.ts'
import type { Release } from '../release.ts'
import { hostKind } from '../topology.ts'
import { fails, type Problem, undecided } from './verdict.ts'

const SERVICE_PRINCIPAL = 'quorum.auth.kerberos.servicePrincipal'
const HOST_PATTERN = '_HOST'

export interface QuorumService {
  /** The principal in the server's JAAS section. */
  readonly principal: string | undefined
  /** The server's id. Null if the section may be that of any member. */
  readonly id: bigint | null
}

/**
 * Fails if the learner would request a principal other than the server's. Otherwise the result is undecided, because
 * only a login tests the keytabs and the KDC. Realms are not compared, because they follow from krb5.conf.
 */
export function judgeQuorumPrincipal(learner: Member, release: Release, { principal, id }: QuorumService): Problem {
  const needsLoginTest = undecided('login', 'only a login can test Kerberos between members')
  if (principal === undefined || isResolvedAtRunTime(principal)) return needsLoginTest
  const [service, host] = splitServiceAndHost(principal)
  const subject = id === null || id === memberId(learner) ? 'the server principal' : `the principal of server ${id}`
  const mismatch = (request: string, remedy: string): Problem =>
    fails('login', `members cannot log in: ${subject} is ${principal}, but ${request}`, remedy)
  if (host === undefined) return mismatch('it must name a host', 'Use a principal of the form SERVICE/HOST@REALM')

  const wantedPrincipal = effectiveOf(learner, SERVICE_PRINCIPAL, release) ?? ''
  const [wantedService, wantedHost = ''] = splitServiceAndHost(wantedPrincipal)
  // ZooKeeper does not replace _HOST if a realm follows it, so the whole setting is compared.
  const isPerHost = wantedPrincipal === `${wantedService}/${HOST_PATTERN}`
  const acceptsHost = isPerHost || mayReferToHost(wantedHost, host)
  if (wantedService !== service || !acceptsHost) {
    const verb = settingOf(learner, SERVICE_PRINCIPAL) === undefined ? 'defaults to' : 'is'
    const remedy = `Set ${SERVICE_PRINCIPAL}=${service}/${HOST_PATTERN} on all members, without a realm`
    return mismatch(`${SERVICE_PRINCIPAL} ${verb} ${wantedPrincipal}`, remedy)
  }
  if (!isPerHost || isOn(learner, 'kerberos.canonicalizeHostNames', release)) return needsLoginTest

  // Without canonicalization, _HOST stands for the host in the server's entry, so that host must match the principal.
  const hosts = entryHosts(learner, id)
  const mayMatch = hosts.some((entryHost) => hostKind(entryHost) === 'wildcard' || mayReferToHost(entryHost, host))
  if (mayMatch || hosts.length === 0) return needsLoginTest
  return mismatch(
    `${HOST_PATTERN} in ${SERVICE_PRINCIPAL} stands for ${hosts.join(' or ')}`,
    'Use the same host name in the principal and in the server.N entry',
  )
}

/** Java expands system properties in values, and `*` stands for any principal in the keytab. */
const isResolvedAtRunTime = (principal: string): boolean => principal === '*' || /\$\{/.test(principal)

/** The hosts in the entry of one server, or in all entries if the id is unknown. */
function entryHosts({ ensemble }: Member, id: bigint | null): readonly string[] {
  const entries = [...ensemble.servers.values()].filter((entry) => id === null || entry.id === id)
  return [...new Set(entries.flatMap(({ addresses }) => addresses.map(({ host }) => host)))]
}

const splitServiceAndHost = (principal: string): readonly (string | undefined)[] =>
  principal.split('@', 1)[0]!.split('/')

/** Java may extend a requested name to its fully qualified form, so the leading labels of `host` also match. */
function mayReferToHost(requestedHost: string, host: string): boolean {
  return `${host}.`.toLowerCase().startsWith(`${requestedHost.toLowerCase().replace(/\.$/, '')}.`)
}
