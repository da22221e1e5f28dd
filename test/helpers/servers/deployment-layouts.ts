/* The zoo.cfg files of ensembles that zkops did not create. None enables reconfig or defines a superuser. */

/**
 * - `static`: default settings, so `srvr` is the only four-letter command. All hosts use the same ports.
 * - `loopback-clients`: every `server.N` entry has the same loopback client address, as Strimzi writes it. The port
 *   differs between the members' files, so connecting to one member shows what a process in its pod would see.
 * - `wildcard`: each member's own entry has the host 0.0.0.0.
 * - `weighted`: one group in which server 1 has weight 3 and the others weight 1.
 * - `partly-reachable`: only server 1 accepts clients and AdminServer requests at the host of its entry.
 */
export const LAYOUTS = ['static', 'loopback-clients', 'wildcard', 'weighted', 'partly-reachable'] as const
export type Layout = (typeof LAYOUTS)[number]

export interface Addresses {
  readonly id: number
  /** The host in the `server.N` entry. */
  readonly host: string
  /** The address that the client port is bound to. */
  readonly clientHost: string
  readonly ports: Readonly<Record<'client' | 'admin' | 'quorum' | 'election', number>>
}

/** `network` is the first three bytes of a loopback address; `free` has four ports for every id. */
export function addressesOf(layout: Layout, id: number, network: string, reserved: readonly number[]): Addresses {
  const port = (index: number, distinct: boolean) => reserved[(distinct ? 4 * (id - 1) : 0) + index]!
  const host = `${network}.${id}`
  const hidden = layout === 'partly-reachable' && id > 1
  return {
    id,
    host,
    clientHost: layout === 'loopback-clients' ? '127.0.0.1' : hidden ? `${network}.${100 + id}` : host,
    ports: {
      client: port(0, layout === 'loopback-clients'),
      admin: port(1, false),
      quorum: port(2, layout === 'wildcard'),
      election: port(3, layout === 'wildcard'),
    },
  }
}

/** The lines that depend on the layout. Without `members` the server is standalone. */
export function layoutLines(layout: Layout, own: Addresses, members: readonly Addresses[]): string[] {
  const entries = members.map(({ id, host, ports }) => {
    const name = layout === 'wildcard' && id === own.id ? '0.0.0.0' : host
    return `server.${id}=${name}:${ports.quorum}:${ports.election}`
  })
  if (layout === 'loopback-clients') {
    return [
      '4lw.commands.whitelist=*',
      'admin.enableServer=false',
      ...entries.map((entry) => `${entry}:participant;127.0.0.1:${own.ports.client}`),
    ]
  }
  const ids = members.map(({ id }) => id)
  const groups = [`group.1=${ids.join(':')}`, ...ids.map((id) => `weight.${id}=${id === 1 ? 3 : 1}`)]
  return [
    `clientPort=${own.ports.client}`,
    `clientPortAddress=${own.clientHost}`,
    `admin.serverAddress=${own.clientHost}`,
    `admin.serverPort=${own.ports.admin}`,
    ...entries,
    ...(layout === 'weighted' ? groups : []),
  ]
}
