/* Runs the commands that the reading commands print for a member with exec. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { BIN, zkopsProcess } from '../helpers/cli/run.ts'
import { divergence, loseTransactions, session } from '../helpers/commands/data-compare.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

let ensemble: TestEnsemble
let inventory: string
beforeAll(async () => {
  ensemble = await startEnsemble()
  const { dir, name } = ensemble.status
  const servers = ensemble.status.servers.map(({ id, clientPort, quorumPort, electionPort, config, logFile }) => {
    const ports = { client: clientPort, quorum: quorumPort, election: electionPort, admin: null }
    return { id, host: '127.0.0.1', ports, config, logs: [logFile] }
  })
  const [stop, start] = ['stop', 'start'].map((verb) => `${process.execPath} ${BIN} sandbox ${verb} ${name} {id}`)
  inventory = join(dir, 'prod.yaml')
  writeFileSync(
    inventory,
    JSON.stringify({ ensembles: { prod: { exec: 'sh -c', timeout: '30s', stop, start, servers } } }),
  )
  await session(ensemble.connect, async (client) => {
    await client.create('/cfg', Buffer.from('old'))
    await client.set('/cfg', Buffer.from('new'))
  })
})
afterAll(() => ensemble?.down())

const follower = () => ensemble.status.servers.find(({ state }) => state === 'following')!

async function followAdvice(line: string, field: 'remedy' | 'next', ...flags: string[]): Promise<string> {
  const report = await zkopsProcess([...line.split(' '), '--inventory', inventory, '--json'])
  const command = /zkops (.* --member \d)$/.exec(JSON.parse(report.stdout).findings?.[0]?.[field])?.[1]
  expect(command, report.stdout).toBeDefined()
  const { exitCode, stdout, stderr } = await zkopsProcess([...command!.split(' '), ...flags])
  expect(exitCode, `${command}\n${stdout}${stderr}`).toBe(0)
  return stdout
}

test('the purge of a disk alert', async () => {
  expect(await followAdvice('health check --only disk-usage --warn disk-usage=0%', 'remedy')).toContain('purge')
})

test.runIf(FULL)('the resync of a member with other data', async () => {
  await loseTransactions(ensemble, follower().id, 'setData /cfg')
  await followAdvice('ensemble divergence --trees', 'remedy', '--execute')
  expect((await divergence(ensemble.connect, '--trees')).verdict).toBe('same')
})

test.runIf(FULL)('the repair of an empty epoch file', async () => {
  await ensemble.stop(follower().id)
  writeFileSync(join(follower().dataDir, 'version-2/acceptedEpoch'), '')
  await followAdvice('diagnose --collect', 'next', '--execute')
  expect((await divergence(ensemble.connect, '--trees')).verdict).toBe('same')
})
