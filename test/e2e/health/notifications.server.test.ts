/*
 * The generated Nagios service, Prometheus rules and cron job watch a real server through a single failed query, and
 * then through a loss of data between two checks. Nagios is real and counts a minute as a second. Prometheus' rule
 * engine evaluates the exported metrics, one run per minute.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { BIN, run, zkops } from '../../helpers/cli/run.ts'
import { SKIP_LOAD_RULES } from '../../helpers/commands/health-check.ts'
import { Cluster } from '../../helpers/incidents/cluster.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'

/** The index of the first run after the loss. */
const LOSS = 4

let server: Cluster
let nagios: ChildProcess | undefined
const mails: string[] = []
const metrics: string[] = []
/** The notifications that Nagios had sent before each run, and after the last one. */
const notifications: string[][] = []

const path = (name: string): string => join(server.root, name)
const read = (name: string): string => readFileSync(path(name), 'utf8')

/** The plug-in waits for the file `go`, so that the test decides what happens between two checks. */
function startNagios(): ChildProcess {
  const plugin = `touch waiting; until mv go flags 2>/dev/null; do [ -e nagios.cfg ] || exit 3; sleep 0.1; done
exec ${process.execPath} ${BIN} "$@" $(cat flags)`
  mkdirSync(path('bin'))
  writeFileSync(path('bin/zkops'), `#!/bin/sh\ncd ${server.root}\n${plugin}\n`, { mode: 0o755 })
  const commands = ['host', 'service'].map((kind) => `notify-${kind}-by-email`)
  writeFileSync(
    path('commands.cfg'),
    [...commands, 'check-host-alive']
      .map((name) => `define command {\ncommand_name ${name}\ncommand_line /bin/true\n}\n`)
      .join(''),
  )
  const stock = ['contacts', 'timeperiods', 'templates'].map((name) => `/etc/nagios4/objects/${name}.cfg`)
  const files = ['log_file', 'lock_file', 'temp_file', 'object_cache_file', 'status_file', 'query_socket']
  const settings = [
    ...[...stock, path('commands.cfg'), path('out/nagios/zkops.cfg')].map((file) => `cfg_file=${file}`),
    ...files.map((name) => `${name}=${path(name)}`),
    ...['temp_path', 'check_result_path'].map((name) => `${name}=${server.root}`),
    ...['nagios_user', 'nagios_group'].map((name) => `${name}=${userInfo().username}`),
    ...['interval_length=1', 'service_check_timeout=600', 'check_workers=1', 'use_syslog=0', 'log_service_retries=1'],
    ...['check_external_commands=0', 'retain_state_information=0', 'check_for_updates=0'],
  ]
  writeFileSync(path('nagios.cfg'), `${settings.join('\n')}\n`)
  const env = { PATH: `${path('bin')}:${process.env.PATH}` }
  return spawn('/usr/sbin/nagios4', [path('nagios.cfg')], { stdio: 'ignore', env })
}

async function awaitPlugin(): Promise<void> {
  await vi.waitUntil(() => existsSync(path('waiting')), { timeout: 120_000 })
  rmSync(path('waiting'))
  notifications.push(read('log_file').match(/SERVICE NOTIFICATION: .*/g) ?? [])
}

/** Runs the command of a cron file, with the test's directory in place of those in /var/lib. */
async function runJob(file: string, flags: readonly string[]): Promise<string> {
  const line = /^\*.* zkops zkops (.*)/m.exec(read(file))![1]!
  const args = line.replace(/ --splay \S+/, '').replaceAll(/\/var\/lib\/\S+\//g, `${server.root}/`)
  return (await zkops([...args.split(' '), ...flags])).stdout
}

async function runMonitors(...extra: string[]): Promise<void> {
  const flags = [...extra, ...SKIP_LOAD_RULES]
  writeFileSync(path('next'), flags.join(' '))
  renameSync(path('next'), path('go'))
  const jobs = ['out/cron/zkops-health-orders', 'out/prometheus/zkops-metrics-orders']
  const [mail] = await Promise.all([...jobs.map((job) => runJob(job, flags)), awaitPlugin()])
  mails.push(mail!)
  metrics.push(read('zkops-orders.prom'))
}

describe.runIf(shouldTestWith('nagios4') && shouldTestWith('promtool'))('a finding that lasts one run', () => {
  beforeAll(async () => {
    server = await Cluster.create('3.9', 1)
    await server.start()
    await server.write(1, 'order', 20)
    // The restart is detected by a lower count of packets.
    for (let i = 0; i < 100; i++) await server.serving()
    const generate = `config generate --profile dev --name orders --with cron nagios prometheus --execute --output ${path('out')}`
    const { exitCode, stdout, stderr } = await zkops([
      ...generate.split(' '),
      '--server',
      `1=127.0.0.1;127.0.0.1:${server.port(1)}`,
    ])
    expect(exitCode, stdout + stderr).toBe(0)
    nagios = startNagios()
    await awaitPlugin()
    await runMonitors()
    server.signal(1, 'SIGSTOP')
    await runMonitors('--timeout', '500ms')
    server.signal(1, 'SIGCONT')
    await server.serving()
    while (mails.length < LOSS) await runMonitors()
    await server.stop(1, 'SIGKILL')
    for (const name of ['data', 'datalog']) rmSync(server.path(1, `${name}/version-2`), { recursive: true })
    await server.start()
    // Sessions raise the zxid above its old value, so only the size of the tree shows the loss.
    for (let i = 0; i < 15; i++) await server.write(1, 'none', 0)
    while (mails.length < LOSS + 3) await runMonitors()
  }, 300_000)

  afterAll(async () => {
    if (nagios?.kill()) await once(nagios, 'exit')
    await server[Symbol.asyncDispose]()
  })

  test('is notified by Nagios, and a single failed query is not', () => {
    expect(read('log_file')).toMatch(/SERVICE ALERT: .*;SOFT;1;.*does not respond/)
    expect(notifications[LOSS]).toEqual([])
    expect(notifications.at(-1)).toEqual([expect.stringMatching(/;CRITICAL;.*20 of 20 znodes disappeared/)])
  })

  test('is mailed by cron once', () => {
    expect(mails.slice(LOSS)).toEqual([expect.stringContaining('error health.tree-shrank'), '', ''])
  })

  test('fires a Prometheus alert, and a single failed query does not', async () => {
    const names = metrics.at(-1)!.match(/^zkops_check_status\S+/gm)!
    const samplesOf = (series: string): string =>
      metrics.map((text) => `${text.split(`${series} `)[1]![0]}x3`).join(' ')
    const firing = (minute: number, alerts: readonly string[]): object => ({
      expr: 'count by (alertname, check, ensemble) (ALERTS{alertstate="firing", check!=""})',
      eval_time: `${minute * 60 + 45}s`,
      exp_samples: alerts.map((labels) => ({ labels: `{${labels}, ensemble="orders"}`, value: 1 })),
    })
    const cases = {
      interval: '15s',
      input_series: names.map((series) => ({ series, values: samplesOf(series) })),
      promql_expr_test: [
        ...Array.from({ length: LOSS }, (_, minute) => firing(minute, [])),
        firing(LOSS + 2, [
          'alertname="ZooKeeperCheckCritical", check="health.tree-shrank"',
          'alertname="ZooKeeperCheckWarning", check="health.restarted"',
        ]),
      ],
    }
    const suite = { rule_files: ['out/prometheus/alerts.yml'], evaluation_interval: '15s', tests: [cases] }
    writeFileSync(path('cases.yml'), JSON.stringify(suite))
    const { exitCode, stdout, stderr } = await run('promtool', ['test', 'rules', 'cases.yml'], { cwd: server.root })
    expect(exitCode, stdout + stderr).toBe(0)
  })
})
