import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import { startLoad } from '../../helpers/clients/load.ts'
import { pids, type RollRun, roll } from '../../helpers/commands/roll.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { serviceManagers } from '../../helpers/mocks/service-managers.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'
import { startSshd } from '../../helpers/programs/sshd.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

vi.setConfig({ testTimeout: 300_000 })

const folder = mkdtempSync(join(tmpdir(), 'zkops-roll-executors-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

type Way = readonly [exec: string, restart: string]

/** An inventory whose members are each reached in a way of their own. */
function inventory({ status }: TestEnsemble, ways: readonly Way[]): readonly string[] {
  const servers = status.servers.map(({ id, clientPort, adminPort, config }, i) => {
    const [exec, restart] = ways[i]!
    const ports = `{client: ${clientPort}, admin: ${adminPort}}`
    return `      - {id: ${id}, host: 127.0.0.1, ports: ${ports}, config: '${config}', exec: '${exec}', restart: ${restart}}`
  })
  const file = join(folder, 'zkops.yaml')
  writeFileSync(file, `ensembles:\n  prod:\n    servers:\n${servers.join('\n')}\n`)
  return ['--inventory', file]
}

// Outside the full tier, deployments.server.test.ts rolls through ssh, and operations/roll/executors.test.ts through the others.
test.runIf(FULL && shouldTestWith('sshd'))(
  'files and restarts by a real ssh, by docker and by kubectl, in one roll under load',
  async () => {
    await using ensemble = await startEnsemble({ members: 3 })
    const path = `${serviceManagers(join(folder, 'bin'), ensemble.status)}:${process.env.PATH}`
    await using sshd = await startSshd(join(folder, 'ssh'), path)
    const ways: readonly Way[] = [
      [`${sshd.ssh} {host}`, "'systemctl restart zookeeper@{id}'"],
      ['docker exec -i zk{id} sh -c', "{here: 'docker restart zk{id}'}"],
      ['kubectl exec -i zookeeper-{ordinal} -c zookeeper -- sh -c', "{here: 'kubectl delete pod zookeeper-{ordinal}'}"],
    ]
    const run = (given: readonly Way[], ...args: readonly string[]): Promise<RollRun> =>
      roll(ensemble, [...args, '--settle', '100ms', '--execute'], {
        access: inventory(ensemble, given),
        env: { PATH: path },
      })
    const load = await startLoad(ensemble.connect)
    const before = await pids(ensemble)
    const { exitCode, text, result } = await run(ways, 'config', '--set', 'syncLimit=7')
    expect([exitCode, result.outcome], text).toEqual([0, 'done'])
    expect(result.verified).toContainEqual(expect.objectContaining({ check: 'syncLimit', ok: true }))
    expect((await pids(ensemble)).every((pid, i) => pid !== null && pid !== before[i])).toBe(true)
    for (const { config } of ensemble.status.servers) expect(readFileSync(config, 'utf8')).toMatch(/^syncLimit=7$/m)
    expect(await load.lost()).toBe(0)

    // An exec without -i gets it, so the new file arrives.
    const withoutInput = ways.map(([exec, restart]): Way => [exec.replace(' -i ', ' '), restart])
    const changed = await run(withoutInput, 'config', '--member', '2', '--set', 'syncLimit=8')
    expect(changed.exitCode, changed.text).toBe(0)
    expect(readFileSync(ensemble.status.servers[1]!.config, 'utf8')).toMatch(/^syncLimit=8$/m)

    // what the managers themselves refuse is told with their words
    const unknown = ways.map(([exec, restart]): Way => [exec, restart.replace(/\{(id|ordinal)\}/, '9{id}')])
    const refusals = [
      ['1', 'Unit zookeeper@91.service not found'],
      ['2', 'No such container: zk92'],
      ['3', 'pods \\"zookeeper-93\\" not found'],
    ] as const
    for (const [id, words] of refusals) {
      const failed = await run(unknown, 'restart', '--member', id, '--accept', 'unverified-executor')
      expect([failed.exitCode, failed.result.stopped?.code], failed.text).toEqual([6, 'stopped.command'])
      expect(failed.text).toContain(words)
    }
  },
)
