/*
 * Watches containers that have a limit on processes and no init, while a client writes. ZKOPS_SOAK_MINUTES and
 * ZKOPS_SOAK_CHECKS lengthen the run. The servers are real, and the container runtime is a stand-in.
 */
import { expect, test } from 'vitest'
import { deployContainers, shareSshConnections } from '../../helpers/hosts/containers.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { totalsOf } from '../../helpers/hosts/traces.ts'
import { within } from '../../helpers/hosts/until.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

const MINUTES = Number(process.env.ZKOPS_SOAK_MINUTES ?? 2)
const CHECKS = Number(process.env.ZKOPS_SOAK_CHECKS ?? 30)

// Outside the full tier, no-trace.hosts.test.ts looks for processes that a command leaves in a container.
describeInFull('containers with 200 processes', () => {
  test('serve through ensemble top and health checks', {
    timeout: 600_000 + 30_000 * (CHECKS + 2 * MINUTES),
  }, async () => {
    // Jetty's pool would keep a varying number of idle threads.
    await using ensemble = await deployContainers({ properties: { 'admin.enableServer': false } })
    await shareSshConnections(ensemble)
    const witness = await startWitness(ensemble.network, ensemble.ids)
    const totals = () => Promise.all(ensemble.ids.map((id) => totalsOf(ensemble.host(id))))
    for (const id of ensemble.ids) expect(await witness.writes(120_000, id)).toBe(true)
    const before = await totals()
    expect(before.map(({ processes }) => processes)).toEqual([1, 1, 1])

    const endsAt = Date.now() + 60_000 * MINUTES
    const top = ensemble.spawn('ensemble top --interval 500ms --format jsonl --timeout 30s')
    await top.printed(/\n.*\n/)
    for (let check = 0; check < CHECKS; check++) {
      const { members } = JSON.parse((await ensemble.zkops('health check --json --timeout 30s')).stdout)
      expect(members.map(({ state }) => state).sort(), `check ${check}`).toEqual(['following', 'following', 'leading'])
    }
    await within(Math.max(0, endsAt - Date.now()), () => false)
    top.kill('SIGINT')
    const samples = (await top.result).stdout.trim().split('\n').length

    // The JVM ends some idle threads of its own.
    const growth = async () =>
      (await totals()).map(({ processes, openFiles, threads }, i) => [
        processes - before[i].processes,
        openFiles - before[i].openFiles,
        Math.max(0, threads - before[i].threads),
      ])
    await within(60_000, async () => (await growth()).flat().every((more) => more === 0))
    expect(await growth()).toEqual(ensemble.ids.map(() => [0, 0, 0]))
    for (const id of ensemble.ids) {
      expect([await witness.writes(120_000, id), (await witness.read(id)).lost]).toEqual([true, []])
      expect(await ensemble.starts(id)).toBe(1)
    }
    if (MINUTES > 0) console.log({ samples, writes: witness.count(), before, after: await totals() })
  })
})
