/* Files are deleted under real servers. The printed command saves the tree, and a kill -9 is the witness. */
import { readdirSync } from 'node:fs'
import { expect, test } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { lostWrites, startWriter } from '../../helpers/clients/writer.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { type Deployment, startDeployment } from '../../helpers/servers/deployment.ts'

const COMMAND = /zkops data repair .*?--remedy data\.save-tree/
const session = (connect, work) => withSession({ connect, timeoutMs: 30_000, routes: null }, work)
const write = ({ connect }: Deployment, count = 30) =>
  session(connect, (zk) =>
    Promise.all(Array.from({ length: count }, (_, i) => zk.create(`/n${Math.random()}`, Buffer.from(`value ${i}`)))),
  )
const treeOf = (connect) =>
  session(connect, async (zk) => {
    const names = (await zk.children('/')).names.filter((name) => name.startsWith('n0')).sort()
    return Promise.all(names.map((name) => zk.read(`/${name}`)))
  })

async function run(deployment: Deployment, line: string, expected: number) {
  const { exitCode, stdout, stderr } = await deployment.shell(line)
  expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(expected)
  return stdout + stderr
}

async function killAndStart(deployment: Deployment) {
  const ids = deployment.members.map(({ id }) => id)
  await deployment.kill(...ids)
  await deployment.start(...ids)
  await deployment.serving()
}

test.each(scenarioReleases(['3.4', '3.5', '3.6', '3.8', '3.10'], ['3.9']))(
  'a standalone %s server is saved after each kind of clean-up',
  async (zookeeper) => {
    await using deployment = await startDeployment({ zookeeper, members: 0, properties: { snapCount: 100 } })
    const { dataDir } = deployment.member(1)
    const newestLog = '$(ls -t version-2/log.* | head -n 1)'
    const CLEAN_UPS = [
      `rm ${newestLog}`,
      `find version-2 -type f ! -path ${newestLog} -delete`,
      ...(FULL ? ['rm -r version-2', `mv ${newestLog} ..`, 'truncate -s 100 version-2/snapshot.*'] : []),
      // This damages the length of the first record.
      ...(FULL ? [`printf '\\177' | dd of=${newestLog} bs=1 seek=24 conv=notrunc`] : []),
    ]
    for (const cleanUp of CLEAN_UPS) {
      await write(deployment, 150)
      // The second session makes sure that a log is open after the last roll.
      const before = await treeOf(deployment.connect)
      await run(deployment, `zkops data doctor ${dataDir}`, 0)
      await run(deployment, `cd ${dataDir} && ${cleanUp}`, 0)
      const report = await run(deployment, `zkops data doctor ${dataDir}`, 1)
      expect(report).toMatch(/^Do not stop the server/)
      expect(report).not.toMatch(/data seed|resync/)
      expect(await run(deployment, `zkops data repair ${dataDir} --execute`, 5)).toContain('do not stop')
      if (cleanUp.startsWith('find'))
        expect(await run(deployment, `zkops data seed ${dataDir} --dry-run`, 5)).toMatch(/for a seed.*save-tree/s)
      await run(deployment, `${COMMAND.exec(report)![0]} --execute`, 0)
      await killAndStart(deployment)
      expect(await treeOf(deployment.connect)).toEqual(before)
    }
  },
  900_000,
)

test.runIf(FULL).each(scenarioReleases(['3.4', '3.8', '3.10']))(
  'one command saves three %s members under a writing client',
  async (zookeeper) => {
    await using deployment = await startDeployment({ zookeeper })
    deployment.writeInventory()
    await write(deployment)
    const before = await treeOf(deployment.connect)
    await run(deployment, 'rm -r 1/data/version-2/* 2/data/version-2 3/data', 0)
    const report = await run(deployment, 'zkops health check --only next-start', 1)
    for (const id of [1, 2, 3]) expect(report).toContain(`do not stop server ${id}`)
    expect(await run(deployment, 'zkops roll restart --dry-run', 5)).toMatch(COMMAND)
    expect(await run(deployment, 'zkops data doctor --member 1', 1)).toMatch(/^Do not stop the server/)
    const [command] = COMMAND.exec(report)!
    await run(deployment, `${command} --dry-run`, 0)
    expect(readdirSync(`${deployment.dir}/2/data`)).toEqual(['myid'])
    const writer = await startWriter(deployment.connect)
    await run(deployment, `${command} --execute`, 0).finally(() => writer.stop())
    await run(deployment, 'zkops health check --only next-start', 0)
    expect(JSON.parse(await run(deployment, `${command} --execute --json`, 0)).outcome).toBe('nothing')
    await killAndStart(deployment)
    for (const { connect } of deployment.members) expect(await treeOf(connect)).toEqual(before)
    expect(await lostWrites(deployment.connect, writer)).toEqual([])

    // After a start, no log is open, so the first session would end all three.
    await killAndStart(deployment)
    await run(deployment, 'rm -r ?/data/version-2', 0)
    expect(await run(deployment, 'zkops health check', 1)).toMatch(COMMAND)
    expect(await run(deployment, 'zkops roll restart --dry-run', 5)).toMatch(COMMAND)
    await run(deployment, `${command} --execute`, 0)
    await killAndStart(deployment)
    expect(await treeOf(deployment.connect)).toEqual(before)
  },
  900_000,
)

test('the AdminServer writes the snapshot if the log is intact', async () => {
  await using deployment = await startDeployment({ members: 0 })
  deployment.writeInventory()
  await write(deployment)
  const before = await treeOf(deployment.connect)
  await run(deployment, 'rm 1/data/version-2/snapshot.* && echo secret >password && chmod 600 password', 0)
  const login = '--admin-auth-user root --admin-password-file password --timeout 60s'
  await run(deployment, `zkops data repair --remedy data.save-tree ${login} --execute`, 0)
  expect(readdirSync(`${deployment.dir}/1/data/version-2`).sort()).toEqual([
    'log.1',
    expect.stringMatching(/^snapshot\.\w\w$/),
  ])
  await killAndStart(deployment)
  expect(await treeOf(deployment.connect)).toEqual(before)
})

test.runIf(FULL)('an edited dataDir, and one that is deleted under an idle server with other mounts', async () => {
  const properties = { snapCount: 100, '4lw.commands.whitelist': '*' }
  await using deployment = await startDeployment({ members: 0, properties })
  deployment.writeInventory({ dataDir: deployment.member(1).dataDir })
  await write(deployment)
  const before = await treeOf(deployment.connect)
  await run(deployment, "mkdir 1/new && sed -i.old 's|/data$|/new|' 1/zoo.cfg", 0)
  expect(await run(deployment, 'zkops data doctor --member 1', 1)).toContain('data.directory-changed')
  const { findings } = JSON.parse(await run(deployment, 'zkops health check --json', 1))
  expect(findings.find(({ code }) => code === 'health.file-differs').remedy).toMatch(/zkops roll restart/)
  await run(deployment, 'mv 1/zoo.cfg.old 1/zoo.cfg', 0)

  await killAndStart(deployment)
  await run(deployment, 'rm -r 1/data', 0)
  const prefix = process.getuid() === 0 ? 'unshare --mount ' : ''
  const [command] = COMMAND.exec(await run(deployment, `${prefix}zkops health check`, 1))!
  expect(await run(deployment, `${prefix}zkops data doctor 1/data`, 3)).toContain('do not stop')
  expect(await run(deployment, `${prefix}zkops roll restart --accept downtime --dry-run`, 5)).toContain(command)
  await run(deployment, `${prefix}${command} --execute`, 0)
  await killAndStart(deployment)
  expect(await treeOf(deployment.connect)).toEqual(before)
})
