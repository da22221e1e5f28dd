/* Keeps what a profile must not change in an ensemble that was installed by other means. */

import { dirname } from 'node:path'
import type { Member } from '../../../config/member.ts'
import type { GeneratedValue, MemberPaths } from '../../../config/profiles/generated-value.ts'
import { COLLECTOR } from '../../../config/profiles/jvm-values.ts'
import { attemptUnless, ZkopsError } from '../../../support/errors.ts'
import { checkedPath } from './options.ts'

/** The configuration of a member that already runs. */
export interface AdoptedMember extends Member {
  /** The text of its java.env. */
  readonly javaEnv?: string
  /** The JVM flags from all of its launcher's files. */
  readonly jvmFlags?: readonly string[]
}

export const KEPT_REASON = 'Kept from the member.'
/** The profile's value of these keys would change the membership, how it is stored, or where clients connect. */
const MEMBER_KEYS = ['dynamicConfigFile', 'peerType', 'reconfigEnabled', 'standaloneEnabled', 'admin.serverPort']
const MEMBER_KEY_PREFIXES = ['server.', 'group', 'weight', 'clientPort', 'secureClientPort']

function isMemberKey(key: string): boolean {
  return MEMBER_KEYS.includes(key) || MEMBER_KEY_PREFIXES.some((prefix) => key.startsWith(prefix))
}

/** A relative directory stays in zoo.cfg, but cannot be named in the other files. */
export function adoptedPaths({ file, settings }: Member, paths: MemberPaths): MemberPaths {
  const usablePath = (path = ''): string | undefined => attemptUnless(ZkopsError, () => checkedPath('directory', path))
  return {
    confDir: usablePath(dirname(file)) ?? paths.confDir,
    dataDir: usablePath(settings.get('dataDir')?.value) ?? paths.dataDir,
    logDir: usablePath(settings.get('dataLogDir')?.value) ?? null,
  }
}

/**
 * Merges the profile's `values` with the member's zoo.cfg. The member keeps its directories, the settings that the
 * profile lacks (such as TLS), and its membership and ports, except for the `chosenKeys` that the user set by flag.
 */
export function adoptedValues(
  { settings }: Member,
  values: readonly GeneratedValue[],
  chosenKeys: readonly string[],
): readonly GeneratedValue[] {
  const isKept = (key: string): boolean =>
    key === 'dataDir' || key === 'dataLogDir' || (isMemberKey(key) && !chosenKeys.includes(key))
  const profileValues = values.filter(({ key, place }) => place !== 'zoo.cfg' || !isKept(key))
  const keptSettings = [...settings.values()].filter(
    ({ key }) => !profileValues.some((setting) => setting.place === 'zoo.cfg' && setting.key === key),
  )
  return [
    ...profileValues,
    ...keptSettings.map(({ key, value }): GeneratedValue => ({ key, value, place: 'zoo.cfg', why: KEPT_REASON })),
  ]
}

/** Java does not start with two collectors, and the member's may be set in a file that is not generated. */
export function withOwnCollector(
  { jvmFlags = [] }: AdoptedMember,
  values: readonly GeneratedValue[],
  chosenFlags: readonly string[] = [],
): readonly GeneratedValue[] {
  const collector = jvmFlags.findLast((flag) => COLLECTOR.test(flag))
  if (collector === undefined) return values
  const isReplaced = ({ key }: GeneratedValue): boolean =>
    COLLECTOR.test(key) && key !== collector && !chosenFlags.includes(key)
  return values.map((value) => (isReplaced(value) ? { ...value, key: collector, why: KEPT_REASON } : value))
}
