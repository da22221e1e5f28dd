/* Files that would drop acknowledged writes: what `doctor` and a restart say, and what is there after the next start. */

import { appendFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import type { CliResult } from '../../helpers/cli/run.ts'
import { deployLayout, type LayoutEnsemble } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

type Site = Pick<HostEnsemble | LayoutEnsemble, 'operator'>

const LOG_DISK = '/var/lib/zookeeper-log'
const ADDRESS = '--connect ssh://zk1 --sudo'
const SCHEDULED_CHECK = 'zkops health check --changes'
/** Three such values cross the end of any disk block. */
const VALUE = 'x'.repeat(3000)
const WRITER = `n=0; : >acknowledged
  until [ -e stop ]; do
    n=$((n + 1))
    timeout 8 zkops create /w$n ${VALUE} --connect zk$((n % 3 + 1)):2181 --execute >/dev/null 2>&1 && echo w$n >>acknowledged
    sleep 0.3
  done`

async function run({ operator }: Site, line: string): Promise<CliResult> {
  const result = await operator.run(line, { user: 'admin' })
  const transcript = process.env.ZKOPS_TEST_TRANSCRIPT
  if (transcript) appendFileSync(transcript, `$ ${line}\n${result.stdout}${result.stderr}exit ${result.exitCode}\n\n`)
  return result
}

async function doctor(site: Site, target = ''): Promise<DiagnoseResult> {
  if (process.env.ZKOPS_TEST_TRANSCRIPT) await run(site, `zkops doctor ${target}`)
  return JSON.parse((await site.operator.run(`zkops doctor ${target} --json`, { user: 'admin' })).stdout)
}

async function acknowledged({ operator }: Site): Promise<readonly string[]> {
  const { stdout } = await operator.run('cat acknowledged', { user: 'admin' })
  return stdout.split('\n').filter(Boolean)
}

async function moreWrites(site: Site): Promise<void> {
  const before = (await acknowledged(site)).length
  await until('more writes are acknowledged', async () => (await acknowledged(site)).length >= before + 3)
}

/** Fills the log disks under a writer, lets `recover` work, and then kills and starts all members. */
async function expectNoLossAfter(recover: (ensemble: HostEnsemble, free: () => Promise<void>) => Promise<void>) {
  await using ensemble = await deployEnsemble({
    zookeeper: '3.8',
    properties: { snapCount: 2000, initLimit: 10 },
    prepare: async (host) => {
      await host.must(`mount -t tmpfs -o size=8m,mode=755,uid=$(id -u zookeeper) tmpfs ${LOG_DISK}`)
    },
  })
  const { ids, operator } = ensemble
  const writer = operator.spawn(WRITER, { user: 'admin' })
  await moreWrites(ensemble)
  // Its state keeps the clean result of reading the logs.
  await run(ensemble, SCHEDULED_CHECK)
  await ensemble.onHosts(ids, `cat /dev/zero >${LOG_DISK}/filler || true`)
  for (const id of ids) await until('a write fails', async () => (await ensemble.log(id)).includes('No space left'))

  await recover(ensemble, async () => {
    await ensemble.onHosts(ids, `rm ${LOG_DISK}/filler`)
    await moreWrites(ensemble)
    await ensemble.serving()
  })
  await moreWrites(ensemble)
  await operator.must('touch stop', { user: 'admin' })
  await writer.result

  await ensemble.signal('KILL', ...ids)
  await ensemble.start(...ids)
  await ensemble.serving()
  const present = (await run(ensemble, 'zkops ls /')).stdout.split(/\s+/)
  expect((await acknowledged(ensemble)).filter((name) => !present.includes(name))).toEqual([])
}

async function follow(site: Site, { recovery }: DiagnoseResult): Promise<void> {
  for (const command of recovery.flatMap((step) => step.command ?? [])) {
    const { exitCode, stdout, stderr } = await run(
      site,
      /health check/.test(command) ? command : `${command} --execute`,
    )
    // The health check may warn of the recent elections.
    expect(exitCode, stdout + stderr).toBeLessThanOrEqual(/health check/.test(command) ? 1 : 0)
  }
}

describeOnHosts('after full log disks', () => {
  test('whose space was freed first, cron alerts, a restart is refused, and the recovery keeps every write', () =>
    expectNoLossAfter(async (ensemble, free) => {
      await free()
      expect.soft((await run(ensemble, SCHEDULED_CHECK)).stdout).toContain('error health.next-start')
      const restart = await run(ensemble, 'zkops roll restart --all --dry-run')
      expect.soft(restart.exitCode).toBe(5)
      expect.soft(restart.stdout + restart.stderr).toContain('--remedy data.save-tree')
      const result = await doctor(ensemble, ADDRESS)
      expect.soft(result.cause).toBe('data.save-tree')
      await follow(ensemble, result)
    }))
})

describeInFull('while the log disks are full', () => {
  test('the recovery keeps every write', () =>
    expectNoLossAfter(async (ensemble, free) => {
      const result = await doctor(ensemble)
      await free()
      await follow(ensemble, result)
      expect((await run(ensemble, 'zkops roll restart --all --dry-run')).exitCode).toBe(0)
    }))
})

async function singleServer(layout: 'debian' | 'confluent', snapCount?: number): Promise<LayoutEnsemble> {
  const site = await deployLayout(layout, {
    members: 1,
    memberZkops: PACKAGE,
    properties: snapCount === undefined ? {} : { snapCount },
  })
  await write(site, 'a', 200)
  return site
}

async function write({ operator }: Site, prefix: string, count: number): Promise<void> {
  const lines = Array.from({ length: count }, (_, i) => `create /${prefix}${i} ${'x'.repeat(100)} --execute\n`)
  await operator.must('zkops shell', { user: 'admin', input: lines.join('') })
}

describeInFull('a start that drops writes', () => {
  test.each(['debian', 'confluent'] as const)(
    'after a zeroed block is reported before and after it: %s',
    async (layout) => {
      await using site = await singleServer(layout)
      const log = `${site.layout.settings.dataDir}/version-2/log.1`
      await site.stop(1)
      await site.host(1).must(`dd if=/dev/zero of=${log} bs=4096 seek=4 count=1 conv=notrunc`)
      const [before] = (await doctor(site, ADDRESS)).findings
      expect
        .soft(before)
        .toMatchObject({ file: log, message: expect.stringMatching(/next start .* drops .*0x\w+ to 0x/) })

      await site.start(1)
      await site.serving()
      for (const writes of [0, 5, 300]) {
        await write(site, `after${writes}-`, writes)
        const { findings, recovery } = await doctor(site, ADDRESS)
        expect.soft(findings[0]).toMatchObject({ code: 'data.earlier-loss', file: log })
        expect
          .soft(recovery[0]?.manual)
          .toContain(`zkops log salvage ${log} --output salvaged", list them with "zkops log dump salvaged"`)
        const { stdout } = await run(site, 'zkops data doctor --member 1')
        expect.soft(stdout).not.toMatch(/more data in memory|data\.save-tree/)
      }
      const salvage = `zkops log salvage ${log} --output salvaged --execute; zkops log dump salvaged`
      expect((await site.host(1).run(salvage)).stdout).toContain('/a199')
    },
  )

  test('is foreseen by health, doctor and the dry run while the server still runs', async () => {
    await using site = await singleServer('debian')
    const log = `${site.layout.settings.dataDir}/version-2/log.1`
    await site.host(1).must(`dd if=/dev/zero of=${log} bs=4096 seek=4 count=1 conv=notrunc`)
    expect((await run(site, 'zkops health')).stdout).toMatch(/CRITICAL.*cannot restart/s)
    expect((await doctor(site, ADDRESS)).cause).toBe('data.save-tree')
    const { exitCode, stderr } = await run(site, 'zkops roll restart --accept downtime --dry-run --json')
    expect([exitCode, stderr]).toEqual([5, expect.stringContaining('--remedy data.save-tree')])
  })

  test('after a missing log and a cut snapshot is reported before and after it', async () => {
    await using site = await singleServer('debian', 60)
    await site.stop(1)
    await site.host(1).must(`cd ${site.layout.settings.dataDir}/version-2
      rm $(ls -tr log.* | tail -2 | head -1); truncate -s 100 $(ls -t snapshot.* | head -1)`)
    const [before] = (await doctor(site, ADDRESS)).findings
    expect.soft(before?.message).toMatch(/next start .* drops .*0x\w+ to 0x/)
    await site.start(1)
    await site.serving()
    expect((await doctor(site, ADDRESS)).cause).toBe('data.earlier-loss')
  })
})
