import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { SUPER_DIGEST_KEY, superDigest } from '../../../src/config/super-digest.ts'
import { withSession } from '../../../src/net/client/session.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { lostWrites, startWriter } from '../../helpers/clients/writer.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { guideRunner, LOGIN } from '../../helpers/servers/add-member-guide.ts'
import { startDeployment } from '../../helpers/servers/deployment.ts'

vi.setConfig({ testTimeout: 600_000 })

// Outside the full tier, first-ensemble.hosts.test.ts follows the guide from three members to four.
const FOR_ENSEMBLE = scenarioReleases(['3.5.10', '3.9.7', '3.10.0'], [])
const FOR_STANDALONE = scenarioReleases(['3.8.6', '3.9.7'], [])

test.each(FOR_ENSEMBLE)('the guide takes a static ensemble of %s to four members', async (zookeeper) => {
  await using deployment = await startDeployment({ zookeeper })
  const { run, guide, enable, undo, voters, ...operator } = guideRunner(deployment)
  await run(`${guide('zkops config inventory init')} --execute`)
  await run(guide('(umask'))

  const refusal = await run('zkops reconfig add server.4', 5)
  expect(refusal).toMatch(/refused: .*reconfigEnabled is off.*no superuser login/)
  const remedy = /"(zkops reconfig enable.*?)"/.exec(refusal)![1]
  const plan = await run(`ZKOPS_PASSWORD=$(cat super.password) ${remedy} --dry-run`)
  expect(plan).toContain('Plan: reconfig enable')
  for (const key of ['reconfigEnabled', 'standaloneEnabled', 'superDigest']) expect(plan).toContain(key)

  const writer = await startWriter(deployment.connect)
  onTestFinished(() => writer.stop())
  const enabled = await run(`${enable} --verbose 2>&1`)
  expect(enabled).toMatch(/Plan: reconfig enable.*is back after/s)
  expect(enabled).toContain('verified: the membership is unchanged')
  expect(enabled).toContain('verified: reconfigEnabled')
  expect(enabled).toContain('verified: write access')
  // A lock that outlives the roll would block the next change from another host.
  const access = { connect: deployment.connect, timeoutMs: 20_000 }
  expect(await withSession(access, (session) => session.sync('/').then(() => session.exists('/zkops/lock')))).toBeNull()
  const next = await operator.join(4)
  const waiting = await run('zkops health check --timeout 30s --verbose', 1)
  expect(waiting).toContain('server 4 is running, but has not been added')
  expect(waiting).not.toContain('health.file-differs')
  const added = await run(`${guide('zkops reconfig add')} --execute`)
  await writer.stop()
  expect(await voters()).toEqual([1, 2, 3, 4])
  expect(await run(enable)).toContain('Nothing to do')
  expect([1, 2, 3, 4].map(deployment.starts)).toEqual([2, 2, 2, 1])
  expect(await lostWrites(deployment.member(4).connect, writer)).toEqual([])
  expect(deployment.log(4)).not.toMatch(/Failed to bind|DEBUG/)
  expect(await run('grep -rlFf super.password .')).toBe('./super.password\n')

  // The original members have their client port in clientPort, not in their entries.
  const follower = (await deployment.mode(1)) === 'follower' ? 1 : 2
  const target = `--connect ${deployment.member(3).connect} ${LOGIN}`
  const removed = await run(`zkops reconfig remove ${follower} ${target} --execute`)
  await deployment.serving(follower)
  await undo(removed)
  expect(await voters()).toEqual([1, 2, 3, 4])
  await undo(added)
  await deployment.serving(4)
  await run(`ZKOPS_PASSWORD=$(cat super.password) ${/Add it: (.*)/.exec(next)![1]} --dry-run`)
  await undo(enabled, '--dry-run')
  await deployment.kill(4)
  await undo(enabled, '--settle 200ms --execute')
  expect(await run('zkops reconfig add server.4', 5)).toContain('refused.reconfig-disabled')
})

test.each(FOR_STANDALONE)('a standalone server of %s grows to three members', async (zookeeper) => {
  await using deployment = await startDeployment({ zookeeper, members: 0 })
  const { run, guide, enable, voters, ...operator } = guideRunner(deployment)
  const { connect, ports } = deployment.member(1)
  await withSession({ connect, timeoutMs: 20_000 }, (session) => session.create('/kept', Buffer.from('before')))
  await run(guide('(umask'))
  const refusal = await run(`zkops reconfig add 2 --connect ${connect} ${LOGIN}`, 5)
  expect(await run(/"(zkops reconfig enable.*?)"/.exec(refusal)![1]!, 5)).toMatch(/downtime.*myid.*server\.1=/s)

  await run(`${guide('zkops config inventory init')} --execute`)
  await run(`sed -i 's/ports: {/ports: {quorum: ${ports.quorum}, election: ${ports.election}, /' zkops.yaml`)
  expect(await run(enable)).toContain('reconfig.downtime')
  await operator.join(2)
  await operator.join(3, 'next steps')
  await run(`${guide('zkops reconfig add').replace('server.4', 'server.2 server.3')} --execute`)
  expect(await voters()).toEqual([1, 2, 3])
  expect(deployment.starts(1)).toBe(2)
  expect(await run(`zkops znode get /kept --connect ${deployment.member(3).connect}`)).toContain('before')
})

test.runIf(FULL)('the manual steps enable reconfig', async () => {
  await using deployment = await startDeployment({ zookeeper: '3.8.6' })
  const { run, guide } = guideRunner(deployment)
  await run(guide('(umask'))
  const enable = `zkops reconfig enable --connect ${deployment.member(1).connect} ${LOGIN} --json`
  const result = JSON.parse(await run(`${enable} 2>/dev/null`, 5))
  await expectValid('reconfig-enable', result)
  const steps = result.manual as { server: number; instruction: string; lines: string[] }[]
  const edits = steps.filter(({ lines }) => lines.length > 0)
  expect(await Promise.all(edits.map(({ server }) => deployment.mode(server)))).toEqual([
    'follower',
    'follower',
    'leader',
  ])
  for (const { server, lines } of edits) {
    writeFileSync(deployment.member(server).config, `${lines.join('\n')}\n`, { flag: 'a' })
    await deployment.stop(server)
    await deployment.start(server)
    await deployment.serving()
  }
  expect(await run(/zkops .*/.exec(steps.at(-1)!.instruction)![0])).toContain('Nothing to do')
})

test('a superuser that is only on the command line is kept', async () => {
  await using deployment = await startDeployment({ members: 0, properties: { 'admin.enableServer': false } })
  const { run, enable } = guideRunner(deployment)
  const flag = `SERVER_JVMFLAGS=-Dzookeeper.${SUPER_DIGEST_KEY}=${superDigest('super', 'existing')}\n`
  writeFileSync(join(deployment.dir, 'environment'), flag, { flag: 'a' })
  await deployment.stop(1)
  await deployment.start(1)
  await deployment.serving()
  deployment.writeInventory()
  expect(await run(`echo other > super.password; ${enable}`, 5)).toContain('refused.superuser-exists')
  expect(await run(`echo existing > super.password; ${enable} --verbose`)).toContain('verified: write access')
  expect(readFileSync(deployment.member(1).config, 'utf8')).not.toContain(SUPER_DIGEST_KEY)
})

test.runIf(FULL).each(['3.5.10', '3.9.7'])(
  'wildcard hosts do not spread, even if the restart is resumed (%s)',
  async (zookeeper) => {
    await using deployment = await startDeployment({ zookeeper, layout: 'wildcard' })
    const { run, guide, enable, undo } = guideRunner(deployment)
    expect(await run(`${guide('zkops config inventory init')} --execute`)).not.toContain('0.0.0.0')
    await run(guide('(umask'))
    const leader = (await Promise.all([1, 2, 3].map(deployment.mode))).indexOf('leader') + 1
    deployment.writeInventory({ restart: `test ! -e ${deployment.dir}/blocked{id} && ${deployment.executor.restart}` })
    const stopped = await run(`touch blocked${leader}; ${enable}`, 6)
    const resumed = await run(
      `rm blocked*; ${/zkops roll resume.*super\.password/.exec(stopped)![0]} --execute --verbose`,
    )
    expect(resumed).toContain('verified: write access')
    expect([1, 2, 3].map(deployment.starts)).toEqual([2, 2, 2])
    expect(await run('cat ?/zoo.cfg.dynamic.*00')).not.toMatch(/=0\.0\.0\.0/)
    await undo(resumed, '--dry-run')
  },
)

test.runIf(FULL)('a weighted ensemble needs downtime, and then accepts an observer', async () => {
  await using deployment = await startDeployment({ layout: 'weighted' })
  const { run, guide, enable, undo, startJoiner } = guideRunner(deployment)
  deployment.writeInventory()
  await run(guide('(umask'))
  expect(await run(enable, 5)).toContain('--accept downtime')
  await run(`${enable} --allow-downtime`)
  await run(
    `${guide('zkops config joiner').replace(' --data-dir', ':observer --data-dir')} --conf-dir ${deployment.member(4).dir} --execute`,
  )
  await startJoiner(4)
  await deployment.serving(4)
  await undo(await run(`${guide('zkops reconfig add')} --execute`))
})

test.runIf(FULL)('server lists that differ in their client addresses are refused', async () => {
  await using deployment = await startDeployment({ layout: 'loopback-clients' })
  const { run, guide, enable } = guideRunner(deployment)
  await run(guide('(umask'))
  const servers = deployment.members.map(({ id, host, clientHost, ports, config }) => ({
    id,
    host,
    clientHost,
    ports,
    config,
  }))
  deployment.writeInventory({ servers })
  expect(await run(enable, 5)).toContain('refused.members-differ')
  expect([1, 2, 3].map(deployment.starts)).toEqual([1, 1, 1])
})

test.runIf(FULL)('undo commands for files, and resume and abort after a stopped removal, work as printed', async () => {
  await using deployment = await startDeployment()
  const { run, guide, enable, undo, voters } = guideRunner(deployment)
  await undo(await run(`${guide('zkops config inventory init')} --execute`), '')
  await run('test ! -e zkops.yaml')
  deployment.writeInventory({ stop: `test ! -e ${deployment.dir}/blocked && ${deployment.executor.stop}` })
  await run(guide('(umask'))
  await run(enable)
  const inventory = await run('cat zkops.yaml')
  await undo(await run(`${guide('zkops config joiner')} --execute`), '')
  expect(await run('test ! -e joiner4/zoo.cfg && cat zkops.yaml')).toBe(inventory)

  const follower = (await deployment.mode(1)) === 'follower' ? 1 : 2
  const remove = `touch blocked; zkops reconfig remove ${follower} --stop --accept two-voters ${LOGIN} --execute`
  const printed = (output, verb) => new RegExp(`zkops reconfig ${verb}.*?super\\.password`).exec(output)[0]

  const aborted = await run(remove, 6)
  await run(printed(aborted, 'abort'))
  await run('zkops reconfig status')
  await deployment.serving(follower)
  await undo(aborted)
  expect(await voters()).toEqual([1, 2, 3])

  await run(`rm blocked && ${printed(await run(remove, 6), 'resume')} --execute`)
  expect(await voters()).toEqual([1, 2, 3].filter((id) => id !== follower))
  expect(await deployment.mode(follower)).toBeUndefined()
})
