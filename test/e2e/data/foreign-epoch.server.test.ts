/* A snapshot of another ensemble is copied onto one of three real members. */
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { BIN, run, zkops } from '../../helpers/cli/run.ts'
import { type JavaClient, javaClient } from '../../helpers/clients/java-client.ts'
import { FIXTURES, FULL } from '../../helpers/fixtures/fixtures.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

async function withClient<T>(ensemble: TestEnsemble, work: (java: JavaClient) => Promise<T>): Promise<T> {
  const java = await javaClient(ensemble)
  return work(java).finally(() => java.close())
}

/** Runs the command that a refusal prints. */
async function acceptLoss(refusal: string): Promise<void> {
  const args = /to accept the loss, run: zkops (.*)/.exec(refusal)![1]
  const { exitCode, stdout, stderr } = await run('sh', ['-c', `"$0" "$1" ${args} --execute`, process.execPath, BIN])
  expect(exitCode, stdout + stderr).toBe(0)
}

/** Stops a follower of an ensemble that has /own. */
async function stopFollower(ensemble: TestEnsemble, zookeeper: string) {
  await withClient(ensemble, (java) => java.create('/own', 'kept'))
  const { servers } = ensemble.status
  const { id, config, dataDir } = servers.find(({ state }) => state === 'following')!
  const others = servers.filter((one) => one.id !== id)
  await ensemble.stop(id)
  const connect = others.map(({ clientPort }) => `127.0.0.1:${clientPort}`).join()
  const source = join(FIXTURES, '3.8.6/ensemble/server.2/data/version-2')
  const name = 'snapshot.200000021'
  return {
    config,
    repair: (...flags: string[]) =>
      zkops(['data', 'repair', config, '--zookeeper', zookeeper, '--connect', connect, '--execute', ...flags]),
    check: () => zkops(['epoch', 'check', ...servers.map((one) => one.config)]),
    write: (file: string, text: string) => writeFileSync(join(dataDir, 'version-2', file), text),
    copyForeignSnapshot: () => copyFileSync(join(source, name), join(dataDir, 'version-2', name)),
    async ownPathsAfterElection(): Promise<string[]> {
      await ensemble.stop(...others.map((one) => one.id))
      await ensemble.start(id, others[0]!.id)
      return Object.keys(await withClient(ensemble, (java) => java.dump('/own')))
    },
  }
}

const refusedWith = (text: string) => ({ exitCode: 5, stdout: expect.stringContaining(text) })

test.runIf(FULL).each(['3.4.14', '3.8.6', '3.9.7'])('%s: the first remedy keeps the data', async (zookeeper) => {
  await using ensemble = await startEnsemble({ zookeeper })
  const member = await stopFollower(ensemble, zookeeper)
  // Outdated epoch files beside the member's own data need no consent if the others confirm that data.
  member.write('acceptedEpoch', '0')
  const confirmed = await member.repair('--remedy', 'epoch.repair')
  expect(confirmed.exitCode, confirmed.stdout + confirmed.stderr).toBe(0)

  member.copyForeignSnapshot()
  member.write('acceptedEpoch', '2')
  expect(await member.repair()).toMatchObject(refusedWith('have only reached epoch 1'))
  member.write('acceptedEpoch', '1')
  expect(await member.repair('--remedy', 'epoch.repair')).toMatchObject(refusedWith('never accepted epoch 2'))
  const first = await member.repair()
  expect(first).toMatchObject(refusedWith('never accepted epoch 2'))
  await acceptLoss(first.stdout)
  expect(await member.check()).toMatchObject({ exitCode: 0 })
  expect(await member.ownPathsAfterElection()).toHaveLength(1)
})

test.runIf(FULL)('a deliberate epoch repair replaces the data of the ensemble, as its plan says', async () => {
  await using ensemble = await startEnsemble({ zookeeper: '3.9.7' })
  const member = await stopFollower(ensemble, '3.9.7')
  member.copyForeignSnapshot()
  const refused = await zkops(['epoch', 'repair', member.config, '--execute'])
  expect(refused).toMatchObject(refusedWith("loses: possibly the ensemble's data"))
  await acceptLoss(refused.stdout)
  expect(await member.check()).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('epoch.foreign-data') })
  expect(await member.ownPathsAfterElection()).toEqual([])
})
