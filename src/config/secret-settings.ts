/* The secrets in a member's settings and JVM flags. The server keeps all of them as system properties. */

import { isSecretName } from '../support/secrets.ts'
import type { Member, Setting } from './member.ts'

export function isSecretSetting({ key, value }: Pick<Setting, 'key' | 'value'>): boolean {
  return value !== '' && isSecretName(key)
}

export function secretSettings({ settings, flags }: Member): readonly Setting[] {
  return [...settings.values(), ...flags.values()].filter(isSecretSetting)
}

/** The secrets in the arguments of the process. Those that Java takes from its environment are not among them. */
export function secretArguments({ flags, jvm }: Member): readonly Setting[] {
  const isArgument = ({ key }: Setting): boolean => jvm?.environmentOptions?.includes(`-D${key}=`) !== true
  return [...flags.values()].filter(isSecretSetting).filter(isArgument)
}
