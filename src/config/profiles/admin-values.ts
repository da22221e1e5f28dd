/* Keeps the tree and the secrets of a generated server from the other users of its host, who reach its AdminServer. */

import { needsCertificate, switchOf, TREE_COMMANDS } from '../admin-server.ts'
import { isTrue } from '../java/values.ts'
import type { Release } from '../release.ts'
import { isSecretSetting } from '../secret-settings.ts'
import type { GeneratedValue, ValueInputs } from './generated-value.ts'

const ENABLE_KEY = 'admin.enableServer'
const DISABLED: GeneratedValue = {
  key: ENABLE_KEY,
  value: 'false',
  place: 'zoo.cfg',
  why: 'The AdminServer would show the secrets of this file to every user of the host.',
}

/** These are not in the profiles, so that ejected ones get them too. Before 3.9, they wait for an upgrade. */
export function treeCommandValues(release: Release): readonly GeneratedValue[] {
  if (release.minor < 5) return []
  return TREE_COMMANDS.map((command) => ({
    key: switchOf(command),
    value: 'false',
    place: 'zoo.cfg',
    why: `Since 3.9, every user of the host could run the AdminServer's ${command} command, whatever the ACLs below /.`,
  }))
}

/** Disables an AdminServer that would show a secret, unless --set has enabled it. */
export function withoutAdminLeak(
  values: readonly GeneratedValue[],
  { release, set }: Pick<ValueInputs, 'release' | 'set'>,
): readonly GeneratedValue[] {
  const isOn = (key: string): boolean => values.some((setting) => setting.key === key && isTrue(setting.value))
  const isProtected = release.minor >= 9 && needsCertificate(isOn)
  if (release.minor < 5 || set.has(ENABLE_KEY) || isProtected || !values.some(isSecretSetting)) return values
  if (!values.some(({ key }) => key === ENABLE_KEY)) return [...values, DISABLED]
  return values.map((setting) => (setting.key === ENABLE_KEY ? DISABLED : setting))
}
