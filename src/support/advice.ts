/*
 * Shared sentences of remedies. A sentence cannot check whether it is safe to stop a server or to change its files, so a
 * remedy names the command that does. test/contract/advice.test.ts enforces this.
 */

import { capitalized } from './capitalized.ts'

/** For a remedy whose target is unknown. It comes last, so that the user can copy the command. */
export const ASK_DIAGNOSE = 'For the cause and the steps, run: zkops diagnose --collect'

export const ASK_DOCTOR = 'Run "zkops data doctor" to see the effect on a start, and the repairs.'

/*
 * Requests for access, as clauses. The command that prints one replaces it with the way that works for its target
 * (cli/advice/access.ts), so a message states only what is missing.
 */
export const GET_HOSTS = 'give zkops access to the hosts, as with --connect ssh://HOST --sudo'
export const GET_ROOT = 'give zkops the rights of root, as with --sudo'
export const OMIT_SUDO = 'start zkops again without --sudo'
/** Introduces an optional request, which is left out if the run has that access already. */
export const TO_CHECK_MORE = '; to check more, '
export const NEEDS_HOSTS = `${capitalized(GET_HOSTS)}.`
export const NEEDS_ROOT = `${capitalized(GET_ROOT)}.`

/** An `exec` that reaches a host as root. */
export const SUDO_EXEC = 'exec: ssh {host} sudo -n sh -c {command}'

/** Like `whileStopped`, for a container. Its host has no server that a local check would find. */
export const MOUNT_NAMED_VOLUME =
  'Stop it, mount a named volume with a copy of the directory, and start it, but only if this reports no other error: zkops health check'

/** The membership change that needs no reconfig. */
export const STATIC_CHANGE =
  'To keep a static list, deploy one with one voter more or less, as "zkops help preflight" describes'

/** For a member that has served outside the quorum. */
export const SET_ASIDE =
  'Keep clients away from it. Corrected server.N entries are not enough: it would rejoin with a different tree.'

/*
 * The place where a command runs. Without one, a printed command is completed to work from this machine. With one, it
 * gets nothing that exists only here. cli/advice/place.ts recognises exactly what these functions write.
 */

const hostOf = (member: string | undefined): string => (member === undefined ? 'its host' : `the host of ${member}`)

/** A quoted command with its place. `member` is a noun phrase, such as "server 2" or "each member". */
export const onMemberHost = (command: string, member?: string): string => `"${command}" on ${hostOf(member)}`

export const onClientHost = (command: string): string => onMemberHost(command, 'a client')

/** Begins a sentence. The place holds for all commands in the rest of the line. */
export const stepsOnMemberHost = (steps: string, member?: string): string => `On ${hostOf(member)}, ${steps}`

/** Ends a text, so that the command can be copied. */
export const runOnHost = (command: string, hostName: string): string => `run on ${hostName}: ${command}`

/** For the few changes that no command makes. `action` is a verb phrase. */
export function whileStopped(action: string): string {
  return `If ${onMemberHost('zkops health check --local')} reports no other error, stop the server, ${action}, and start it.`
}
