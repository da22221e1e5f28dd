/* The one place that says how to get missing access. The answer depends on where the target came from. Pure. */

import { GET_HOSTS, GET_ROOT, OMIT_SUDO, SUDO_EXEC, TO_CHECK_MORE } from '../../support/advice.ts'
import { capitalized } from '../../support/capitalized.ts'
import { quoted } from '../../support/shell-words.ts'
import { entersPod, gainsFromSudo, runsAsRoot } from '../../support/sudo-exec.ts'
import type { Invocation } from './invocation.ts'
import { isPodAddress, lineThrough, lineWith, namesMember } from './repeat.ts'
import { maskUserText, replaceOwnWords } from './user-text.ts'

/** A command to run, or else an instruction in lower case. */
type Way = { readonly line: string; readonly alone?: string | undefined } | { readonly instruction: string }

/** The errors and refusals that report a denied call without knowing whether root would succeed. */
const PERMISSION_CODES = [
  'input.unreadable',
  'refused.executor',
  'refused.unverified-executor',
  'refused.other-user',
  'refused.not-writable',
  'refused.service',
  'refused.launcher',
  'refused.superuser-unknown',
]
const APPLYING_FLAGS = ['--execute', '--yes', '-y']
const ASKS_FOR_ACCESS = new RegExp(`(${GET_HOSTS}|${GET_ROOT}|${OMIT_SUDO})(\\.$)?`, 'gi')
const INVENTORY_NAME = /(?<=[Ii]n |of |from |to |[Uu]pdate )zkops\.yaml/

/** Replaces the general requests for access with the way that works for this run. */
export function withAccessAdvice(text: string, invocation: Invocation): string {
  if (text === TO_CHECK_MORE + GET_ROOT && hasRoot(invocation)) return ''
  return replaceOwnWords(withInitOffer(text, invocation), invocation, ASKS_FOR_ACCESS, ([, request = '', end]) => {
    const way = wayFor(request, invocation)
    if (way === undefined) return undefined
    const advice = 'instruction' in way ? way.instruction + (end ?? '') : runText(way, end !== undefined)
    return /^[A-Z]/.test(request) ? capitalized(advice) : advice
  })
}

/** The advice for an error or a refusal whose own `text` asks for no access. */
export function permissionHint(code: string, text: string, invocation: Invocation): string | undefined {
  const asksForAccess = maskUserText(text, invocation).search(ASKS_FOR_ACCESS) >= 0
  const mayLackRoot = invocation.lacksRoot && PERMISSION_CODES.includes(code) && !asksForAccess
  return mayLackRoot ? `If this user lacks a permission, run: ${asRoot([], invocation)}` : undefined
}

/** A command that ends its text has no punctuation after it, so that it can be copied. */
function runText({ line, alone }: Extract<Way, { line: string }>, endsText: boolean): string {
  const alternative = alone === undefined ? '' : `"${alone}" for this member alone, or for all members`
  if (endsText) return `run${alternative && ` ${alternative}`}: ${line}`
  return `run ${alternative && `${alternative} `}"${line}"`
}

function wayFor(request: string, invocation: Invocation): Way | undefined {
  if (request === OMIT_SUDO) {
    return { line: lineWith([], { ...invocation, argv: invocation.argv.filter((word) => word !== '--sudo') }) }
  }
  return request.endsWith(GET_HOSTS.slice(1)) ? wayToHosts(invocation) : wayToRoot(invocation)
}

function wayToHosts(invocation: Invocation): Way | undefined {
  const { selection, widerAddress, command, argv } = invocation
  if (isPodAddress(widerAddress)) return { instruction: `pass --connect ${widerAddress} on a machine with kubectl` }
  if (selection?.inventory !== undefined) {
    const { inventory, servers } = selection
    const hasExec = servers.length > 0 && servers.every(({ exec }) => exec !== null)
    return {
      instruction: hasExec
        ? `check that exec in ${inventory} reaches each member`
        : `set "${SUDO_EXEC}" in ${inventory}`,
    }
  }
  if (widerAddress === undefined) {
    const hasAddress = selection?.source === 'host'
    return hasAddress ? { instruction: 'check that each member can be reached like the one in the address' } : undefined
  }

  const ownId = selection?.ownId
  const canActAlone = /^roll:(restart|config|upgrade)$/.test(command) && ownId !== undefined && !namesMember(argv)
  const alone = canActAlone ? asRoot(['--member', `${ownId}`], invocation) : undefined
  // The host of a client port may have another server with that port, as behind a tunnel, so the user must see the plan first.
  const isGuess = selection?.source !== 'host'
  const words = isGuess ? argv.filter((word) => !APPLYING_FLAGS.includes(word)) : argv
  return { line: lineThrough(widerAddress, { ...invocation, argv: words }), alone }
}

function hasRoot({ selection }: Invocation): boolean {
  const servers = selection?.servers ?? []
  return servers.length > 0 && servers.every(({ exec }) => exec !== null && runsAsRoot(exec))
}

function isOnPods({ selection }: Invocation): boolean {
  return selection?.servers.some(({ exec }) => exec !== null && entersPod(exec)) ?? false
}

function wayToRoot(invocation: Invocation): Way | undefined {
  if (isOnPods(invocation)) return { instruction: "check that the container's user can read the server's files" }
  const line = lineAsRoot([], invocation)
  if (line !== undefined) return { line }
  const inventory = invocation.selection?.inventory
  if (inventory !== undefined && !hasRoot(invocation)) {
    return { instruction: `let exec in ${inventory} run as root or as the server's user, as in "${SUDO_EXEC}"` }
  }
  return { instruction: "check the permissions of the user as whom zkops runs on the server's host" }
}

/** The command with these flags and the rights of root. Undefined if it has them, or if no flag would give them. */
export function lineAsRoot(flags: readonly string[], invocation: Invocation): string | undefined {
  const { selection, takesSudo, lacksRoot } = invocation
  if (selection?.inventory === undefined) return lacksRoot ? asRoot(flags, invocation) : undefined
  return takesSudo && gainsFromSudo(selection.servers) ? lineWith([...flags, '--sudo'], invocation) : undefined
}

function asRoot(flags: readonly string[], invocation: Invocation): string {
  if (!invocation.lacksRoot) return lineWith(flags, invocation)
  if (invocation.takesSudo) return lineWith([...flags, '--sudo'], { ...invocation, program: 'zkops' })
  return lineWith(flags, { ...invocation, program: 'sudo zkops' })
}

/** Some settings exist only in an inventory, so a user who has none is told how to get one. */
function withInitOffer(text: string, invocation: Invocation): string {
  const { selection, widerAddress } = invocation
  if (selection === undefined || selection.source === 'inventory') return text
  const masked = maskUserText(text, invocation)
  const name = INVENTORY_NAME.exec(masked)
  if (name === null || masked.includes('zkops init')) return text

  const address = widerAddress ?? selection.address
  const sudo = address?.startsWith('ssh://') ? ' --sudo' : ''
  const init = address === undefined ? 'zkops init' : `zkops init ${quoted(address)}${sudo}`
  return `${text.slice(0, name.index)}the file that "${init}" saves${text.slice(name.index + name[0].length)}`
}
