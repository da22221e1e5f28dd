/* Where the servers of an operator run live: on hosts with systemd, in containers or in pods. */
import { type Bystander, startBystander, startNeighbours } from '../helpers/hosts/bystander.ts'
import { deployDocker, deployProject } from '../helpers/hosts/containers.ts'
import { PACKAGE } from '../helpers/hosts/network.ts'
import { placeInventory, type Route, sshAddress, type Terminal, terminalOn } from '../helpers/hosts/route.ts'
import { deploy } from './deployment.ts'
import { connectionFlagsOf, deployLayout, type Layout, type Testbed } from './layout.ts'

export const PLATFORMS = ['hosts', 'containers', 'pods'] as const

export interface SiteLayout extends Layout {
  readonly platform: (typeof PLATFORMS)[number]
  /** The platform starts a server again after it has exited. */
  readonly restarts: boolean
  readonly route: Route
}

export interface Site extends Testbed {
  /** Where the operator begins. */
  readonly terminal: Terminal
  /** The flags for what an inventory says beyond the target. */
  readonly connectionFlags: string
  readonly bystander: Pick<Bystander, 'disturbances'>
  /** A login on a member, where zkops is installed if that is the route. */
  terminalOf(id: number): Terminal
  isRunning(id: number): Promise<boolean>
  /** Kills these servers, which stay down until they are started. */
  kill(...ids: number[]): Promise<void>
}

const SHARED_SSH = 'ControlMaster auto\nControlPath /tmp/ssh-%h\nControlPersist yes\n'

/** `zkops` is the package directory of the build under test. */
export async function deploySite(layout: SiteLayout, zkops = PACKAGE): Promise<Site> {
  if (layout.platform === 'pods') return (await import('./operator-pods.ts')).deployPods(layout, zkops)
  const testbed = await deployLayout(layout, zkops, installerOf(layout, zkops))
  try {
    return await siteOf(testbed, layout)
  } catch (error) {
    await testbed[Symbol.asyncDispose]()
    throw error
  }
}

function installerOf({ platform, route }: SiteLayout, memberZkops: string): typeof deploy {
  if (route.via === 'member') return (options, authority) => deploy({ ...options, memberZkops }, authority)
  if (platform === 'hosts') return deploy
  return route.via === 'address' ? deployProject : (options) => deployDocker('bash', options)
}

async function siteOf(testbed: Testbed, layout: SiteLayout): Promise<Site> {
  const { ids, network, operator, host, onHosts, signal, stop } = testbed.ensemble
  const { via, entry, hasNeighbours } = layout.route
  const isHost = layout.platform === 'hosts'
  const bystander = await (hasNeighbours ? startNeighbours(ids.map(host)) : startBystander(network, ids))
  await placeInventory(operator, via, bystander)
  for (const each of via === 'member' ? ids.map(host) : [operator]) await each.write('.ssh/config', SHARED_SSH, 'admin')
  if (layout.restarts) await onHosts(ids, 'touch /run/container/restarts')

  const logins = ids.map((id) => terminalOn(host(id), '--sudo', hasNeighbours))
  const address = isHost ? sshAddress(entry) : `--connect docker://shop-zk${entry}-1`
  const terminals = {
    inventory: terminalOn(operator, ''),
    address: terminalOn(operator, address, hasNeighbours),
    member: logins[entry - 1]!,
  }
  const isActive = isHost ? 'systemctl is-active zookeeper' : 'grep ^running /run/container/status'
  return {
    ...testbed,
    bystander,
    terminal: terminals[via],
    connectionFlags: via === 'inventory' ? '' : connectionFlagsOf(layout),
    terminalOf: (id) => logins[id - 1]!,
    isRunning: async (id) => (await host(id).run(isActive)).exitCode === 0,
    // The stand-in for Docker stops a container with SIGKILL.
    kill: isHost ? (...selected) => signal('KILL', ...selected) : stop,
  }
}
