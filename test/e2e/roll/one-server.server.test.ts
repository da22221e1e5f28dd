/* Rolls of a standalone server, and of the only voter. */

import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { prepareRoll } from '../../../src/operations/roll/prepare.ts'
import { restartKind } from '../../../src/operations/roll/restart.ts'
import { locate } from '../../../src/sandbox/locate.ts'
import { resolveRelease } from '../../../src/sandbox/releases.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { lostWrites, startWriter } from '../../helpers/clients/writer.ts'
import { execute, PASSWORD, passed } from '../../helpers/commands/deployment-change.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { type Deployment, type DeploymentOptions, startDeployment } from '../../helpers/servers/deployment.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

vi.setConfig({ testTimeout: 900_000 })

const full = test.runIf(FULL)
const VOTER = { members: 1, properties: { standaloneEnabled: false } }
const KINDS: [string, DeploymentOptions][] = [
  ['a standalone server', { members: 0 }],
  ['the only voter', VOTER],
  ['a standalone 3.4 with myid', { members: 1, zookeeper: '3.4' }],
]
const SAMPLE = FULL ? KINDS : KINDS.slice(0, 1)
const CONFIGURE = 'zkops roll config --set maxClientCnxns=200 --accept downtime'
const ENABLE = 'zkops reconfig enable --auth-user super'

async function deploy(options: DeploymentOptions = { members: 0 }): Promise<Deployment> {
  const deployment = await startDeployment(options)
  onTestFinished(deployment.down)
  deployment.writeInventory()
  await withSession({ connect: deployment.connect, timeoutMs: 30_000 }, (session) => session.create('/kept', null))
  return deployment
}

async function expectKept({ connect }: Deployment): Promise<void> {
  expect(await withSession({ connect, timeoutMs: 30_000 }, (session) => session.exists('/kept'))).not.toBeNull()
}

/** A restart that hides the data files while zoo.cfg has `key`, like a volume that is not mounted. No preflight sees it. */
function hidingRestart({ executor, member }: Deployment, key: string): string {
  const { config, dataDir } = member(1)
  const hide = 'if [ ! -d hidden ]; then mkdir hidden; mv version-2/*.* hidden; fi'
  const move = `if grep -q ${key} ${config}; then ${hide}; else rm -f version-2/*.*; mv hidden/* version-2; rmdir hidden; fi`
  return `--exec ${quoted(`${executor.stop} && cd ${dataDir} && ${move} && ${executor.start}`)}`
}

test.each(SAMPLE)('%s is configured under writes, and rolled back if it lacks data', async (_, options) => {
  const deployment = await deploy(options)
  expect((await execute(deployment, 'zkops roll restart', 5)).refused.why).toContain('--accept downtime')
  expect(await execute(deployment, `${CONFIGURE} ${hidingRestart(deployment, 'maxClientCnxns')}`, 6)).toMatchObject({
    stopped: { code: 'stopped.data-lost', hint: expect.stringContaining('Rolled back') },
    rollback: { restored: true, serving: true },
  })
  await expectKept(deployment)

  const writer = await startWriter(deployment.connect)
  const { plan, verified, findings } = await execute(deployment, CONFIGURE, 0).finally(writer.stop)
  expect(plan.notes).toContainEqual(expect.stringMatching(/^downtime/))
  expect(plan.loses.uncounted).toBeUndefined()
  expect(findings).not.toContainEqual(expect.objectContaining({ severity: 'warning' }))
  expect(verified).toEqual(
    expect.arrayContaining(['no data is missing', 'the client ports work', 'clients can log in'].map(passed)),
  )
  expect(await lostWrites(deployment.connect, writer)).toEqual([])
})

full.each(KINDS)('%s that was left stopped is started by the resume and by the undo', async (_, options) => {
  const deployment = await deploy(options)
  const { stop, restart } = deployment.executor
  const failing = `--exec ${quoted(`${stop}; false`)}`
  await execute(deployment, `zkops roll restart --accept downtime ${failing}`, 6)
  const { verified } = await execute(deployment, `zkops roll resume --exec ${quoted(restart)}`, 0)
  expect(verified).toContainEqual(passed('no data is missing'))

  deployment.writeInventory({ restart: `${stop}; ! grep -q maxClientCnxns {config} && ${restart}` })
  expect((await execute(deployment, CONFIGURE, 6)).rollback).toMatchObject({ restored: true, serving: true })
  const { undo } = await execute(deployment, `${CONFIGURE} --no-rollback`, 6)
  await execute(deployment, undo, 0)
  await expectKept(deployment)
})

full('a standalone server needs no inventory, also for a resume', async () => {
  await using deployment = await startDeployment({ members: 0 })
  const { stop, restart } = deployment.executor
  const target = `--connect ${deployment.connect}`
  await execute(deployment, `zkops roll restart ${target} --accept downtime --exec ${quoted(`${stop}; false`)}`, 6)
  await execute(deployment, `zkops roll resume ${target} --exec ${quoted(restart)}`, 0)
  expect(await deployment.mode(1)).toBe('standalone')
})

full('a resume does not forget missing data', async () => {
  const deployment = await deploy(VOTER)
  await execute(deployment, `zkops roll restart --accept downtime ${hidingRestart(deployment, 'dataDir')}`, 6)
  expect((await execute(deployment, 'zkops roll resume', 6)).stopped.code).toBe('stopped.data-lost')
  await execute(deployment, 'zkops roll resume --accept data-differs', 0)
})

full('an edited dataDir is refused before downtime is suggested', async () => {
  const deployment = await deploy()
  appendFileSync(deployment.member(1).config, `dataDir=${deployment.dir}/bin\n`)
  for (const line of ['zkops roll restart', CONFIGURE, ENABLE]) {
    expect((await execute(deployment, line, 5)).refused.code).toBe('refused.forgetful')
  }
  expect(deployment.starts(1)).toBe(1)
})

full('files that vanish after the plan refuse the restart, and a membership change', async () => {
  const deployment = await deploy({
    members: 1,
    properties: { ...VOTER.properties, reconfigEnabled: true, skipACL: 'yes' },
  })
  const { host, ports, dataDir } = deployment.member(1)
  const live = await findTarget({ inventory: deployment.writeInventory() })
  const options = { live, accept: ['downtime'], servers: undefined, exec: undefined, settleMs: 0, waitMs: undefined }
  const change = await prepareRoll(options, { progress: noProgress, signal: new AbortController().signal }, restartKind)
  expect(change.refused).toBeNull()
  await deployment.shell(`rm ${dataDir}/version-2/*.*`)
  await expect(change.apply()).rejects.toMatchObject({ code: 'refused.forgetful' })
  const spec = `${host}:${ports.quorum}:${ports.election};${host}:${(await reservePorts(1))[0]}`
  expect((await execute(deployment, `zkops reconfig address 1 --spec '${spec}'`, 5)).refused.code).toBe(
    'refused.forgetful',
  )
  expect(deployment.starts(1)).toBe(1)
})

full('ephemeral znodes that vanish during the step are no loss', async () => {
  const deployment = await deploy(VOTER)
  const flag = `${deployment.dir}/flag`
  const exec = quoted(`touch ${flag}; while [ ! -s ${flag} ]; do sleep 0.1; done; ${deployment.executor.restart}`)
  const [rolling] = await withSession({ connect: deployment.connect, timeoutMs: 30_000 }, async (session) => {
    await Promise.all(Array.from({ length: 300 }, (_, i) => session.create(`/kept/${i}`, null, 'ephemeral')))
    const started = execute(deployment, `zkops roll restart --accept downtime --exec ${exec}`, 0)
    await vi.waitFor(() => readFileSync(flag), 120_000)
    return [started]
  })
  writeFileSync(flag, 'closed')
  expect((await rolling).verified).toContainEqual({
    check: 'no data is missing',
    ok: null,
    detail: expect.stringContaining('fell from'),
  })
})

full('an upgrade that fails returns to the old release', async () => {
  const deployment = await deploy({ members: 0, zookeeper: '3.8' })
  const { dir, executor } = deployment
  const exec = quoted(`cp ${dir}/{to}.env ${dir}/1/java.env && ${executor.restart}`)
  const upgrade = `zkops roll upgrade --to 3.9 --accept downtime --wait 40s --exec ${exec}`
  writeFileSync(`${dir}/${resolveRelease('3.8')}.env`, '')
  writeFileSync(`${dir}/3.9.env`, 'CLASSPATH=missing\n')
  expect((await execute(deployment, upgrade, 6)).rollback).toMatchObject({ restored: true, serving: true })
  await execute(deployment, (await execute(deployment, `${upgrade} --no-rollback`, 6)).undo, 0)

  const { classPath } = await locate({ version: '3.9', progress: noProgress })
  writeFileSync(`${dir}/3.9.env`, `CLASSPATH=${quoted(classPath.join(':'))}\n`)
  expect((await execute(deployment, upgrade, 0)).verified).toContainEqual(passed('release'))
  await expectKept(deployment)
})

full('reconfig enable is compared too, and the only voter moves only by the printed steps', async () => {
  const deployment = await deploy()
  expect(await execute(deployment, `${ENABLE} ${hidingRestart(deployment, 'reconfigEnabled')}`, 6)).toMatchObject({
    findings: expect.arrayContaining([expect.objectContaining({ code: 'reconfig.loopback' })]),
    stopped: { code: 'stopped.data-lost', hint: expect.stringContaining('Rolled back') },
  })
  await execute(deployment, ENABLE, 0)
  const joiner = await deployment.shell(
    'zkops config joiner --id 2 --server zk2.invalid:2888:3888 --from 1/zoo.cfg --output joiner --dry-run',
  )
  expect(joiner.stdout + joiner.stderr).toContain('refused.loopback-host')

  const { config, ports } = deployment.member(1)
  const address = `${deployment.member(2).host}:${ports.quorum}:${ports.election}`
  const move = `zkops reconfig address 1 --spec '${address};${deployment.connect}' --auth-user super --accept leader`
  const { refused } = await execute(deployment, move, 5)
  expect(refused.code).toBe('refused.no-successor')
  const [check, entry] = [...refused.why.matchAll(/"(.*?)"/g)].map((match) => match[1])
  expect([0, 1]).toContain((await deployment.shell(`ZKOPS_PASSWORD=${PASSWORD} ${check}`)).exitCode)
  await deployment.stop(1)
  writeFileSync(/^dynamicConfigFile=(.*)/m.exec(readFileSync(config, 'utf8'))![1]!, `${entry}\n`)
  await deployment.start(1)
  await deployment.serving()
  expect((await deployment.shell('zkops znode get /zookeeper/config')).stdout).toContain(address)
  await expectKept(deployment)
})
