/* A script that is only parsed can lose a line unnoticed, so every template with a command names a test that runs it. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../helpers/cli/run.ts'

/** For each test file, the templates that it runs. */
const RUN_BY: Readonly<Record<string, readonly string[]>> = {
  'e2e/hosts/compose-guide.hosts.test.ts': [
    'cron/zkops-backup-engine',
    'cron/zkops-purge-engine',
    'timer/zkops-backup-engine.service',
    'timer/zkops-purge-engine.service',
  ],
  'e2e/completion.slow.test.ts': ['completion/_zkops', 'completion/zkops.bash', 'completion/zkops.fish'],
  'e2e/config/start-live.server.test.ts': ['container/probe.sh', 'container/start.sh'],
  'e2e/health/templates-live.server.test.ts': [
    ...['cron/zkops-health', 'timer/zkops-health.service', 'prometheus/zkops-metrics'],
    ...['nagios/icinga2.conf', 'nagios/zkops.cfg'],
  ],
  'e2e/hosts/first-ensemble.hosts.test.ts': ['config/java.env', 'config/zookeeper.service'],
  'e2e/hosts/install.hosts.test.ts': ['config/install-restored.sh'],
  'e2e/hosts/install-scripts.hosts.test.ts': ['config/install-joiner.sh', 'config/install.sh'],
  'e2e/hosts/install-peers.hosts.test.ts': ['config/by-hand.service', 'config/kafka-launcher.conf'],
  'e2e/hosts/launchers.hosts.test.ts': ['config/debian-launcher.conf'],
  'e2e/hosts/secured-checks.hosts.test.ts': ['cron/zkops-certs', 'timer/zkops-certs.service'],
  'faults/pager/pager.hosts.test.ts': ['cron/zkops-backup-host', 'timer/zkops-backup-host.service'],
  'e2e/hosts/jobs.hosts.test.ts': [
    ...['cron/install-job.sh', 'cron/zkops-backup', 'cron/zkops-backup-expire', 'cron/zkops-purge'],
    ...['timer/zkops-archive.service', 'timer/zkops-backup-expire.service', 'timer/zkops-purge.service'],
    ...['cron/zkops-backup-age', 'cron/zkops-disk', 'timer/zkops-backup-age.service', 'timer/zkops-disk.service'],
    ...['kubernetes/backup-age-cronjob.yaml', 'kubernetes/backup-cronjob.yaml', 'kubernetes/backup-sidecar.yaml'],
  ],
}
/** Their commands only call the scripts in container/. */
const CONTAINERS = ['compose/service.yaml', 'kubernetes/statefulset.yaml']
/** zkops runs the scripts in exec/ itself, and the samples are data. */
const NOT_GENERATED = /^(exec|samples)\//
const HAS_COMMAND = /^#!|^PATH=|^ExecStart=|^\s*command(_line)?[ :]/m

test('every generated script is run by a test', () => {
  const root = join(ROOT, 'templates')
  const scripts = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(
    (name) =>
      !NOT_GENERATED.test(name) &&
      statSync(join(root, name)).isFile() &&
      (/^completion\/|\.env$/.test(name) || HAS_COMMAND.test(readFileSync(join(root, name), 'utf8'))),
  )
  expect(scripts.sort()).toEqual([...Object.values(RUN_BY).flat(), ...CONTAINERS].sort())
  for (const file of Object.keys(RUN_BY)) expect(statSync(join(ROOT, 'test', file)).isFile()).toBe(true)
})
