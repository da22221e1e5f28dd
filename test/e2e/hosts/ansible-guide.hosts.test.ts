/*
 * Runs the playbooks of "With Ansible" as printed, on the real ansible-core, for a login whose sudo asks for a password.
 * A test host cannot reboot, so reboot.yml restarts the unit. A loop on another host stands in for cron.
 */
import { globSync } from 'node:fs'
import { expect, test } from 'vitest'
import { installRelease } from '../../../src/sandbox/install.ts'
import { resolveRelease } from '../../../src/sandbox/releases.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { codeBlocks, commandsOfGuide, readPage } from '../../helpers/documents/examples.ts'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { PACKAGE, RELEASES_DIR } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

const PAGE = readPage('docs/guides/ansible.md')
const [INIT, DEPLOY] = commandsOfGuide('ansible')
const PASSWORD = 'correct horse'
const ENVIRONMENT = '/etc/sysconfig/zookeeper'
const WITH_PASSWORD = `echo 'admin:${PASSWORD}' | chpasswd; sed -i 's/NOPASSWD: *//' /etc/sudoers /etc/sudoers.d/*`
const CHECK = 'zkops health --changes -c zk1,zk2,zk3 --state state.json'

/** Each block of YAML begins with the name of its file. */
const printedFiles = () => [...PAGE.matchAll(/```yaml\n(# (\S+)\n.*?)```/gs)].map(([, text, name]) => [name, text])

test('the guide has its playbooks', () => {
  expect(printedFiles().map(([name]) => name)).toEqual(['group_vars/zookeeper.yml', 'deploy.yml', 'patch.yml'])
  expect(codeBlocks(PAGE)).toHaveLength(4)
})

describeInFull('the guide', () => {
  test('changes a site under a writing client, and alarms only for a fault', { timeout: 1_800_000 }, async () => {
    const nextRelease = resolveRelease('3.10')
    await installRelease(nextRelease, { progress: noProgress })
    await using site = await deployLayout('ansible', { properties: { tickTime: 1000, syncLimit: 3 } })
    const { operator, network, ids } = site
    const write = (file, text) => operator.write(file, text, 'admin')
    const env = { ZKOPS_SUDO_PASSWORD: PASSWORD, LC_ALL: 'C.UTF-8', ANSIBLE_PIPELINING: '1' }
    const type = async (line, exitCode = 0) => {
      const { stdout, stderr, ...result } = await operator.run(`${line} </dev/null`, { user: 'admin', env })
      expect(result.exitCode, `${line}\n${stdout}${stderr}`).toBe(exitCode)
      expect(stdout + stderr).not.toContain(PASSWORD)
      return stdout + stderr
    }
    const pids = () => Promise.all(ids.map((id) => site.host(id).must('systemctl show -P MainPID zookeeper')))

    const newHome = '/usr/local/zookeeper-3.10'
    await site.onHosts(ids, `cp -a /usr/local/zookeeper-3.9 ${newHome}; rm -r ${newHome}/lib`)
    await site.onHosts(ids, `cp -r ${RELEASES_DIR}/${nextRelease}/lib ${newHome}; ${WITH_PASSWORD}`)
    const config = await site.host(1).read(site.layout.config)
    const variables = await site.host(1).read(ENVIRONMENT)
    for (const [name, text] of printedFiles()) await write(name, text)
    await write('ansible.cfg', '[defaults]\ninventory = hosts\ninterpreter_python = /usr/bin/python3\n')
    await write('hosts', '[zookeeper]\nzk[1:3]\n')
    await write('group_vars/all.yml', 'release: "3.9"\n')
    await write('zoo.cfg.j2', config)
    await write('environment.j2', variables)
    await write('update.yml', '- ansible.builtin.command: touch /usr/local/zookeeper/lib\n')
    await write('reboot.yml', '- ansible.builtin.shell: systemctl stop zookeeper; sleep 8; systemctl start zookeeper\n')
    await type('rm zkops.yaml')
    await type(INIT)

    const witness = await startWitness(network, ids)
    const monitor = await network.start('zk9', { zkops: PACKAGE, systemd: false })
    await monitor.run(CHECK)
    await using cron = startLoop(monitor)

    const before = await pids()
    expect(await type(DEPLOY)).not.toMatch(/changed=[1-9]/)
    await write('zoo.cfg.j2', `${config}tickTime=2s\n`)
    expect(await type(`${DEPLOY} --check`, 2)).toContain('For input string')
    await write('zoo.cfg.j2', `${config}serverCnxnFactory=com.example.Missing\n`)
    expect(await type(DEPLOY, 2)).toMatch(/"stderr": "[^"]*would not start: java.lang.ClassNotFoundException/)
    expect(await pids()).toEqual(before)

    const [java17] = globSync('/usr/lib/jvm/java-17-openjdk-*')
    const steps = [
      ['zoo.cfg.j2', config.replace('ruok', 'ruok,isro'), 'echo isro | nc localhost 2181', /^rw$/],
      ['environment.j2', variables.replace('HEAP=192', 'HEAP=200'), 'pgrep -a java', '-Xmx200m'],
      ['environment.j2', variables.replace('/opt/java', java17), 'pgrep -a java', java17],
      ['group_vars/all.yml', 'release: "3.10"\n', '(echo srvr; sleep 1) | nc localhost 2181', nextRelease],
    ]
    for (const [file, text, question, expected] of steps) {
      const earlier = await pids()
      await write(file, text)
      expect(await type(DEPLOY)).toMatch(/localhost +: ok=1 +changed=1/)
      expect((await pids()).filter((pid, i) => pid === earlier[i])).toEqual([])
      for (const id of ids) expect(await site.host(id).must(question), file).toMatch(expected)
    }
    expect(await type(DEPLOY)).not.toMatch(/changed=[1-9]/)
    await type('ansible-playbook patch.yml')

    for (const id of ids) expect((await witness.read(id)).lost).toEqual([])
    expect(await cron.mail()).toBe('')
    await type('zkops maintenance start --for 10m --why test')
    await site.stop(1, 2)
    await until('the loss of the quorum is mailed', async () => (await cron.mail()).includes('CRITICAL'))
  })
})

function startLoop(host) {
  const loop = host.spawn(`touch mail; while sleep 3; do ${CHECK} >>mail 2>&1; done`)
  return {
    mail: () => host.must('cat mail'),
    async [Symbol.asyncDispose]() {
      loop.kill()
      await loop.result
    },
  }
}
