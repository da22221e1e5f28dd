/* The sentence with which a result for some members names the way to the others. Pure. */

import type { Invocation } from './invocation.ts'
import { lineThrough, lineWith } from './repeat.ts'

/** For a command that reads all members through an address, but has read only this host. */
export function otherHostsText(invocation: Invocation): string | undefined {
  const { widerAddress, selection } = invocation
  if (widerAddress === undefined || selection?.source !== 'host') return undefined
  return `This covers only the member on this host. For all members, run: ${lineThrough(widerAddress, invocation)}`
}

/** For a command that takes one member, and has chosen `id` itself. */
export function otherMembersText(id: number, invocation: Invocation): string | undefined {
  const others = invocation.selection?.servers.filter((server) => server.id !== id && server.exec !== null) ?? []
  if (others.length === 0) return undefined
  const commands = others.map((server) => `  ${lineWith(['--member', String(server.id)], invocation)}`)
  return [`This covers only server ${id}. For the other members, run:`, ...commands].join('\n')
}
