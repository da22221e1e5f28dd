/* Finds the secrets in a member's settings and commands, so that they can be redacted wherever a log repeats them. */

import { isPublicProperty } from '../../../config/disclosure.ts'
import { lastEntries, parseProperties } from '../../../config/java/properties.ts'
import { MIN_KNOWN_LENGTH } from '../../../config/redact-log.ts'
import { systemProperties } from '../../../hosts/survey/flags.ts'
import { SUSPECT_NAME } from '../../../support/secrets.ts'

const SUSPECT_KEY = new RegExp(`${SUSPECT_NAME}$`, 'i')

export function isSecretKey(key: string): boolean {
  return SUSPECT_KEY.test(key)
}

/**
 * Returns the strings to redact from logs, with one character per byte: each password, and `name=value` for every other
 * non-public value. On its own, such a value may be a host name or a path that the diagnosis needs.
 */
export function knownSecrets(
  config: string,
  flags: readonly string[],
  variables: ReadonlyMap<string, string>,
): string[] {
  const settings = [...lastEntries(parseProperties(Buffer.from(config, 'latin1')))].map(
    ([key, { value }]) => [key, value.trim()] as const,
  )
  const values = [...settings, ...systemProperties(flags), ...variables].flatMap(([key, value]) => {
    if (isPublicProperty(key) || value.length < MIN_KNOWN_LENGTH) return []
    return isSecretKey(key) ? [value] : [`${key}=${value}`, `zookeeper.${key}=${value}`]
  })
  return [...new Set(values.flatMap((value) => [value, Buffer.from(value).toString('latin1')]))]
}

/** Extracts passwords from an inventory command, because the program may echo them in error messages. */
export function commandSecrets(command: string): readonly string[] {
  const words = command.split(/[\s"']+/)
  return words.flatMap((word, i) => {
    const [, name = '', value] = /^([^=]*)=(.*)/s.exec(word) ?? []
    if (value !== undefined && isSecretKey(name)) return value
    return isPasswordFlag(words[i - 1] ?? '', words[i - 2] ?? '') ? word : []
  })
}

/** Whether the word after `flag` is a password, as in "--password x" and "sshpass -p x", but not in "ssh -p 22". */
function isPasswordFlag(flag: string, wordBeforeFlag: string): boolean {
  if (flag === '-p') return wordBeforeFlag.endsWith('sshpass')
  const isFlagWithoutValue = flag.startsWith('-') && !flag.includes('=')
  return isFlagWithoutValue && isSecretKey(flag)
}
