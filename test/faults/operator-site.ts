/* Where the servers of an operator run live: on hosts with systemd, in containers or in pods. */
import { type Bystander, startBystander, startNeighbours } from '../helpers/hosts/bystander.ts'
import { deployDocker, deployProject } from '../helpers/hosts/containers.ts'
import type { Host } from '../helpers/hosts/host.ts'
import { PACKAGE } from '../helpers/hosts/network.ts'
import { placeInventory, type Route, type Terminal, terminalOn } from '../helpers/hosts/route.ts'
import { within } from '../helpers/hosts/until.ts'
import { deploy } from './deployment.ts'
import { connectionFlagsOf, deployLayout, type Layout, type Testbed } from './layout.ts'
import { installUnit, type UnitName, underUnit } from './operator-units.ts'

export const PLATFORMS = ['hosts', 'containers', 'pods'] as const

export interface SiteLayout extends Layout {
  readonly platform: (typeof PLATFORMS)[number]
  /** The platform starts a server again after it has exited. */
  readonly restarts: boolean
  /** The unit of hosts that restart their servers. */
  readonly unit?: UnitName | undefined
  readonly route: Route
}

export interface Site extends Testbed {
  /** Where the operator begins, if the route leads to this member. */
  terminalAt(entry: number): Terminal
  /** The flags for what an inventory says beyond the target. */
  readonly connectionFlags: string
  readonly bystander: Pick<Bystander, 'disturbances'>
  /** A login on a member, where zkops is installed if that is the route. */
  loginOn(id: number): Terminal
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

function installerOf({ platform, route, unit }: SiteLayout, zkops: string): typeof deploy {
  if (platform !== 'hosts') return route.via === 'address' ? deployProject : (options) => deployDocker('bash', options)
  const onMembers = route.via === 'member' && { memberZkops: zkops }
  return async (options, authority) => {
    if (unit === undefined) return deploy({ ...options, ...onMembers }, authority)
    const prepare = async (host: Host): Promise<void> => {
      await installUnit(host, unit)
      await options.prepare?.(host)
    }
    return underUnit(await deploy({ ...options, ...onMembers, prepare }, authority))
  }
}

async function siteOf(testbed: Testbed, layout: SiteLayout): Promise<Site> {
  const { ids, network, operator, host, onHosts, signal, stop } = testbed.ensemble
  const { via, hasNeighbours } = layout.route
  const isHost = layout.platform === 'hosts'
  const bystander = await (hasNeighbours ? startNeighbours(ids.map(host)) : startBystander(network, ids))
  await placeInventory(operator, via, bystander)
  for (const each of via === 'member' ? ids.map(host) : [operator]) await each.write('.ssh/config', SHARED_SSH, 'admin')
  if (layout.restarts && !isHost) await onHosts(ids, 'touch /run/container/restarts')

  const logins = ids.map((id) => terminalOn(host(id), '', hasNeighbours, 'sudo zkops'))
  const addressOf = (id: number): string => (isHost ? `-c ssh://admin@zk${id} --sudo` : `-c docker://shop-zk${id}-1`)
  const terminals = {
    inventory: () => terminalOn(operator, ''),
    address: (id: number) => terminalOn(operator, addressOf(id), hasNeighbours),
    member: (id: number) => logins[id - 1]!,
  }
  const isActive = isHost ? 'systemctl is-active zookeeper' : 'grep ^running /run/container/status'
  return {
    ...testbed,
    bystander,
    terminalAt: terminals[via],
    connectionFlags: via === 'inventory' ? '' : connectionFlagsOf(layout),
    loginOn: (id) => logins[id - 1]!,
    isRunning: async (id) => (await host(id).run(isActive)).exitCode === 0,
    // The stand-in for Docker stops a container with SIGKILL.
    kill: isHost ? (...selected) => signal('KILL', ...selected) : stop,
  }
}

/** Starts a server, and waits until it has exited, serves or refuses its leader, or has had the time for that. */
export async function tryStart({ ensemble, isRunning }: Site, id: number): Promise<void> {
  const host = ensemble.host(id)
  // A member that refuses its leader reconnects without a pause, and would take a whole core.
  await host.must('nft add rule inet faults output tcp dport 2888 tcp flags syn limit rate over 1/second drop')
  await ensemble.start(id)
  const hasFailed = async (): Promise<boolean> =>
    !(await isRunning(id)) || (await ensemble.log(id)).includes('Leaders epoch')
  await within(30_000, async () => (await hasFailed()) || (await ensemble.mode(id)))
}
