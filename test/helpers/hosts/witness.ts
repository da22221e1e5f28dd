/* ZooKeeper's Java client on a host of its own. It writes through every server, and shares no code with zkops. */
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { installRelease } from '../../../src/sandbox/install.ts'
import { noProgress } from '../../../src/support/progress.ts'
import type { OpensslCa } from '../certificates/quorum-tls.ts'
import { ROOT } from '../cli/run.ts'
import { compiled } from '../oracles/zookeeper.ts'
import { CLIENT_STORES, installClientStores, PLAIN_PORT } from './client-tls.ts'
import type { Host } from './host.ts'
import { type Network, RELEASES_DIR } from './network.ts'
import { until, within } from './until.ts'

interface Write {
  readonly name: string
  readonly sentAt: number
  readonly acknowledgedAt: number
}

export interface Witness {
  readonly host: Host
  /** Also writes through this server from now on. */
  writeThrough(id: number): void
  /** Sets system properties of the client, and replaces the sessions of the writers. */
  reconnectWith(properties: Readonly<Record<string, string>>): void
  /** Adds a steady stream of updates through this server. */
  loadThrough(id: number): void
  /** Keeps this many idle sessions open on any of these servers. */
  holdSessions(ids: readonly number[], count: number): void
  /** Sends this many updates at once through a server, and waits for the replies. */
  burst(id: number, count: number): Promise<void>
  /** The latency of the slowest update of `loadThrough` that was acknowledged after `since`; 0 below 10 ms. */
  slowestMs(since: number): number
  /** The number of acknowledged writes. */
  count(): number
  /** Their names below /witness. */
  names(): readonly string[]
  /** Whether a write that is sent after this call is acknowledged in time, through any server or the given one. */
  writes(timeoutMs: number, id?: number): Promise<boolean>
  /** Whether a new client can connect to this port and write. */
  canUse(id: number, port: number): Promise<boolean>
  /** Stops expecting the writes so far, after a test has emptied the servers. */
  forget(): void
  /** The longest time without an acknowledgement between `since` (as of `Date.now()`) and now. */
  longestPauseMs(since: number): number
  /** Returns the acknowledged writes that a server lacks, and the voters in its /zookeeper/config. It must serve. */
  read(id: number): Promise<{ readonly lost: readonly string[]; readonly voters: readonly number[] }>
}

interface WitnessOptions {
  /** Issues the certificate for TLS ports. */
  readonly authority?: OpensslCa
  /** The port for writing and reading (default: the plaintext port). */
  readonly port?: number
  /** The parent of the znodes that it creates. */
  readonly root?: string
  /** Runs on its host before it starts. */
  readonly prepare?: (host: Host) => Promise<void>
}

const CLIENT = '3.9.7'
/** A new pod has a new address. */
const NO_DNS_CACHE = ['-Dsun.net.inetaddr.ttl=1', '-Dsun.net.inetaddr.negative.ttl=1']

/** Starts writing through these servers, and waits for the first acknowledgement. It ends with the network. */
export async function startWitness(
  network: Network,
  ids: readonly number[],
  { authority, port = PLAIN_PORT, root = '/witness', prepare }: WitnessOptions = {},
): Promise<Witness> {
  const jars = join(await installRelease(CLIENT, { progress: noProgress }), 'lib/*')
  const mounts = {
    '/opt/witness': await compiled('Witness', CLIENT, [jars]),
    '/opt/logging': join(ROOT, 'test/helpers/java'),
  }
  const host = await network.start('witness', { mounts })
  await prepare?.(host)
  if (authority !== undefined) await installClientStores(host, authority)
  const stores = Object.entries(CLIENT_STORES).map(([key, value]) => `-Dzookeeper.${key}=${value}`)
  const properties = [`-Dwitness.port=${port}`, `-Dwitness.root=${root}`, ...NO_DNS_CACHE, ...stores].join(' ')
  const commands = new PassThrough()
  const classPath = `/opt/witness:/opt/logging:${RELEASES_DIR}/${CLIENT}/lib/*`
  const flags = '-Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5 -XX:-UsePerfData'
  const client = host.spawn(`exec java ${flags} ${properties} -cp '${classPath}' Witness 2>&1`, { input: commands })
  await client.printed(/^ready$/m)

  const acknowledged: Write[] = []
  const replies = new Map<string, readonly string[]>()
  const slow: { readonly at: number; readonly ms: number }[] = []
  let [parsed, requests, bursts, forgotten] = [0, 0, 0, 0]
  const update = (): readonly Write[] => {
    const fresh = client.output().slice(parsed)
    const lines = fresh.slice(0, fresh.lastIndexOf('\n') + 1)
    parsed += lines.length
    for (const [kind, name, ...fields] of lines.split('\n').map((line) => line.split(' '))) {
      if (kind === 'ack')
        acknowledged.push({ name: name!, sentAt: Number(fields[0]), acknowledgedAt: Number(fields[1]) })
      if (kind === 'slow') slow.push({ at: Number(name), ms: Number(fields[0]) })
      if (kind === 'burst') bursts++
      if (kind === 'read' || kind === 'try') replies.set(name!, fields)
    }
    return acknowledged
  }
  const writing = new Set<number>()
  const witness: Witness = {
    host,
    writeThrough(id) {
      if (!writing.has(id)) commands.write(`write zk${id}\n`)
      writing.add(id)
    },
    reconnectWith: (changed) => void commands.write(`set ${Object.entries(changed).flat().join(' ')}\n`),
    loadThrough: (id) => void commands.write(`load zk${id}\n`),
    holdSessions: (servers, count) => void commands.write(`idle ${servers.map((id) => `zk${id}:2181`)} ${count}\n`),
    async burst(id, count) {
      const before = bursts
      commands.write(`burst zk${id} ${count}\n`)
      await until('the burst is answered', () => update() && bursts > before)
    },
    slowestMs: (since) => update() && slow.reduce((most, { at, ms }) => (at > since ? Math.max(most, ms) : most), 0),
    names: () => update().map(({ name }) => name),
    count: () => update().length,
    async writes(timeoutMs, id) {
      const [now, known] = [Date.now(), update().length]
      const counts = ({ name, sentAt }: Write): boolean =>
        sentAt > now && (id === undefined || name.startsWith(`zk${id}-`))
      return (await within(timeoutMs, () => update().slice(known).some(counts))) === true
    },
    async canUse(id, tried) {
      const request = String(++requests)
      commands.write(`try zk${id} ${request} ${tried}\n`)
      const [worked] = await until(`the witness has tried zk${id}:${tried}`, () => update() && replies.get(request))
      return worked === 'true'
    },
    forget() {
      forgotten = update().length
    },
    longestPauseMs(since) {
      const times = update().flatMap(({ acknowledgedAt }) => (acknowledgedAt > since ? [acknowledgedAt] : []))
      const points = [since, ...times.sort((a, b) => a - b), Date.now()]
      return points.slice(1).reduce((longest, time, i) => Math.max(longest, time - points[i]!), 0)
    },
    async read(id) {
      const expected = update()
        .slice(forgotten)
        .map(({ name }) => name)
      const request = String(++requests)
      commands.write(`read zk${id} ${request}\n`)
      const [names, config] = await until(`the witness has read server ${id}`, () => update() && replies.get(request))
      const present = new Set(names!.split(','))
      const voters = [...config!.matchAll(/server\.(\d+)=[^,]*participant/g)].map((match) => Number(match[1]))
      return { lost: expected.filter((name) => !present.has(name)), voters: voters.sort((a, b) => a - b) }
    },
  }
  for (const id of ids) witness.writeThrough(id)
  await until('the witness has written', () => witness.count() > 0)
  return witness
}
