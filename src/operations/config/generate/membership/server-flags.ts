/* Formats a membership as arguments, for the commands that refusals and next steps print. */

import type { ServerLine } from '../../../../config/ensemble.ts'
import { fullLine } from '../../../../config/profiles/members.ts'
import type { Membership } from '../../../../quorum/quorum.ts'
import { quoted } from '../../../../support/shell-words.ts'
import type { ServerList } from './lists.ts'

/** The flags of config generate that produce this membership, such as `--server 1=zk1 2=zk2 3=zk3`. */
export function serverFlags({ servers, groups, weights }: Membership, lines: ServerList['lines']): string {
  const members = [...servers]
    .sort(([a], [b]) => a - b)
    .map(([id, role]) => `${id}=${serverArgument(lines.get(id)!, role)}`)
  const settings = [
    ...[...groups].map(([group, ids]) => `group.${group}=${ids.join(':')}`),
    ...[...weights].map(([id, weight]) => `weight.${id}=${weight}`),
  ]
  return ['--server', ...members, ...settings.flatMap((setting) => ['--set', setting])].map(quoted).join(' ')
}

const ROLE_IN_ENTRY = /:(participant|observer)(?=[;|]|$)/gi

/** Returns the entry with this role, or only its host if everything else is the default. */
function serverArgument({ setting, addresses }: ServerLine, role: string): string {
  // An empty client part keeps an entry of the dynamic file from getting the default port.
  const lacksClientPart = setting.file !== 'zoo.cfg' && !setting.value.includes(';')
  const entry = lacksClientPart ? `${setting.value};` : setting.value
  const entryWithRole = entry.replace(ROLE_IN_ENTRY, `:${role}`)
  const { host } = addresses[0]!
  return fullLine(entryWithRole) === fullLine(host) ? host : entryWithRole
}
