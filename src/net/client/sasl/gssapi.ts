/*
 * SASL GSSAPI (RFC 4752) with mutual authentication and without a security layer.
 *
 *   > AP-REQ
 *   < AP-REP
 *   > (empty)
 *   < the security layers on offer, wrapped
 *   > the chosen layer and the principal, wrapped
 *   < (nothing)
 */
import { lookup, lookupService } from 'node:dns/promises'
import { isIP } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { SaslSettings } from '../../../config/client/settings.ts'
import { unbracketed } from '../../../support/host-port.ts'
import type { Address } from '../resolve.ts'
import type { SaslExchange, SaslMechanism } from '../types.ts'
import { loginFailed, saslDisabled } from './errors.ts'
import { GssError, type GssReply, type GssRequest, gssProcess } from './gss-process.ts'
import { isUnknownService, kerberosError } from './kerberos-errors.ts'

const MECHANISM_NAME = 'GSSAPI'

export interface KerberosLogin extends Omit<SaslSettings, 'section'> {
  readonly principal: string | null
  /** Null selects the ticket cache. */
  readonly keytab: string | null
  readonly ticketCache: string | null
}

type Gss = (request: GssRequest) => Promise<GssReply>

/** `timeoutMs` limits each request to the KDC. */
export function gssapi(login: KerberosLogin, timeoutMs: number): SaslMechanism {
  const gss = gssProcess({ environment: kerberosEnvironment(login), overrides: krb5ConfigOverrides(login), timeoutMs })
  let previousLogin: Promise<unknown> = Promise.resolve()
  return {
    name: MECHANISM_NAME,
    async start(host, address) {
      const begin = (): Promise<GssReply> =>
        requestFirstToken(gss, login, serviceHosts(login, unbracketed(host), address, timeoutMs))
      // Logins run in sequence, because one would reinitialize the ticket cache while others read it. Those that are
      // waiting share a failure, and later ones start afresh.
      const firstReply = previousLogin.then(begin)
      previousLogin = firstReply
      firstReply.catch(() => {
        if (previousLogin === firstReply) previousLogin = Promise.resolve()
      })
      return gssExchange(gss, await firstReply, host)
    },
  }
}

function kerberosEnvironment({ keytab, ticketCache, krb5Config }: KerberosLogin): Record<string, string> {
  const environment: Record<string, string> = { LC_ALL: 'C' }
  if (krb5Config !== null) environment.KRB5_CONFIG = krb5Config
  if (ticketCache !== null) environment.KRB5CCNAME = ticketCache
  if (keytab !== null) {
    environment.KRB5_CLIENT_KTNAME = `FILE:${keytab}`
    environment.KRB5CCNAME = 'MEMORY:zkops'
  }
  return environment
}

/**
 * Builds additional krb5.conf text. The Kerberos package accepts only host-based service names, which the library
 * rewrites with DNS. That is switched off for a literal host, and an explicit realm is mapped to its host.
 */
function krb5ConfigOverrides({ serviceHost, serviceRealm, canonicalize }: KerberosLogin): string {
  const isLiteralHost = serviceHost !== null || !canonicalize
  const dnsSettings = isLiteralHost ? '[libdefaults]\ndns_canonicalize_hostname = false\nqualify_shortname = ""\n' : ''
  const hasRealmMapping = serviceHost !== null && serviceRealm !== null
  return hasRealmMapping
    ? `${dnsSettings}[domain_realm]\n${serviceHost.toLowerCase()} = ${serviceRealm}\n`
    : dnsSettings
}

/** Tries each host name until the KDC knows the service principal. Any other failure ends the search. */
async function requestFirstToken(gss: Gss, login: KerberosLogin, hostNames: AsyncIterable<string>): Promise<GssReply> {
  const triedPrincipals: string[] = []
  let failure: GssError | undefined
  for await (const name of hostNames) {
    if (triedPrincipals.includes(`${login.service}/${name}`)) continue
    triedPrincipals.push(`${login.service}/${name}`)
    try {
      return await gss({ call: 'start', service: `${login.service}@${name}`, principal: login.principal })
    } catch (error) {
      if (!(error instanceof GssError)) throw error
      failure = error
      if (!isUnknownService(error.message)) break
    }
  }
  throw kerberosError(failure!.message, login, triedPrincipals)
}

/**
 * Yields the host names to try in the service principal. Like the Java client (SaslServerPrincipal), this resolves the
 * address of the connection to its canonical host name.
 */
async function* serviceHosts(
  login: KerberosLogin,
  host: string,
  address: Address | undefined,
  timeoutMs: number,
): AsyncGenerator<string> {
  if (login.serviceHost !== null) return yield login.serviceHost
  const resolveCanonicalOrHost = (): Promise<string> =>
    Promise.race([canonicalName(address?.host ?? host).catch(() => host), sleep(timeoutMs / 3, host, { ref: false })])
  // The canonical name comes first for an IP address, and for a name that several servers share. The library would
  // resolve a shared name to its first address, which may belong to another server.
  const canonicalFirst = isIP(host) !== 0 || (login.canonicalize && address?.shared === true)
  if (canonicalFirst) yield await resolveCanonicalOrHost()
  yield host
  if (!canonicalFirst && login.canonicalize) yield await resolveCanonicalOrHost()
}

async function canonicalName(host: string): Promise<string> {
  const { hostname } = await lookupService((await lookup(host)).address, 0)
  return hostname
}

/**
 * Runs the exchange in the file header. The state is `requested` after the AP-REQ, `established` after the AP-REP, and
 * `finished` once the security layer is chosen. `step` returns null when nothing is left to send.
 */
function gssExchange(gss: Gss, firstReply: GssReply, host: string): SaslExchange {
  const { context } = firstReply
  let state: 'new' | 'requested' | 'established' | 'finished' = 'new'

  async function advance(token: string): Promise<GssReply> {
    const send = (call: 'step' | 'finish'): Promise<GssReply> =>
      gss({ call, context, token }).catch((error) => throwUnverified(error, host))
    if (state === 'established') {
      const reply = await send('finish')
      state = 'finished'
      return reply
    }
    const reply = state === 'new' ? firstReply : await send('step')
    state = reply.established ? 'established' : 'requested'
    return reply
  }

  const exchange = {
    complete: false,
    async step(challenge: Buffer | null): Promise<Buffer | null> {
      if (state === 'finished') {
        exchange.complete = true
        return null
      }
      // An empty reply to the AP-REQ means that the server has no SASL configuration.
      if (state === 'requested' && !challenge?.length) throw saslDisabled(MECHANISM_NAME, host)
      const reply = await advance(challenge?.toString('base64') ?? '')
      return Buffer.from(reply.token ?? '', 'base64')
    },
  }
  return exchange
}

function throwUnverified(error: unknown, host: string): never {
  if (!(error instanceof GssError)) throw error
  const hint = 'Check that the server uses Krb5LoginModule in the Server section of its JAAS file.'
  throw loginFailed(MECHANISM_NAME, host, `the server did not prove its identity (${error.message})`, hint)
}
