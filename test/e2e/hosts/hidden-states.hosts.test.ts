/*
 * Silence from cron means that clients can connect and that the data survives a restart. An ordinary login runs zkops, in
 * the full tier from the packed tarball, and ZooKeeper's Java client is the witness.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { applyDamage, type DamageName, prepareDamage } from '../../faults/damage.ts'
import { crash, regression } from '../../faults/effects.ts'
import { allPortsWork, deployLayout, type Layout, PLAIN_LAYOUT, type Testbed } from '../../faults/layout.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { PLAIN_PORT, SECURE_PORT } from '../../helpers/hosts/client-tls.ts'
import { installSendmail, runCron } from '../../helpers/hosts/cron.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type CronLine, commandHelpLine } from '../../helpers/hosts/monitors.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { type InstalledPackage, installTarball } from '../../helpers/hosts/tarball.ts'

interface Case extends Layout {
  readonly deletion: DamageName
}

/** A rescue sends up to snapCount writes, so only three cases of the full tier keep the default. */
const DEFAULT_SNAP_COUNT = FULL ? { snapCount: undefined } : {}
const PLAIN: Case = { ...PLAIN_LAYOUT, snapCount: 6000, deletion: 'all data files deleted' }
const BOTH: Case = { ...PLAIN, clientPorts: 'both', operatorTls: true }
const TLS: Case = { ...BOTH, clientPorts: 'TLS' }
const CASES: readonly Case[] = [
  { ...BOTH, ...DEFAULT_SNAP_COUNT, topology: 'standalone', dataLogDir: false },
  { ...TLS, topology: 'one voter', deletion: 'the newest log deleted' },
  { ...BOTH, ...DEFAULT_SNAP_COUNT, operatorTls: false },
  { ...TLS, reconfig: true, deletion: 'all logs deleted' },
  { ...PLAIN, ...DEFAULT_SNAP_COUNT, topology: 'standalone', zookeeper: '3.4', dataLogDir: false },
  { ...PLAIN, topology: 'standalone', zookeeper: '3.8', deletion: 'all but the newest log deleted' },
  { ...PLAIN, topology: 'one voter', zookeeper: '3.7', reconfig: true },
  { ...PLAIN, zookeeper: '3.8', deletion: 'all snapshots deleted' },
]
const HEALTHY_CHECKS = 200 / CASES.length
/** On a busy machine, a TLS handshake does take a second. Only the full tier keeps the rules that measure time. */
const UNTIMED = FULL ? '' : ' --skip slow-answer avg-latency read-latency update-latency fsync-mean'
const ADMIN = { user: 'admin' }
const SAVE_COMMAND = /zkops data repair (--\S+ \S+ )*--remedy data\.save-tree/

/** Schedules the crontab line of the help with the inventory, through whose `exec` the check sees the files. */
async function installJob(operator: Host): Promise<CronLine> {
  const line = await commandHelpLine(operator)
  const command = line.command.replace(/--connect \S+/, '--ensemble prod') + UNTIMED
  await installSendmail(operator)
  await operator.write('/etc/cron.d/zkops', `PATH=${line.path}\n*/5 * * * * admin ${command}\n`)
  return { ...line, command }
}

describeOnHosts('the cron job', () => {
  let tarball: InstalledPackage | undefined
  beforeAll(async () => {
    if (FULL) tarball = await installTarball()
  })
  afterAll(() => tarball?.[Symbol.dispose]())

  describeOnHosts.each(FULL ? CASES : CASES.slice(0, 1))(
    'for $topology of $zookeeper, ports: $clientPorts',
    (layout) => {
      let testbed: Testbed
      let job: CronLine
      beforeAll(async () => {
        testbed = await deployLayout(layout, tarball?.directory)
        await prepareDamage(testbed, layout.deletion)
        job = await installJob(testbed.ensemble.operator)
      })
      afterAll(() => testbed?.[Symbol.asyncDispose]())

      const mail = async (): Promise<string> =>
        (await runCron(testbed.ensemble.operator, 'zkops')).replaceAll(/\s+/g, ' ')

      /** Returns the mail while server 1 has this damage, which must keep clients from `brokenPort`. */
      async function mailWith(name: DamageName, brokenPort?: number): Promise<string> {
        const heal = await applyDamage(testbed, name, [1])
        try {
          // The witness comes second, so that its failures cannot be what the check reports.
          const text = await mail()
          if (brokenPort !== undefined) expect(await testbed.witness.canUse(1, brokenPort)).toBe(false)
          return text
        } finally {
          await heal()
        }
      }

      // Outside the full tier, cron-check.hosts.test.ts runs the job on a healthy ensemble.
      test.runIf(FULL)(`prints nothing in ${HEALTHY_CHECKS} checks`, async () => {
        const printed = [await mail()]
        while (printed.length < HEALTHY_CHECKS) {
          const { stdout, stderr, exitCode } = await testbed.ensemble.operator.run(job.command, {
            ...ADMIN,
            env: { PATH: job.path },
          })
          printed.push(`${stdout}${stderr}${exitCode === 0 ? '' : `exit ${exitCode}`}`)
        }
        expect(printed.filter(Boolean), printed.join('')).toEqual([])
      })

      // Outside the full tier, evidence.hosts.test.ts finds an edited dataDir.
      test.runIf(FULL)('reports an edited dataDir', async () => {
        expect(await mailWith('an edited dataDir')).toContain('/srv/moved')
      })

      // Outside the full tier, health/present.server.test.ts covers this fault.
      test.runIf(FULL)('reports a blocked client port', async () => {
        const port = testbed.ports[0]!
        const name = port === PLAIN_PORT ? 'a plaintext port that rejects connections' : 'a TLS port that drops packets'
        // ZooKeeper 3.4 has no AdminServer, so nothing answers.
        const rule = layout.zookeeper === '3.4' ? 'no-answer' : 'client-port'
        expect(await mailWith(name, port)).toMatch(new RegExp(`${rule}.*${port}`))
      })

      if (layout.clientPorts !== 'plaintext') {
        // In the gate, health/present.server.test.ts covers this fault.
        test.runIf(FULL)('reports a broken client key store', async () => {
          expect(await mailWith('a client key store with another password', SECURE_PORT)).toMatch(/client-port.*2281/)
        })
      }

      test(`reports ${layout.deletion}, and its command saves every write`, async () => {
        const { ensemble } = testbed
        await allPortsWork(testbed)
        await applyDamage(testbed, layout.deletion, ensemble.ids)
        let text = await mail()
        expect(text).toMatch(/do not stop/i)
        expect(text).toMatch(SAVE_COMMAND)
        for (let saves = 0; saves < ensemble.ids.length && SAVE_COMMAND.test(text); saves++) {
          await ensemble.operator.must(`${SAVE_COMMAND.exec(text)![0]} --execute`, ADMIN)
          text = await mail()
        }
        expect(text).not.toMatch(/do not stop/i)
        // Writes after the rescue must reach a log that exists.
        await allPortsWork(testbed)
        const aftermath = await crash(testbed, ensemble.ids)
        expect(
          aftermath.flatMap((after) => regression(after) ?? []),
          text,
        ).toEqual([])
      })
    },
  )
})
