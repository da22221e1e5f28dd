import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import { type JoinerOptions, planJoiner } from '../../../src/operations/config/joiner/joiner.ts'
import { planInit } from '../../../src/operations/data/init.ts'
import type { TestEnsemble } from '../servers/ensemble.ts'
import { reservePorts } from '../servers/ports.ts'

const filesOf = ({ status }: TestEnsemble) => dirname(dirname(status.servers[0]!.config))

/** Generates and installs the files of new members, as a user would. */
export async function createJoiners(
  ensemble: TestEnsemble,
  version: string,
  directory: string,
  ids: readonly number[],
  role: string,
  source: Pick<JoinerOptions, 'from' | 'live'> = { from: filesOf(ensemble) },
) {
  const ports = await reservePorts(4 * ids.length)
  const portsOf = (i: number) => ports.slice(4 * i, 4 * i + 4) as [number, number, number, number]
  const servers = ids.map((_, i) => {
    const [quorum, election, client] = portsOf(i)
    return `127.0.0.1:${quorum}:${election}:${role};127.0.0.1:${client}`
  })
  const members = []
  for (const [i, id] of ids.entries()) {
    const [home, data, logs] = ['conf', 'data', 'log'].map((name) => join(directory, String(id), name)) as [
      string,
      string,
      string,
    ]
    const { signal } = new AbortController()
    const { change, next } = await planJoiner(
      {
        ids: [id],
        servers: [servers[i]!],
        ...source,
        zookeeper: version,
        output: home,
        confDir: home,
        dataDir: data,
        logDir: logs,
        adminPort: portsOf(i)[3],
      },
      signal,
    )
    expect(change.refused).toBeNull()
    await change.apply()
    await (await planInit({ directory: data, logDir: logs, myid: id, role: 'joiner' })).apply()
    members.push({
      id,
      config: join(home, 'zoo.cfg'),
      clientPort: portsOf(i)[2],
      adminPort: portsOf(i)[3],
      value: servers[i]!,
      next,
    })
  }
  return members
}
