/* The sentence with which a result for some members names the way to the others. Pure. */

import type { ChosenTarget } from '../support/chosen-target.ts'
import { type Attempt, lineWith, TARGET_FLAG } from './access-hint.ts'

/** These flags examine this machine, so they cannot be combined with an address. */
const LOCAL_FLAGS = ['--check-files', '--detect']

/** For a command that reads all members through an address, but has read only this host. */
export function otherHostsText(chosen: ChosenTarget | undefined, attempt: Attempt): string | undefined {
  const isTyped = attempt.argv.some((word) => TARGET_FLAG.test(word))
  if (chosen?.widerAddress === undefined || isTyped) return undefined
  const argv = attempt.argv.filter((word) => !LOCAL_FLAGS.includes(word))
  const command = lineWith(['--connect', chosen.widerAddress, '--sudo'], { ...attempt, argv })
  return `This covers only the member on this host. For all members, run: ${command}`
}

/** For a command that takes one member, and has chosen `id` itself. `servers` are all members of the target. */
export function otherMembersText(
  id: number,
  servers: readonly { readonly id: number; readonly exec: string | null }[],
  attempt: Attempt,
): string | undefined {
  const otherIds = servers.filter((server) => server.id !== id && server.exec !== null).map((server) => server.id)
  if (otherIds.length === 0) return undefined
  const sudo = attempt.argv.includes('--sudo') ? ['--sudo'] : []
  const commands = otherIds.map((otherId) => `  ${lineWith([...sudo, '--member', String(otherId)], attempt)}`)
  return [`This covers only server ${id}. For the other members, run:`, ...commands].join('\n')
}
