/* Decides whether SASL logins of clients and peers can succeed (ServerCnxnFactory, SaslQuorumAuthServer). Pure. */

import type { JaasFile, JaasModule } from '../java/jaas.ts'
import { effectiveOf, isOn, type Member, memberId, settingOf } from '../member.ts'
import type { Release } from '../release.ts'
import { fipsEffects } from './fips.ts'
import { judgeQuorumPrincipal } from './quorum-principal.ts'
import { asLikely, fails, type Problem, undecided, type Verdict, WORKS, worstOf } from './verdict.ts'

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
/**
 * These settings name JAAS sections. A member logs in to its peers with the learner section (`username` and
 * `password`), and checks their logins with the server section (`user_NAME=PASSWORD`).
 */
const LEARNER_KEY = 'quorum.auth.learner.saslLoginContext'
const SERVER_KEY = 'quorum.auth.server.saslLoginContext'

/** The path of the JAAS file, without a `file:` scheme or the leading "=" that tells Java to use only this file. */
export function jaasPath({ flags }: Member): string | undefined {
  return flags.get('java.security.auth.login.config')?.value.replace(/^=?(file:\/*(?=\/))?/, '')
}

/** Returns one verdict for each kind of login that the member enables. */
export function judgeLogins(member: LoginEvidence, peers: readonly LoginEvidence[] = []): readonly LoginVerdict[] {
  const { config, release, jaas } = member
  if (jaas !== undefined && 'error' in jaas) {
    return [
      { ...fails('login', `Java rejects line ${jaas.line} of ${jaasPath(config)}: ${jaas.error}`), isRequired: true },
    ]
  }

  const verdicts: LoginVerdict[] = []
  const isRequired = requiresClientLogin(member)
  if (isRequired || hasSaslProvider(config)) verdicts.push({ ...judgeSection(member, 'sasl.serverconfig'), isRequired })
  if (isOn(config, 'quorum.auth.enableSasl', release)) verdicts.push(judgeQuorumLogin(member, peers))
  return verdicts
}

function requiresClientLogin({ config, release }: LoginEvidence): boolean {
  if (isOn(config, 'sessionRequireClientSASLAuth', release)) return true
  return isOn(config, 'enforce.auth.enabled', release) && settingOf(config, 'enforce.auth.schemes')?.value === 'sasl'
}

function hasSaslProvider({ settings, flags }: Member): boolean {
  return [...settings.values(), ...flags.values()].some(({ value }) => value === SASL_PROVIDER)
}

function judgeQuorumLogin(member: LoginEvidence, peers: readonly LoginEvidence[]): LoginVerdict {
  const { config, release, jaas } = member
  // A server does not start without both sections, even if the login itself is optional.
  const lacksSection =
    jaas !== undefined && [LEARNER_KEY, SERVER_KEY].some((key) => modulesOf(member, key).length === 0)
  const verdict = worstOf([
    judgeSection(member, LEARNER_KEY),
    judgeSection(member, SERVER_KEY),
    ...peers.map((peer) => judgePassword(member, peer)),
    ...[member, ...peers].flatMap((server) => judgePrincipal(member, server)),
  ])
  return { ...verdict, isRequired: lacksSection || isOn(config, 'quorum.auth.learnerRequireSasl', release) }
}

function modulesOf({ config, release, jaas }: LoginEvidence, key: string): readonly JaasModule[] {
  if (jaas === undefined || !('sections' in jaas)) return []
  return jaas.sections.get(effectiveOf(config, key, release)!) ?? []
}

/** `key` is the setting that names a JAAS section. */
const usersOf = (key: string): 'members' | 'clients' =>
  key === LEARNER_KEY || key === SERVER_KEY ? 'members' : 'clients'

/** The failure of a DIGEST-MD5 login with this section, or undefined if fips-mode does not prevent one. */
function digestRefusal({ config, release }: LoginEvidence, key: string): Problem | undefined {
  const fips = fipsEffects(settingOf(config, 'fips-mode')?.value, release)
  const refusesDigest = key === LEARNER_KEY ? fips.sendsNoDigest : fips.refusesDigest
  if (!refusesDigest) return undefined
  const why = `${usersOf(key)} cannot log in with DIGEST-MD5 unless fips-mode=false`
  const remedy =
    'Use Kerberos, or set fips-mode=false, on a running ensemble with "zkops roll config --set fips-mode=false"'
  return { ...fails('login', why, remedy), cause: 'fips-digest' }
}

function judgeUnreadSection(member: LoginEvidence, key: string): Verdict {
  const { config } = member
  // The flag may have been added where the survey does not look, such as in a container's environment.
  if (jaasPath(config) === undefined && config.hasUnknownFlags === false) {
    return undecided(
      'login',
      `${usersOf(key)} cannot log in without a JAAS file`,
      'Set -Djava.security.auth.login.config',
    )
  }
  const refusal = digestRefusal(member, key)
  const names = [...config.settings.keys(), ...config.flags.keys()]
  const suggestsKerberos = names.some((name) => /kerberos|krb5/.test(name))
  if (refusal !== undefined && !suggestsKerberos) return asLikely(refusal)
  return undecided('login', 'no JAAS file was read')
}

function judgeSection(member: LoginEvidence, key: string): Verdict {
  const { config, release, jaas } = member
  if (jaas === undefined) return judgeUnreadSection(member, key)

  const users = usersOf(key)
  const section = `the section ${effectiveOf(config, key, release)} of ${jaasPath(config)}`
  const modules = modulesOf(member, key)
  if (modules.length === 0) return fails('login', `${users} cannot log in: ${section} is missing`)
  if (modules.some(({ className }) => className !== DIGEST_MODULE)) {
    return undecided('login', `only a login can test the module in ${section}`)
  }
  const refusal = digestRefusal(member, key)
  if (refusal !== undefined) return refusal

  const hasSuperuser =
    users === 'clients' && settingOf(config, 'SASLAuthenticationProvider.superPassword') !== undefined
  if (hasCredentials(modules, key) || hasSuperuser) return WORKS
  return fails('login', `${users} cannot log in: ${section} has no user with a password`)
}

function hasCredentials(modules: readonly JaasModule[], key: string): boolean {
  const names = modules.flatMap(({ options }) => [...options.keys()])
  if (key === LEARNER_KEY) return names.includes('username') && names.includes('password')
  return names.some((name) => name.startsWith('user_'))
}

function judgePassword(member: LoginEvidence, peer: LoginEvidence): Verdict {
  const [learner] = modulesOf(member, LEARNER_KEY)
  const servers = modulesOf(peer, SERVER_KEY)
  const user = learner?.options.get('username')
  const password = learner?.options.get('password')
  const expectedPassword = servers.flatMap(({ options }) => options.get(`user_${user}`) ?? []).at(-1)
  // Java expands system properties in values, so the text of such a value cannot be compared.
  const usesProperty = /\$\{/.test(`${user}${password}${expectedPassword}`)
  if (user === undefined || servers[0]?.className !== DIGEST_MODULE || usesProperty) {
    return undecided('login', 'the passwords of the members were not compared')
  }
  if (password === expectedPassword) return WORKS
  return fails('login', `members cannot log in: the JAAS file of a peer has no matching password for ${user}`)
}

function judgePrincipal(member: LoginEvidence, server: LoginEvidence): readonly Verdict[] {
  const [module, ...others] = modulesOf(server, SERVER_KEY)
  if (module?.className !== KERBEROS_MODULE || others.length > 0) return []
  const id = server.mayBeOfPeer ? null : memberId(server.config)
  return [judgeQuorumPrincipal(member.config, member.release, { principal: module.options.get('principal'), id })]
}
