/* Finds the members that differ from the others, with the comparison of `config diff`. */

import { exactSizeText } from '../../support/size.ts'
import { comparedKeys, comparedValue } from '../compare.ts'
import { isPublicSetting } from '../disclosure.ts'
import { isFlagKnown, LAUNCHER_HEAP_MIB } from '../jvm-env.ts'
import { aliasOf, isReadBy, keySpec } from '../keys/table.ts'
import { displaySettingValue, effectiveOf, type Member, serverEntryOf } from '../member.ts'
import { MIB } from '../profiles/sizing.ts'
import type { Release } from '../release.ts'
import type { Issue, LintContext } from './rule.ts'
import { CRITICAL_KEYS, isLocalKey, isSharedKey, PER_HOST_KEY, PER_MEMBER_KEY } from './shared-keys.ts'

const DEFAULT_HEAP_BYTES = LAUNCHER_HEAP_MIB * MIB

/** Pairs each member outside the largest group of equal values with a member of that group. */
export function outliers<T>(
  members: readonly T[],
  groupKey: (member: T) => string,
): readonly [outlier: T, majorityMember: T][] {
  const [largestGroup, ...otherGroups] = [...Map.groupBy(members, groupKey).values()].sort(
    (a, b) => b.length - a.length,
  )
  return otherGroups.flat().map((member) => [member, largestGroup![0]!])
}

/** Observers are sized and tuned for their own load, so most keys are compared only within a role. */
export function allMismatches({ members, release }: LintContext): readonly Issue[] {
  const membersByRole = [...Map.groupBy(members, (member) => roleOf(member, release)).values()]
  return comparedKeys(members).flatMap((key) => {
    if (key === '-Xmx') return membersByRole.flatMap(heapMismatches)
    const hasOwnRule = CRITICAL_KEYS.includes(key)
    if (!hasEffect(key, release) || PER_MEMBER_KEY.test(key) || hasOwnRule) return []

    const groups = isSharedKey(key) ? [members] : membersByRole
    const issues = groups.flatMap((group) => findMismatches(group, key, release))
    return PER_HOST_KEY.test(key) ? issues.map((issue): Issue => ({ ...issue, level: 'LOW' })) : issues
  })
}

function roleOf(member: Member, release: Release): string {
  return serverEntryOf(member)?.role ?? effectiveOf(member, 'peerType', release)!.toLowerCase()
}

/** Whether a key is a setting that the release reads. Server entries have a rule of their own. */
function hasEffect(key: string, release: Release): boolean {
  const spec = keySpec(key)
  // Keys with a user-defined suffix are not in the key table.
  if (spec === undefined) return isPublicSetting(key) && !aliasOf(key)
  return spec.place !== 'member' && isReadBy(spec, release)
}

/** One member's value of a key. */
interface MemberValue {
  readonly member: Member
  /** The line or JVM flag that sets the key, if any. */
  readonly setting: Issue['setting']
  /** Members agree if their texts are equal. */
  readonly text: string
}

export function findMismatches(members: readonly Member[], key: string, release: Release): readonly Issue[] {
  const values = members.map((member) => memberValue(member, key, release))
  if (!values.some(({ setting }) => setting)) return []
  const mismatches = outliers(knownValues(values, key), ({ text }) => text)
  return mismatches.map(([outlier, majority]) => mismatchIssue(key, outlier, majority))
}

function memberValue(member: Member, key: string, release: Release): MemberValue {
  const { setting, meaning } = comparedValue(member, key, release)
  if (meaning === null) return { member, setting, text: 'not set' }
  // Paths, hosts and ports belong to one member, so only their presence is compared.
  return { member, setting, text: isLocalKey(key) ? 'set' : meaning }
}

/** If one member sets the key by a JVM flag, a member whose flags are unknown may do so too, and is left out. */
function knownValues(values: readonly MemberValue[], key: string): readonly MemberValue[] {
  const isFromFlag = ({ member, setting }: MemberValue) => setting !== undefined && setting !== member.settings.get(key)
  const flag = values.find(isFromFlag)?.setting
  if (flag === undefined) return values
  return values.filter(({ member, setting }) => setting !== undefined || isFlagKnown(member.jvm, `-D${flag.key}=`))
}

function mismatchIssue(key: string, { member, setting, text }: MemberValue, majority: MemberValue): Issue {
  const value = displaySettingValue(key, text)
  const majorityValue = displaySettingValue(key, majority.text)
  // Different secrets are displayed alike.
  const message =
    value === majorityValue
      ? `${key} differs from most members`
      : `${key} is ${value} here and ${majorityValue} on most members`
  return { member, setting, key, message, evidence: { value, others: majorityValue } }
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
