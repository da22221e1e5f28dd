/* Decides whether SASL logins of clients and peers can succeed (ServerCnxnFactory, SaslQuorumAuthServer). Pure. */

import type { JaasFile, JaasModule } from '../java/jaas.ts'
import { effectiveOf, isOn, type Member, memberId, settingOf } from '../member.ts'
import type { Release } from '../release.ts'
import { fipsEffects } from './fips.ts'
import { judgeQuorumPrincipal } from './quorum-principal.ts'
import { fails, undecided, type Verdict, WORKS, worstOf } from './verdict.ts'

export interface LoginEvidence {
  readonly config: Member
  readonly release: Release
  /** Undefined if the file was not read. */
  readonly jaas: JaasFile | undefined
  /** The file was read on one machine, and several members name its path. */
  readonly mayBeOfPeer?: boolean
}

/** `isRequired` means that the member cannot start, join or serve without this login. */
export type LoginVerdict = Verdict & { readonly isRequired: boolean }

const SASL_PROVIDER = 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider'
const DIGEST_MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule'
const KERBEROS_MODULE = 'com.sun.security.auth.module.Krb5LoginModule'
const LEARNER = 'quorum.auth.learner.saslLoginContext'
const SERVER = 'quorum.auth.server.saslLoginContext'

/** A leading "=" tells Java to use only this file. */
export function jaasPath({ flags }: Member): string | undefined {
  return flags.get('java.security.auth.login.config')?.value.replace(/^=?(file:\/*(?=\/))?/, '')
}

/** Returns one verdict for each kind of login that the member enables. */
export function judgeLogins(own: LoginEvidence, peers: readonly LoginEvidence[] = []): readonly LoginVerdict[] {
  const { config, release, jaas } = own
  if (jaas !== undefined && 'error' in jaas) {
    return [
      { ...fails('login', `Java rejects line ${jaas.line} of ${jaasPath(config)}: ${jaas.error}`), isRequired: true },
    ]
  }
  const isSet = (key: string): boolean => isOn(config, key, release)
  const isRequired =
    isSet('sessionRequireClientSASLAuth') ||
    (isSet('enforce.auth.enabled') && settingOf(config, 'enforce.auth.schemes')?.value === 'sasl')
  const hasProvider = [...config.settings.values(), ...config.flags.values()].some(
    ({ value }) => value === SASL_PROVIDER,
  )
  const verdicts = isRequired || hasProvider ? [{ ...judgeSection(own, 'sasl.serverconfig'), isRequired }] : []
  if (!isSet('quorum.auth.enableSasl')) return verdicts
  const lacksSection = jaas !== undefined && [LEARNER, SERVER].some((key) => modulesOf(own, key).length === 0)
  const quorum = worstOf([
    judgeSection(own, LEARNER),
    judgeSection(own, SERVER),
    ...peers.map((peer) => judgePassword(own, peer)),
    ...[own, ...peers].flatMap((server) => judgePrincipal(own, server)),
  ])
  return [...verdicts, { ...quorum, isRequired: lacksSection || isSet('quorum.auth.learnerRequireSasl') }]
}

function modulesOf({ config, release, jaas }: LoginEvidence, key: string): readonly JaasModule[] {
  return (jaas && 'sections' in jaas && jaas.sections.get(effectiveOf(config, key, release)!)) || []
}

function judgeSection(own: LoginEvidence, key: string): Verdict {
  const { config, release, jaas } = own
  const who = key === LEARNER || key === SERVER ? 'members' : 'clients'
  const fips = fipsEffects(settingOf(config, 'fips-mode')?.value, release)
  const refusesDigest = key === LEARNER ? fips.sendsNoDigest : fips.refusesDigest
  const refusal = `${who} cannot log in with DIGEST-MD5 unless fips-mode=false`
  const remedy =
    'Use Kerberos, or set fips-mode=false, on a running ensemble with "zkops roll config --set fips-mode=false"'
  if (jaas === undefined) {
    // The flag may have been added where the survey does not look, such as in a container's environment.
    if (jaasPath(config) === undefined && config.hasUnknownFlags === false) {
      return undecided('login', `${who} cannot log in without a JAAS file`, 'Set -Djava.security.auth.login.config')
    }
    const suggestsKerberos = [...config.settings.keys(), ...config.flags.keys()].some((one) =>
      /kerberos|krb5/.test(one),
    )
    return refusesDigest && !suggestsKerberos
      ? { ...undecided('login', refusal, remedy), cause: 'fips-digest' }
      : undecided('login', 'no JAAS file was read')
  }
  const section = `the section ${effectiveOf(config, key, release)} of ${jaasPath(config)}`
  const modules = modulesOf(own, key)
  if (modules.length === 0) return fails('login', `${who} cannot log in: ${section} is missing`)
  if (modules.some(({ className }) => className !== DIGEST_MODULE)) {
    return undecided('login', `only a login can test the module in ${section}`)
  }
  if (refusesDigest) return { ...fails('login', refusal, remedy), cause: 'fips-digest' }
  const options = modules.flatMap((one) => [...one.options.keys()])
  const hasSuperuser = who === 'clients' && settingOf(config, 'SASLAuthenticationProvider.superPassword') !== undefined
  const hasUser =
    key === LEARNER
      ? options.includes('username') && options.includes('password')
      : options.some((one) => one.startsWith('user_'))
  return hasUser || hasSuperuser
    ? WORKS
    : fails('login', `${who} cannot log in: ${section} has no user with a password`)
}

function judgePassword(own: LoginEvidence, peer: LoginEvidence): Verdict {
  const [learner] = modulesOf(own, LEARNER)
  const servers = modulesOf(peer, SERVER)
  const user = learner?.options.get('username')
  const password = learner?.options.get('password')
  const expected = servers.flatMap(({ options }) => options.get(`user_${user}`) ?? []).at(-1)
  // Java expands system properties in values.
  if (user === undefined || servers[0]?.className !== DIGEST_MODULE || /\$\{/.test(`${user}${password}${expected}`)) {
    return undecided('login', 'the passwords of the members were not compared')
  }
  return password === expected
    ? WORKS
    : fails('login', `members cannot log in: the JAAS file of a peer has no matching password for ${user}`)
}

function judgePrincipal(own: LoginEvidence, server: LoginEvidence): readonly Verdict[] {
  const [module, ...others] = modulesOf(server, SERVER)
  if (module?.className !== KERBEROS_MODULE || others.length > 0) return []
  const id = server.mayBeOfPeer ? null : memberId(server.config)
  return [judgeQuorumPrincipal(own.config, own.release, { principal: module.options.get('principal'), id })]
}
