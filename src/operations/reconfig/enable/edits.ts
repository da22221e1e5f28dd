/* Derives from a survey which members must restart, and with which new settings. */

import type { RollMember } from '../../../change/restart/view.ts'
import { canonicalEntries, peerAddress } from '../../../config/ensemble.ts'
import { DYNAMIC_FILE } from '../../../config/file-membership.ts'
import { DEFAULT_PORTS, type InventoryServer } from '../../../config/inventory/inventory.ts'
import { isReadBy, keySpec } from '../../../config/keys/table.ts'
import { hasBehavior } from '../../../config/patch-releases.ts'
import { releaseOf } from '../../../config/release.ts'
import { SUPER_DIGEST_KEY, superDigest } from '../../../config/super-digest.ts'
import { wildcardEntries, withPeerHosts } from '../../../config/topology.ts'
import type { DigestLogin } from '../../../net/client/sasl/digest-md5.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { type CodeName, ZkopsError } from '../../../support/errors.ts'
import { quoted } from '../../../support/shell-words.ts'
import type { MemberSurvey, Survey } from './survey.ts'

export interface Restart extends MemberSurvey {
  /** Empty if the settings are already in the file but not in effect. */
  readonly edits: ReadonlyMap<string, string>
}

export interface EnablePlan {
  readonly restarts: readonly Restart[]
  readonly refused: Refusal | null
}

export interface EditOptions {
  readonly login: DigestLogin | null
  readonly listed: readonly InventoryServer[]
  readonly assumeNoSuperuser: boolean
}

const REQUIRED = { reconfigEnabled: 'true', standaloneEnabled: 'false' }

/** Throws `usage` if a superuser is needed and no valid login is given. */
export function planEdits(
  survey: Survey,
  { login, listed: inventoryServers, assumeNoSuperuser }: EditOptions,
): EnablePlan {
  const leader = survey.members.find(({ member }) => ['leading', 'standalone'].includes(member.state))
  // If the leader's file was edited without a restart, the other files cannot be assumed to be in effect either.
  const areFilesUnapplied = survey.enabled === false && leader?.file?.get('reconfigEnabled')?.toLowerCase() === 'true'
  const restarts: Restart[] = []
  for (const memberSurvey of survey.members) {
    const superuser = planSuperuser(memberSurvey, login, assumeNoSuperuser)
    const list = planServerList(memberSurvey, survey, inventoryServers)
    const refused = superuser.refused ?? list.refused ?? null
    if (refused !== null) return { restarts: [], refused }
    // Without the file, every setting would count as missing, although reconfig is known to work.
    if (memberSurvey.file === null && survey.enabled === true && superuser.digest === undefined) continue
    const missingSettings = Object.entries(REQUIRED).filter(
      ([key, value]) => memberSurvey.file?.get(key)?.toLowerCase() !== value,
    )
    const edits = new Map([...(list.edits ?? []), ...missingSettings])
    if (superuser.digest !== undefined) edits.set(SUPER_DIGEST_KEY, superuser.digest)
    if (edits.size > 0 || areFilesUnapplied || superuser.needsRestart === true) {
      restarts.push({ ...memberSurvey, edits })
    }
  }
  return { restarts, refused: null }
}

/**
 * Returns the commands that restore the previous values, or undefined if no value changes. Unlike the old files, they
 * stay valid after a membership change. Corrected server.N entries are kept.
 */
export function undoOf(restarts: readonly Restart[], memberCount: number, flags: string): string | undefined {
  const idsBySettings = new Map<string, readonly number[]>()
  for (const { member, edits, file } of restarts) {
    const keys = [...Object.keys(REQUIRED), SUPER_DIGEST_KEY].filter((key) => edits.has(key))
    const settings = keys.map((key) => ` --set ${quoted(`${key}=${file?.get(key) ?? ''}`)}`).join('')
    if (settings !== '') idsBySettings.set(settings, [...(idsBySettings.get(settings) ?? []), member.id])
  }
  if (idsBySettings.size === 0) return undefined
  const commands = [...idsBySettings].map(([settings, ids]) => {
    const memberFlag = ids.length === memberCount ? '' : ` --member ${ids.join(',')}`
    return `zkops roll config${settings}${memberFlag}${flags}`
  })
  return commands.join(' && ')
}

function refuse({ id }: RollMember, code: CodeName<'refused'>, why: string): { readonly refused: Refusal } {
  return { refused: refusal(code, why, { server: id }) }
}

interface SuperuserPlan {
  /** The digest to add to zoo.cfg. */
  readonly digest?: string
  /** The digest is configured, but the server was started without it. */
  readonly needsRestart?: boolean
  readonly refused?: Refusal
}

const settingOf = ({ file, properties }: MemberSurvey, key: string): string | undefined =>
  (file?.get(key) ?? properties.get(key)) || undefined

/** A superuser of any scheme counts. */
export function hasSuperuser(survey: MemberSurvey): boolean {
  return [SUPER_DIGEST_KEY, 'superUser', 'X509AuthenticationProvider.superUser'].some((key) => settingOf(survey, key))
}

/**
 * Decides whether a member needs a superuser digest. A digest in zoo.cfg overrides a JVM flag, so both must be known.
 * Throws `usage` if a superuser is needed and `login` cannot define one.
 */
function planSuperuser(survey: MemberSurvey, login: DigestLogin | null, assumeNone: boolean): SuperuserPlan {
  const { member, file, propertiesSeen, writable } = survey
  const existingDigest = settingOf(survey, SUPER_DIGEST_KEY)
  // Access that depends on skipACL does not replace a superuser, but access through an ACL or a certificate does.
  const onlySkipsAcl =
    file?.get('skipACL') === 'yes' && existingDigest === undefined && propertiesSeen && login !== null
  if (writable === true && !onlySkipsAcl) return {}
  if (login === null) {
    if (hasSuperuser(survey)) return {}
    throw new ZkopsError('usage', `no superuser was found on ${member.name}, and no digest login was given`, {
      hint: 'Write the password to a file, and pass --auth-user super --password-file FILE. With --connect ssh://HOST --sudo, zkops creates the first superuser itself.',
    })
  }
  if (settingOf(survey, 'DigestAuthenticationProvider.enabled')?.toLowerCase() === 'false') {
    const why = `${member.name} has DigestAuthenticationProvider.enabled=false, so a digest superuser cannot log in. Use a client certificate that may write /zookeeper/config`
    return refuse(member, 'not-authorised', why)
  }
  const digest = digestOf(login, survey)
  if (existingDigest === digest) return { needsRestart: writable === false }
  if (existingDigest !== undefined) {
    const where = file?.has(SUPER_DIGEST_KEY) ? 'zoo.cfg' : 'its system properties'
    const why = `${member.name} already has a superuser in ${where}, and the given user or password does not match. An existing superuser is never replaced: pass its credentials, or no login to change only the other settings`
    return refuse(member, 'superuser-exists', why)
  }
  // Without access to the file, the digest goes into manual steps, which tell the operator to check for one first.
  if (propertiesSeen || assumeNone || file === null) return { digest }
  const why = `cannot see the JVM flags of ${member.name}, which may define a superuser that zoo.cfg would override. Check that it runs without -Dzookeeper.${SUPER_DIGEST_KEY}, then pass --assume-no-superuser`
  return refuse(member, 'superuser-unknown', why)
}

function digestOf({ user, password }: DigestLogin, survey: MemberSurvey): string {
  if (password === '') throw new ZkopsError('usage', 'the superuser password is empty')
  if (!/^[^:\s]+$/.test(user)) {
    throw new ZkopsError('usage', `invalid user "${user}": expected a name without colons or spaces`)
  }
  const release = releaseOf(survey.member.version ?? '')
  const key = 'DigestAuthenticationProvider.digestAlg'
  const algorithm = release === undefined || isReadBy(keySpec(key)!, release) ? settingOf(survey, key) : undefined
  try {
    return superDigest(user, password, algorithm?.replace(/^SHA$/i, 'SHA1'))
  } catch (cause) {
    throw new ZkopsError('usage', `${survey.member.name} uses the unsupported digestAlg "${algorithm}"`, { cause })
  }
}

interface ServerListPlan {
  readonly edits?: readonly (readonly [key: string, value: string])[]
  readonly refused?: Refusal
}

/** Only an ensemble requires these. The values are those of zoo_sample.cfg. */
const ENSEMBLE_LIMITS = { initLimit: '10', syncLimit: '5' }

/**
 * The first leader with reconfigEnabled sends its own server list to all members, which store it in place of theirs.
 * The lists must therefore be equal, and no entry may have a host that is valid on only one machine.
 */
function planServerList(
  memberSurvey: MemberSurvey,
  survey: Survey,
  inventoryServers: readonly InventoryServer[],
): ServerListPlan {
  const { member, membership, file } = memberSurvey
  if (membership === null) {
    // A standalone server becomes an ensemble of one.
    const needsEntry = member.state === 'standalone' && !file?.has(DYNAMIC_FILE)
    const limits = file === null ? [] : Object.entries(ENSEMBLE_LIMITS).filter(([key]) => !file.has(key))
    return { edits: needsEntry ? [[`server.${member.id}`, firstEntry(member, inventoryServers)], ...limits] : [] }
  }
  if (!membership.servers.has(BigInt(member.id))) {
    return refuse(
      member,
      'wrong-id',
      `the server list of ${member.name} has no server.${member.id}: correct its id in zkops.yaml`,
    )
  }
  if (survey.enabled === true) return { edits: [] }
  return planWildcardEdits(memberSurvey, membership, survey, inventoryServers)
}

/**
 * Replaces a wildcard host such as 0.0.0.0 with the real one, and sets quorumListenOnAllIPs so that the server listens
 * as before. Refuses if that is not possible, or if the members' lists would still differ.
 */
function planWildcardEdits(
  { member, file }: MemberSurvey,
  membership: NonNullable<MemberSurvey['membership']>,
  survey: Survey,
  inventoryServers: readonly InventoryServer[],
): ServerListPlan {
  const membersWithList = survey.members.filter((other) => other.membership !== null)
  const lists = membersWithList.map((other) => other.membership!)
  const resolvedList = withPeerHosts(membership, lists, inventoryServers)
  const wildcards = wildcardEntries(membership)
  const canReplaceWildcards =
    wildcardEntries(resolvedList).length === 0 && !file?.has(DYNAMIC_FILE) && membersWithList.every(keepsListPrivate)
  if (wildcards.length > 0 && !canReplaceWildcards) {
    const { key, value } = wildcards[0]!.setting
    const why = `${member.name} has ${key}=${value}, and with reconfigEnabled it would send that wildcard host to all members. Replace it with the real host, set quorumListenOnAllIPs=true and run zkops roll restart first`
    return refuse(member, 'wildcard-host', why)
  }
  for (const other of membersWithList) {
    const otherEntries = canonicalEntries(withPeerHosts(other.membership!, lists, inventoryServers))
    const extra = canonicalEntries(resolvedList).find((entry) => !otherEntries.includes(entry))
    if (extra === undefined) continue
    const why = `${member.name} has ${extra}, but ${other.member.name} does not. With reconfigEnabled the leader's list replaces the others, so make the lists equal first`
    return refuse(member, 'members-differ', why)
  }
  const entries = wildcards.map(
    ({ id, setting }) => [setting.key, resolvedList.servers.get(id)!.setting.value] as const,
  )
  return { edits: entries.length === 0 ? [] : [...entries, ['quorumListenOnAllIPs', 'true']] }
}

/** The entry has no client address, so clientPort and secureClientPort stay in effect. */
function firstEntry({ id, address }: RollMember, inventoryServers: readonly InventoryServer[]): string {
  const { host, ports } = inventoryServers.find((server) => server.id === id) ?? {
    host: address.host,
    ports: DEFAULT_PORTS,
  }
  return peerAddress({ host, quorumPort: ports.quorum, electionPort: ports.election })
}

/** Older leaders may publish their list even with reconfig disabled, before their own entry has been corrected. */
function keepsListPrivate({ member: { version, state } }: MemberSurvey): boolean {
  const release = releaseOf(version ?? '')
  return release === undefined || state === 'standalone' || hasBehavior(release, 'keepsListPrivate')
}
