/* Reaches a host through ssh, and explains why that fails. */

import { isIP } from 'node:net'
import type { TargetServer } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { NEEDS_PASSWORD, NOT_ALLOWED, PASSWORD_FAILED } from '../../net/remote/sudo/refusal.ts'
import { OMIT_SUDO } from '../../support/advice.ts'
import { bareAddress, hostAddressText, type SshAddress } from '../../support/host-address.ts'
import { unbracketed } from '../../support/host-port.ts'
import { quoted } from '../../support/shell-words.ts'
import { askPeer } from './ask.ts'
import type { Reach, Search, Way } from './model.ts'
import { addressesFor, type FoundServer } from './report.ts'

/** The errors of ssh, and of a jump host, for a name that does not resolve. */
const UNRESOLVED = /Could not resolve hostname|Name or service not known|failure in name resolution/

const SHELL_HINT = `The login works, but sudo must allow "sh" on every member. If it allows only systemctl, ${OMIT_SUDO}.`

const SSH_PORT = 22

export function sshExec({ user, port }: SshAddress, host: string, sudo: boolean): string {
  const destination = user === undefined ? host : `${user}@${host}`
  return `ssh ${port === undefined ? '' : `-p ${port} `}${destination}${sudo ? ' sudo -n sh -c {command}' : ''}`
}

/** The way to `host` with the user and the port of `address`. */
export function sshWay(address: SshAddress, host: string, { sudo }: Search): Way {
  return { name: hostAddressText(bareAddress({ ...address, host })), exec: sshExec(address, host, sudo), host }
}

/** Like `askPeer`. The name is tried before its `addresses`, because ~/.ssh/config may have an entry for it. */
export async function askByName(
  { id, host }: Pick<TargetServer, 'id' | 'host'>,
  wayTo: (host: string) => Way,
  knownServer: FoundServer,
  search: Search,
  addresses: readonly string[] = addressesFor(host, knownServer),
): Promise<Reach> {
  const byName = await askPeer(id, wayTo(unbracketed(host)), knownServer, search)
  if (byName.kind !== 'silent' || !UNRESOLVED.test(byName.why)) return byName
  const resolved = addresses.find((candidate) => isIP(candidate) !== 0 && hostKind(candidate) === 'other')
  const reach = resolved === undefined ? byName : await askPeer(id, wayTo(resolved), knownServer, search)
  return 'why' in reach ? { ...reach, why: withHostEntry(reach.why, host, resolved) } : reach
}

function withHostEntry(why: string, host: string, resolved = 'ADDRESS'): string {
  const remedy = `add "Host ${host}" with "HostName ${resolved}" and the login for that host to ~/.ssh/config`
  return `${why.replace(/\.$/, '')}. The name ${host} does not resolve on this machine: ${remedy}`
}

export function loginHint(address: SshAddress, sudo: boolean, failure = ''): string {
  const command = sshExec(address, address.host, false)
  if (sudo && PASSWORD_FAILED.test(failure)) return `Check the password with: ${command} -t sudo -v`
  // sudo -n also claims to need a password for a command that it does not allow.
  if (sudo && (NEEDS_PASSWORD.test(failure) || NOT_ALLOWED.test(failure))) return SHELL_HINT
  const check = `if that host is down, or check that this works without a prompt: ${command} ${sudo ? 'sudo -n ' : ''}true`
  if (address.port === undefined || address.port === SSH_PORT) return `Name another member ${check}`
  const byClientPort = quoted(hostAddressText({ ...address, port: undefined, clientPort: address.port }))
  return `The port after the host is that of ssh. If ${address.port} is a client port, pass --connect ${byClientPort}\nOtherwise name another member ${check}`
}
