/* Compares the settings that must be equal on all members, as far as they report them (conf). */
import { idOf, type ObservedMember } from '../net/observe/model.ts'

export const SHARED_SETTINGS = [
  'tickTime',
  'initLimit',
  'syncLimit',
  'minSessionTimeout',
  'maxSessionTimeout',
  'maxClientCnxns',
]

export interface SharedSettings {
  /** One sentence for each setting that differs. */
  readonly differences: readonly string[]
  /** The members that report none of the settings. */
  readonly unseen: readonly ObservedMember[]
  /** The settings that at least one member reports. */
  readonly keys: readonly string[]
}

export function sharedDifferences(members: readonly ObservedMember[]): SharedSettings {
  const reporting = (key: string) => members.filter(({ answer }) => answer?.settings.has(key))
  const keys = SHARED_SETTINGS.filter((key) => reporting(key).length > 0)
  const differences = keys.flatMap((key) => {
    const [first, ...others] = reporting(key).map((member) => ({
      id: idOf(member),
      value: member.answer!.settings.get(key),
    }))
    const other = others.find(({ value }) => value !== first!.value)
    return other ? `${key} is ${first!.value} on server ${first!.id} and ${other.value} on server ${other.id}` : []
  })
  const unseen = members.filter(({ answer }) => !SHARED_SETTINGS.some((key) => answer?.settings.has(key)))
  return { differences, unseen, keys }
}
