/* Finds an ensemble from an ssh:// address. The peers are reached by their names, with the same user and port. */
import { DEFAULT_PORTS } from '../../config/inventory/inventory.ts'
import type { TargetServer } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { hostAddressText, type SshAddress } from '../../support/host-address.ts'
import { unbracketed } from '../../support/host-port.ts'
import { askNamed, askPeer } from './ask.ts'
import { findMembers, listedHostOf, namedServer, ownMemberOf } from './members.ts'
import type { Discovery, Reach, Search, Way } from './model.ts'

function sshExec({ user, port }: SshAddress, host: string, sudo: boolean): string {
  const destination = user === undefined ? host : `${user}@${host}`
  return `ssh ${port === undefined ? '' : `-p ${port} `}${destination}${sudo ? ' sudo -n sh -c {command}' : ''}`
}

export async function discoverThroughSsh(address: SshAddress, search: Search): Promise<Discovery> {
  const wayTo = (host: string): Way => ({
    name: hostAddressText({ ...address, host, config: undefined }),
    exec: sshExec(address, host, search.sudo),
    host,
  })
  const way = { ...wayTo(address.host), hint: loginHint(address, search.sudo) }
  const named = namedServer(address, way, await askNamed(way, search, address.config))
  const ownHost = listedHostOf(named)

  function reachPeer({ id, host }: TargetServer): Promise<Reach> {
    // A loopback address means the named host, and never this machine.
    const sharesHost = hostKind(host) !== 'other' || host === ownHost
    return askPeer(id, sharesHost ? way : wayTo(unbracketed(host)), named.server, search)
  }

  const members = await findMembers(named, reachPeer)
  return { ...ownMemberOf(named), members, via: 'exec', sharedExec: sshExec(address, '{host}', search.sudo) }
}

function loginHint(address: SshAddress, sudo: boolean): string {
  if (address.port === DEFAULT_PORTS.client) {
    return 'The port in an ssh:// address is that of sshd. zkops finds the client port.'
  }
  const command = sshExec(address, address.host, false)
  return `Name another member if that host is down, or check that this works without a prompt: ${command} ${sudo ? 'sudo -n ' : ''}true`
}
