/* Selects the system properties that launches are compared by, and shows them without secrets. Pure. */

import { isPublicProperty, REDACTED } from '../../config/disclosure.ts'
import { mustAgree } from '../../config/rules/shared-keys.ts'
import { systemProperties } from '../../hosts/survey/flags.ts'

export const configKeyOf = (property: string): string => property.replace(/^zookeeper\./, '')
export const disclosedValue = (name: string, value: string): string => (isPublicProperty(name) ? value : REDACTED)
export const flagText = (name: string, value: string): string => `-D${name}=${disclosedValue(name, value)}`

/** The properties that change what a server does, and do not belong to one host. */
export function sharedProperties(flags: readonly string[], hasSameRole: boolean = true): ReadonlyMap<string, string> {
  return new Map([...systemProperties(flags)].filter(([name]) => mustAgree(configKeyOf(name), hasSameRole)))
}

export function flagsText(flags: readonly (readonly [name: string, value: string])[]): string {
  return flags.map(([name, value]) => flagText(name, value)).join(' ')
}

export function disclosedFlags(flags: readonly (readonly [name: string, value: string])[]): Record<string, string> {
  return Object.fromEntries(flags.map(([name, value]) => [name, disclosedValue(name, value)]))
}
