/* Finds the members that differ from the others, with the comparison of `config diff`. */

import { groupBy } from '../../support/group.ts'
import { exactSizeText } from '../../support/size.ts'
import { comparedKeys, comparedValue } from '../compare.ts'
import { isPublicSetting } from '../disclosure.ts'
import { isFlagKnown, LAUNCHER_HEAP_MIB } from '../jvm-env.ts'
import { aliasOf, isKnownKey, isReadBy, keySpec } from '../keys/table.ts'
import { displaySettingValue, effectiveOf, type Member, serverEntryOf } from '../member.ts'
import { MIB } from '../profiles/sizing.ts'
import type { Release } from '../release.ts'
import type { Issue, LintContext } from './rule.ts'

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
const PER_MEMBER_KEY = /^(peerType|clientPort|dataDir|dataLogDir|(db|datadir)\.autocreate)$|Store\.password/
/** A host or its launcher may need its own value for these, so a difference is only a note. */
const PER_HOST_KEY = /^(quorumListenOnAllIPs|snapshot\.trust|jmx\.)|(Store\.type|Threads|\.principal|servicePrincipal)$/
const DEFAULT_HEAP_BYTES = LAUNCHER_HEAP_MIB * MIB

const isLocalKey = (key: string): boolean => ['path', 'host', 'port'].includes(keySpec(key)?.type ?? '')
const isSharedKey = (key: string): boolean => SHARED_KEYS.includes(key) || SECURITY_KEY.test(key)

/** Whether a server reads the key, and needs the value that the other members have. */
export function mustAgree(key: string, hasSameRole: boolean): boolean {
  const mayDiffer = PER_MEMBER_KEY.test(key) || PER_HOST_KEY.test(key) || isLocalKey(key)
  if (!isKnownKey(key) || mayDiffer) return false
  return hasSameRole || isSharedKey(key) || CRITICAL_KEYS.includes(key)
}

/** Pairs each member outside the largest group of equal values with a member of that group. */
export function outliers(
  members: readonly Member[],
  groupKey: (member: Member) => string,
): readonly [outlier: Member, majorityMember: Member][] {
  const [largestGroup, ...otherGroups] = [...groupBy(members, groupKey).values()].sort((a, b) => b.length - a.length)
  return otherGroups.flat().map((member) => [member, largestGroup![0]!])
}

/** Observers are sized and tuned for their own load, so most keys are compared only within a role. */
export function allMismatches({ members, release }: LintContext): readonly Issue[] {
  const roleOf = (member: Member): string =>
    serverEntryOf(member)?.role ?? effectiveOf(member, 'peerType', release)!.toLowerCase()
  const membersByRole = [...groupBy(members, roleOf).values()]
  return comparedKeys(members).flatMap((key) => {
    if (key === '-Xmx') return membersByRole.flatMap(heapMismatches)
    if (!hasEffect(key, release) || PER_MEMBER_KEY.test(key) || CRITICAL_KEYS.includes(key)) return []
    const groups = isSharedKey(key) ? [members] : membersByRole
    const issues = groups.flatMap((group) => findMismatches(group, key, release))
    return PER_HOST_KEY.test(key) ? issues.map((issue): Issue => ({ ...issue, level: 'LOW' })) : issues
  })
}

/** Whether a key is a setting that the release reads. Server entries have a rule of their own. */
function hasEffect(key: string, release: Release): boolean {
  const spec = keySpec(key)
  // Keys with a user-defined suffix are not in the key table.
  if (spec === undefined) return isPublicSetting(key) && !aliasOf(key)
  return spec.place !== 'member' && isReadBy(spec, release)
}

/** Paths, hosts and ports belong to one member, so only their presence is compared. */
export function findMismatches(members: readonly Member[], key: string, release: Release): readonly Issue[] {
  const values = new Map(members.map((member) => [member, comparedValue(member, key, release)]))
  const settingIn = (member: Member): Issue['setting'] => values.get(member)!.setting
  if (!members.some(settingIn)) return []
  const isLocal = isLocalKey(key)
  const textOf = (member: Member): string => {
    const { meaning } = values.get(member)!
    if (meaning === null) return 'not set'
    return isLocal ? 'set' : meaning
  }

  // A setting that is not the line in zoo.cfg comes from a JVM flag.
  const usesFlag = (member: Member): boolean =>
    settingIn(member) !== undefined && settingIn(member) !== member.settings.get(key)
  const [flag] = members.filter(usesFlag).map(settingIn)
  // A member whose flags are unknown is left out, because it may have the flag that another one has.
  const hasKnownValue = (member: Member): boolean =>
    flag === undefined || settingIn(member) !== undefined || isFlagKnown(member.jvm, `-D${flag.key}=`)

  return outliers(members.filter(hasKnownValue), textOf).map(([member, majorityMember]) => {
    const value = displaySettingValue(key, textOf(member))
    const majorityValue = displaySettingValue(key, textOf(majorityMember))
    // Different secrets are displayed alike.
    const message =
      value === majorityValue
        ? `${key} differs from most members`
        : `${key} is ${value} here and ${majorityValue} on most members`
    return { member, setting: settingIn(member), key, message, evidence: { value, others: majorityValue } }
  })
}

/** A heap is often a share of its host's memory, so a difference below a factor of two is only a note. */
function heapMismatches(members: readonly Member[]): readonly Issue[] {
  const bytesOf = ({ jvm }: Member): number => jvm!.heapBytes ?? DEFAULT_HEAP_BYTES
  const textOf = (member: Member): string =>
    member.jvm!.heapBytes === null ? 'not set' : exactSizeText(bytesOf(member))
  const membersWithKnownHeap = members.filter(({ jvm }) => jvm?.heapBytes != null || isFlagKnown(jvm, '-Xmx'))
  return outliers(membersWithKnownHeap, textOf).map(([member, majorityMember]) => {
    const value = textOf(member)
    const majorityValue = textOf(majorityMember)
    const isWithinFactorOfTwo = Math.abs(Math.log2(bytesOf(member) / bytesOf(majorityMember))) < 1
    const level = isWithinFactorOfTwo ? 'LOW' : undefined
    const message = `-Xmx is ${value} here and ${majorityValue} on most members`
    return { member, file: member.jvm!.file, key: '-Xmx', level, message, evidence: { value, others: majorityValue } }
  })
}
