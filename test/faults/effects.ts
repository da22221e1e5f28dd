/* Measures what a state does to clients and data, with ZooKeeper's own client and without zkops. */
import { within } from '../helpers/hosts/until.ts'
import type { Testbed } from './layout.ts'

export interface Port {
  readonly id: number
  readonly port: number
}

/** What a member is like after it was killed and started. */
export interface Aftermath {
  readonly id: number
  readonly status: 'serves' | 'exits' | 'does not serve'
  readonly unusablePorts: readonly number[]
  /** The number of acknowledged writes that it lacks. */
  readonly lost: number
}

/** This covers the start of the JVM and an election, on a loaded machine. */
const START_LIMIT_MS = 60_000

/** Returns the ports of these members through which a new client cannot write, at two attempts. */
export async function unusablePorts({ witness, ports }: Testbed, ids: readonly number[]): Promise<readonly Port[]> {
  const all = ids.flatMap((id) => ports.map((port) => ({ id, port })))
  const usable = await Promise.all(
    all.map(async ({ id, port }) => (await witness.canUse(id, port)) || witness.canUse(id, port)),
  )
  return all.filter((_, i) => !usable[i])
}

/** Kills these members at the same time, starts them, and reads from each. */
export async function crash(testbed: Testbed, ids: readonly number[]): Promise<readonly Aftermath[]> {
  const { ensemble, witness, ports } = testbed
  const hasExited = async (id: number): Promise<boolean> =>
    (await ensemble.host(id).run('systemctl is-active zookeeper')).exitCode !== 0
  await ensemble.signal('KILL', ...ids)
  for (const id of ids) await within(START_LIMIT_MS, () => hasExited(id))
  await ensemble.start(...ids)
  const observe = async (id: number): Promise<Aftermath> => {
    const status = await within<Aftermath['status']>(START_LIMIT_MS, async () =>
      (await ensemble.mode(id)) === undefined ? (await hasExited(id)) && 'exits' : 'serves',
    )
    if (status !== 'serves') return { id, status: status ?? 'does not serve', unusablePorts: ports, lost: 0 }
    const unusable = (await unusablePorts(testbed, [id])).map(({ port }) => port)
    const lost = unusable.includes(ports[0]!) ? 0 : (await witness.read(id)).lost.length
    return { id, status, unusablePorts: unusable, lost }
  }
  return Promise.all(ids.map(observe))
}

/** Describes how a member is worse off than before the crash, if it is. */
export function regression(after: Aftermath, unusableBefore: readonly Port[] = []): string | undefined {
  const { id, status, lost } = after
  if (status !== 'serves') return `server ${id} ${status}`
  if (lost > 0) return `server ${id} lacks ${lost} acknowledged writes`
  const broken = after.unusablePorts.find((port) => !unusableBefore.some((one) => one.id === id && one.port === port))
  return broken === undefined ? undefined : `no client can use zk${id}:${broken}`
}
