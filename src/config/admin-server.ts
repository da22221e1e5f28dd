/* Derives from a member's settings whether its AdminServer runs, and on which address. */

import { isTrue } from './java/values.ts'
import { configuredKeys, type Member, settingOf } from './member.ts'
import { isSince, type Release } from './release.ts'

/** Whether the AdminServer of a release starts only with admin.enableServer=true. */
export function isAdminOptIn(release: Release): boolean {
  return isSince(release, '3.10.0')
}

/** The AdminServer keys that a member sets in its file or by flags, except admin.enableServer. */
export function adminSettings(member: Member): readonly string[] {
  return configuredKeys(member).filter((key) => key.startsWith('admin.') && key !== 'admin.enableServer')
}

/** `enabled` is the value of admin.enableServer. */
export function runsAdminServer(enabled: string | undefined, release: Release): boolean {
  const hasAdminServer = release.minor > 4
  if (!hasAdminServer) return false
  return isAdminOptIn(release) ? isTrue(enabled) : enabled !== 'false'
}

/** Returns the bind address of the AdminServer, or null if it is disabled. */
export function adminAddress(member: Member, release: Release): string | null {
  if (!runsAdminServer(settingOf(member, 'admin.enableServer')?.value, release)) return null
  return settingOf(member, 'admin.serverAddress')?.value ?? '0.0.0.0'
}

/** The commands of 3.9 and later that download and replace the whole tree. Any digest login may run them by default. */
export const TREE_COMMANDS = ['restore', 'snapshot'] as const

export const switchOf = (command: (typeof TREE_COMMANDS)[number]): string => `admin.${command}.enabled`

/** Whether only clients with a certificate reach the AdminServer. `isOn` looks up a switch. */
export function needsCertificate(isOn: (key: string) => boolean): boolean {
  return isOn('admin.forceHttps') && isOn('admin.needClientAuth')
}
