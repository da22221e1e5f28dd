/* The generated jobs, installed with the printed commands on a generated member. cron is real. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parse } from 'yaml'
import { quoted } from '../../../src/support/shell-words.ts'
import { SKIP_LOAD_RULES } from '../../helpers/commands/health-check.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { installSendmail, runCron } from '../../helpers/hosts/cron.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type Network, PACKAGE, startNetwork } from '../../helpers/hosts/network.ts'
import { jobCommand } from '../../helpers/hosts/printed.ts'
import { installZooKeeper, serving } from '../../helpers/hosts/server.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const REPO = '/srv/backup'
const ADMIN = { user: 'admin' }

interface Container {
  readonly command: readonly string[]
  readonly args: readonly string[]
}

describeOnHosts('generated jobs', () => {
  let network: Network
  let host: Host
  let steps: string
  beforeAll(async () => {
    network = await startNetwork()
    host = await network.start('zk1', { zkops: PACKAGE })
    await installZooKeeper(host, '3.9')
    await installSendmail(host)
    steps = await host.must(
      `zkops config generate --profile small --server 1=zk1 --set preAllocSize=1024 --with cron timer --repo ${REPO} --output out --execute &&
       zkops config generate --profile small --server 1=zk1 --with kubernetes prometheus --repo ${REPO} --output pods --execute`,
      ADMIN,
    )
    await host.must(
      `cd ~admin && sh out/1/install.sh && systemctl enable --now zookeeper.service && install -d -o zookeeper ${REPO}`,
    )
    await serving([host])
  })
  afterAll(() => network[Symbol.asyncDispose]())

  const create = (path: string): Promise<string> => host.must(`zkops znode create ${path} --connect zk1:2181 --execute`)
  const restores = async (path: string): Promise<boolean> => {
    const script = `d=$(mktemp -d)/data && zkops backup restore --repo ${REPO} --output $d --execute && zkops snapshot ls $d ${path}`
    return (await host.run(script, { user: 'zookeeper' })).exitCode === 0
  }
  const install = (job: string) => host.run(jobCommand(steps, job), ADMIN)
  const installs = async (job: string) => {
    const { exitCode, stdout, stderr } = await install(job)
    expect(exitCode, stdout + stderr).toBe(0)
    return stdout
  }
  const commandOf = ({ command, args }: Container): string => [...command, ...args].map(quoted).join(' ')

  test('a purge succeeds before the first transaction', async () => {
    await host.must('sh ~admin/out/1/install-job.sh zkops-purge')
  })

  test.each([
    ['1', 'zkops-backup'],
    ['1', 'zkops-archive.service'],
    ['cron', 'zkops-backup-expire-zookeeper'],
    ['timer', 'zkops-backup-expire-zookeeper.timer'],
  ])('%s/%s fails its first run without a repository', async (directory, job) => {
    const { exitCode, stdout, stderr } = await host.run(`sh ~admin/out/${directory}/install-job.sh ${job}`)
    await host.must('rm -f /etc/cron.d/zkops-backup*; systemctl stop zkops-archive || true')
    expect([exitCode, stderr], stdout).toEqual([
      1,
      expect.stringContaining(`Installed ${job}, but its first run failed`),
    ])
  })

  test('every other job reports a first run that crashes', async () => {
    const jobs = (await host.must('cd ~admin; ls -d out/*/zkops-* pods/prometheus/zkops-*'))
      .split('\n')
      .filter((path) => /zkops-(purge|disk|health|metrics|backup-age)(?!.*\.service$)/.test(path))
    expect(jobs).toHaveLength(9)
    await host.write('/usr/local/sbin/zkops', '#!/bin/sh\n[ "$1" = --version ] || exit 70\n')
    await host.must('chmod 755 /usr/local/sbin/zkops')
    const results: string[] = []
    for (const path of jobs) {
      const { exitCode, stderr } = await host.run(`sh ~admin/${path.replace('/zkops-', '/install-job.sh zkops-')}`)
      results.push(`${exitCode} ${/failed with exit code \d+/.exec(stderr)}`)
    }
    await host.must('rm -r /usr/local/sbin/zkops /etc/cron.d/zkops-* /var/lib/zkops /var/lib/prometheus/node-exporter')
    expect(results).toEqual(jobs.map(() => '1 failed with exit code 70'))
  })

  test('the first run has the directory and variables of cron, and a home that cronie can enter', async () => {
    await host.write(
      '/root/jobs/zkops-probe',
      `PATH=/usr/local/bin:/usr/bin:/bin\nTEXT = "a $b"\n7 * * * * homeless echo "$PWD $LOGNAME $TEXT 5\\%" >/tmp/seen %input\n`,
    )
    await host.must('cp ~admin/out/1/install-job.sh jobs && useradd -r -M -d /home/homeless homeless')
    await host.must('sh jobs/install-job.sh zkops-probe')
    const seen = await host.must('cat /tmp/seen; rm /tmp/seen')
    expect(seen).toBe('/home/homeless homeless a $b 5%\n')
    await runCron(host, 'zkops-probe')
    expect(await host.read('/tmp/seen')).toBe(seen)

    await host.must('rm /etc/cron.d/zkops-probe; usermod -d /nonexistent homeless')
    const { exitCode, stderr } = await host.run('sh jobs/install-job.sh zkops-probe')
    expect([exitCode, host.has('/etc/cron.d/zkops-probe')]).toEqual([1, false])
    await host.must(
      `${/again: (.*)/.exec(stderr)![1]} && sh jobs/install-job.sh zkops-probe; rm /etc/cron.d/zkops-probe`,
    )
    expect(await host.read('/tmp/seen')).toMatch(/^\/var\/lib\/zkops-probe /)
  })

  test('the disk jobs alert on a full disk, also if the name of the member is not the host name', async () => {
    const [disk, job] = ['/var/lib/zookeeper-log', 'zkops-disk']
    await host.must(`hostname other; sh ~admin/out/1/install-job.sh ${job}`)
    await host.must(`mount -o remount,size=100m ${disk} && fallocate -l 90m ${disk}/filler`)
    const mail = await runCron(host, job)
    const timer = await host.must(`sh ~admin/out/1/install-job.sh ${job}.timer`)
    await host.must(`rm ${disk}/filler; hostname zk1; rm /etc/cron.d/${job}`)
    for (const text of [mail, timer]) expect(text).toMatch(/CRITICAL.*zookeeper-log/s)
  })

  test('cron backs up, expires and purges without any mail', async () => {
    await create('/first')
    await host.must(/create it \(.*?\): (.*)/.exec(steps)![1]!, ADMIN)
    expect(await installs('zkops-backup')).toContain('Installed zkops-backup. Its first run succeeded.')
    await installs('zkops-backup-expire-zookeeper')
    await host.must('rm /etc/cron.d/zkops-disk')
    await create('/by-cron')
    expect(await runCron(host, 'zkops-backup')).toBe('')
    expect(await runCron(host, 'zkops-backup-expire-zookeeper')).toBe('')
    expect(await restores('/by-cron')).toBe(true)
    await host.must('rm /etc/cron.d/zkops-backup*')
    expect(await runCron(host, 'zkops-purge')).toBe('')
  })

  test('the age job is silent after a backup, and mails when the backups are old', async () => {
    const job = 'zkops-backup-age-zookeeper'
    expect(await installs(job)).toContain('Its first run succeeded.')
    // The threshold is lowered, because cron does not pass its fake clock on to the job.
    await host.must(`sed -i s/backup-age=2h/backup-age=1s/ /etc/cron.d/${job}`)
    const mail = await runCron(host, job)
    await host.must(`rm /etc/cron.d/${job}`)
    expect(mail).toMatch(/the newest backup in \/srv\/backup is \d+ \w+ old/)
    expect(await installs(`${job}.timer`)).toContain('Its first run succeeded.')
  })

  test('the systemd services archive, expire, purge and check', async () => {
    expect(await installs('zkops-archive.service')).toContain('Installed zkops-purge.timer. Its first run succeeded.')
    await create('/by-systemd')
    await until('the service has archived the write', () => restores('/by-systemd'))
    await host.must('systemctl is-active zkops-archive && systemctl stop zkops-archive')
    await installs('zkops-backup-expire-zookeeper.timer')
    expect(await host.must('journalctl -u zkops-backup-expire-zookeeper')).toMatch(/valid.*Nothing to do/s)
    expect(await installs('zkops-health-zookeeper.timer')).toContain('This job does not watch disks')
    await host.must('systemctl is-enabled zkops-health-zookeeper.timer zkops-purge.timer')
    expect(host.has('/var/lib/zkops-zookeeper/timer.json')).toBe(true)
  })

  test("the metrics job gets its user, and access to the node exporter's directory", async () => {
    await host.must('userdel zkops && install -d -o admin -g admin /var/lib/prometheus/node-exporter')
    await installs('zkops-metrics-zookeeper')
    expect(await host.read('/var/lib/prometheus/node-exporter/zkops-zookeeper.prom')).toContain('zkops_check_success')
    expect(await host.must('stat -c %U /var/lib/prometheus/node-exporter /var/lib/zkops')).toBe('admin\nzkops\n')
  })

  test("the metrics job does not take the node exporter's directory from its group", async () => {
    const [job, directory] = ['zkops-metrics-zookeeper', '/var/lib/prometheus/node-exporter']
    await host.must(`rm /etc/cron.d/${job} ${directory}/*; chown root:admin ${directory}; chmod 750 ${directory}`)
    const { exitCode, stderr } = await install(job)
    expect([exitCode, host.has(`/etc/cron.d/${job}`)]).toEqual([1, false])
    await host.must(/again: (.*)/.exec(stderr)![1]!)
    await installs(job)
    expect(await host.must(`stat -c '%G %a' ${directory}`)).toBe('admin 750\n')
    expect(await host.must(`cat ${directory}/*.prom`, ADMIN)).toContain('zkops_check_success')
  })

  test("no step replaces another ensemble's job, or installs one that cannot read its password", async () => {
    const job = 'zkops-health-twin'
    const settings = 'auth: {user: ops, passwordEnv: SECRET}, timeout: 9s, thresholds: {open-files: {warn: 80%}}'
    await host.write('/root/twin.yaml', `ensembles: {twin: {${settings}, servers: [{id: 1, host: zk1}]}}\n`)
    const printed = await host.must(
      'zkops config generate --profile small --inventory twin.yaml --name twin --with cron timer nagios --output twin --execute',
    )
    const nagios = /Nagios, on a host with zkops: (.*) && sudo systemctl/.exec(printed)![1]!
    for (const [source, installed, command] of [
      [`cron/${job}`, `/etc/cron.d/${job}`, jobCommand(printed, job)],
      [`timer/${job}.service`, `/etc/systemd/system/${job}.service`, jobCommand(printed, `${job}.timer`)],
      ['nagios/zkops.cfg', '/etc/nagios4/conf.d/zkops-twin.cfg', nagios],
    ] as const) {
      const other = (await host.read(`/root/twin/${source}`)).replace('zk1:2181', 'zk1:21810,oldzk1:2181')
      await host.write(installed, other)
      const { exitCode, stdout, stderr } = await host.run(command)
      expect([exitCode, await host.read(installed), stdout + stderr]).toEqual([
        1,
        other,
        expect.stringContaining('--name'),
      ])
    }
    await host.must(`rm /etc/nagios4/conf.d/zkops-twin.cfg && ${nagios} && ${nagios}`)
    const replace = /To replace it, run: (.*)/.exec((await host.run(jobCommand(printed, job))).stderr)![1]!
    expect((await host.run(replace)).stderr).toContain('cannot read /etc/zkops/twin.password')
    await host.must(`echo secret | install -D -o zkops -m 400 /dev/stdin /etc/zkops/twin.password && ${replace}`)
    await host.must(`sed -i s/zk1:2181/zk0:2181,zk1:2181/ /etc/cron.d/${job} && ${jobCommand(printed, job)}`)
    expect(await host.must(`cat /etc/cron.d/${job}; rm /etc/cron.d/${job}`)).toContain('--connect zk1:2181 --auth-user')
  })

  test.runIf(FULL)('cron mails an outage, its end and repeated restarts once each', async () => {
    const job = 'zkops-health-zookeeper'
    await host.must('rm -f /etc/cron.d/zkops-*')
    await installs(job)
    await host.must(`sed -i 's/--splay 20s/${SKIP_LOAD_RULES.join(' ')}/' /etc/cron.d/${job}`)
    const mailAfter = async (action: 'start' | 'stop' | 'restart'): Promise<string> => {
      await host.must(`systemctl ${action} zookeeper`)
      if (action !== 'stop') await serving([host])
      await host.must(
        'zkops health check --connect zk1:2181 --state /var/lib/zkops/zookeeper-cron.json --format prometheus',
      )
      return runCron(host, job)
    }
    expect(await runCron(host, job)).toBe('')
    expect(await mailAfter('stop')).toMatch(/CRITICAL.*\nnew: health.no-answer since /)
    expect(await runCron(host, job)).toBe('')
    expect(await mailAfter('start')).toMatch(/RECOVERED.*\nended: health.no-answer since .*, lasted \d/)
    expect(await runCron(host, job)).toBe('')
    expect(await mailAfter('restart')).toContain('event: health.restarted')
    expect(await mailAfter('restart')).toMatch(/recurring: health.restarted .* 2 times in /)
    expect(await mailAfter('restart')).toBe('')
    await host.must(`rm /etc/cron.d/${job}`)
  })

  test('the installer reports problems that would prevent a job from alerting', async () => {
    const job = 'zkops-health-zookeeper'
    await host.must('mv /usr/local/bin/zkops /root')
    const missing = await install(job)
    await host.must('mv /root/zkops /usr/local/bin; rm /usr/sbin/sendmail')
    expect([missing.exitCode, missing.stderr]).toEqual([1, expect.stringContaining('cannot run zkops')])
    expect(host.has(`/etc/cron.d/${job}`)).toBe(false)
    await host.block({ ports: [2181], from: host, verdict: 'reject with tcp reset' })
    const { exitCode, stderr } = await install(job)
    await host.heal()
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/first run failed with exit code 4.*cron is not running.*no sendmail/s)
  })

  test('the commands of the Kubernetes sidecar and CronJobs archive, expire and check', async () => {
    const patch = parse(await host.read('/home/admin/pods/kubernetes/backup/sidecar.patch'))
    const sidecar = host.spawn(`exec ${commandOf(patch.spec.template.spec.containers[1])}`, { user: 'zookeeper' })
    await create('/by-sidecar')
    await until('the sidecar has archived the write', () => restores('/by-sidecar'))
    sidecar.kill('SIGTERM')
    await sidecar.result
    await host.must(`echo ${host.address} zookeeper-0.zookeeper-headless >>/etc/hosts`)
    for (const name of ['cronjob.yaml', 'age-cronjob.yaml']) {
      const job = parse(await host.read(`/home/admin/pods/kubernetes/backup/${name}`))
      await host.must(commandOf(job.spec.jobTemplate.spec.template.spec.containers[0]), { user: 'zookeeper' })
    }
  })
})
