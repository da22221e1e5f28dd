/* From empty hosts to four members and a repair, with the packed tarball and only the commands that zkops or its guides print. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../../helpers/cli/run.ts'
import { commandsOfGuide } from '../../helpers/documents/examples.ts'
import { RecordedPage } from '../../helpers/documents/recorded-page.ts'
import { installSendmail, runCron } from '../../helpers/hosts/cron.ts'
import { LAYOUTS, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { installCommands, jobCommand } from '../../helpers/hosts/printed.ts'
import { modeOf, serving } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { installTarball } from '../../helpers/hosts/tarball.ts'
import { until } from '../../helpers/hosts/until.ts'
import { GUIDE_COMMANDS } from '../../helpers/servers/add-member-guide.ts'

const LOG_DIR = '/ssd/zookeeper'

const guide = (start: string): string => GUIDE_COMMANDS.find((command) => command.startsWith(start))!
const FIRST_COMMANDS = commandsOfGuide('first-ensemble')

const INVENTORY = /```yaml\n([^`]+)/.exec(readFileSync(join(ROOT, 'docs/guides/first-ensemble.md'), 'utf8'))![1]
const HEALTH_JOB = 'zkops-health-zookeeper'

describeInFull.each(Object.entries(LAYOUTS))('a new user of %s', (layout, install) => {
  test('generates three members, gets an alert, adds a fourth, reads a log and repairs', {
    timeout: 1_200_000,
  }, async () => {
    using tarball = await installTarball()
    const zkops = tarball.directory
    expect(JSON.parse(readFileSync(join(zkops, 'package.json'), 'utf8')).bin).toEqual({ zkops: 'bin/run.js' })
    await using network = await startNetwork()
    const operator = await network.start('operator', { zkops })
    const hosts: Host[] = []
    for (const id of [1, 2, 3, 4]) {
      const host = await network.start(`zk${id}`, id === 4 ? {} : { zkops })
      await host.must('userdel zookeeper')
      await install(host)
      hosts.push(host)
    }
    const [zk1, zk2, zk3, zk4] = hosts as [Host, Host, Host, Host]
    const type = (line: string): Promise<string> => operator.must(line, { user: 'admin' })

    const untyped = new Set(FIRST_COMMANDS)
    /** The commands of the first guide that start in this way. They then count as typed. */
    const first = (start: string): readonly string[] => {
      const commands = FIRST_COMMANDS.filter((command) => command.startsWith(start))
      expect(commands, start).not.toEqual([])
      for (const command of commands) untyped.delete(command)
      return commands
    }

    await operator.write('zkops.yaml', INVENTORY, 'admin')
    // The guide shows the paths of one layout.
    const page = layout === "Apache's archive" ? new RecordedPage('docs/guides/first-ensemble.md') : undefined
    const [generate, generateAgain] = first('zkops config generate')
    const generated = await type(`${generate} --execute`)
    page?.expectOutput(generate, generated)
    const refusal = await operatorShell(operator).type(`${generateAgain} --execute 2>&1`, 5)
    page?.expectOutput(generateAgain, refusal)
    expect(await zk1.must('systemctl is-enabled zookeeper; ps -o user:20= -C java')).toBe('enabled\nzookeeper\n')
    expect(zk1.has(`${LOG_DIR}/initialize`)).toBe(false)

    // A loaded machine can cause a latency warning.
    for (const command of [...first('zkops status'), ...first('zkops health'), ...first('zkops diagnose')]) {
      let output = ''
      await until(
        async () => `${command} succeeds: ${output}`,
        async () => {
          const { exitCode, stdout, stderr } = await operator.run(command, { user: 'admin' })
          output = stdout + stderr
          return exitCode === 0
        },
      )
      if (page?.pending().includes(command)) page.expectOutput(command, output)
    }
    expect(page?.pending() ?? []).toEqual([])

    await operator.must('userdel zkops')
    await installSendmail(operator)
    expect(first('sudo sh')).toEqual([jobCommand(generated, HEALTH_JOB)])
    expect(await type(jobCommand(generated, HEALTH_JOB))).toContain(`Installed ${HEALTH_JOB}.`)
    expect(await operator.must('stat -c %U /var/lib/zkops/zookeeper-cron.json')).toBe('zkops\n')

    // The monitoring guide provokes an alert with the same commands.
    const follower = (await modeOf(zk1)) === 'follower' ? zk1 : zk2
    const [stop, start] = first('ssh zk1').map((command) => command.replace('zk1', follower.name))
    await type(stop!)
    expect(await runCron(operator, HEALTH_JOB)).toMatch(new RegExp(`^To: oncall@example.org$.*${follower.name}`, 'ms'))
    await type(start!)
    await serving([zk1, zk2, zk3])
    const disks = await operator.run(first('for ')[0]!, { user: 'admin' })
    // The machine's own disk may be fuller than the threshold.
    expect(disks.stdout.match(/Installed zkops-disk\. /g), disks.stderr).toHaveLength(3)
    expect(await type('ssh zk1 sudo sh 1/install.sh')).toContain('already has data')
    expect([...untyped]).toEqual([])

    await type(guide('(umask'))
    await type(`${guide('zkops reconfig enable')} --settle 100ms --execute`)
    const joiner = await type(`${guide('zkops config joiner')} --execute`)
    expect(installCommands(joiner)).toEqual([guide('scp ')])
    await type(guide('scp '))
    await serving([zk4])
    expect(await type(guide('scp '))).toContain('Server 4 is running')
    // It has adopted a configuration without itself, so it only starts again because the script restores its own.
    await until('the joiner has stored the configuration', async () =>
      /^dynamicConfigFile=.*dynamic\.\w+$/m.test(await zk4.read('/etc/zookeeper/zoo.cfg')),
    )
    await zk4.must('systemctl stop zookeeper')
    await type(guide('scp '))
    await serving([zk4])
    await type(`${guide('zkops reconfig add')} --execute`)
    expect(await type(guide('zkops reconfig show'))).toContain('4 voters (majority), 4 of 4 members agree')
    await zk4.must('systemctl stop zookeeper')
    expect(await type(guide('scp '))).toContain('is a member')
    await serving(hosts)

    await type("zkops znode create /first --data 'on four hosts' --ensemble prod --execute")
    await until('server 2 has logged the write', async () => {
      const { stdout } = await zk2.run(`sudo zkops log dump ${LOG_DIR} --path /first`, { user: 'admin' })
      return /create\S* +\/first +"on four hosts"/.test(stdout)
    })

    await zk2.must(
      'systemctl stop zookeeper && : >/var/lib/zookeeper/version-2/currentEpoch && systemctl start zookeeper',
    )
    await until('server 2 exits', async () => (await zk2.run('systemctl is-active zookeeper')).exitCode !== 0)
    const doctor = await zk2.run('zkops data doctor /var/lib/zookeeper')
    expect(doctor.exitCode, doctor.stdout + doctor.stderr).toBe(1)
    const repair = /^ +1\. (zkops data repair .*)/m.exec(doctor.stdout)![1]
    // systemd would otherwise keep starting the server, so the repair would be refused.
    await zk2.must('systemctl stop zookeeper')
    expect(await zk2.must(`${repair} --execute`)).toContain('verified')
    await zk2.must('systemctl start zookeeper')
    await serving(hosts)
    expect(await modeOf(zk2)).toBe('follower')
    expect(await type('zkops znode get /first --connect zk2:2181')).toContain('on four hosts')
  })
})
