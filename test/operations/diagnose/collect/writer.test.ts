/* What may enter a bundle. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readBundle } from '../../../../src/operations/diagnose/collect/bundle.ts'
import { commandSecrets } from '../../../../src/operations/diagnose/collect/known-secrets.ts'
import { isOnlyFromSystemd, ownRecords } from '../../../../src/operations/diagnose/collect/own-records.ts'
import { bundleWriter } from '../../../../src/operations/diagnose/collect/writer.ts'
import { bundle } from '../../../helpers/builders/bundle.ts'
import { LAYOUTS, record, recording, undated } from '../../../helpers/fixtures/server-logs.ts'
import { scratchDirectory } from '../../../helpers/fixtures/volumes.ts'

test.each([
  'kubectl --token=open-sesame exec -i {pod} -- sh -c',
  'kubectl --token open-sesame exec -i {pod} -- sh -c',
  'env SSHPASS=open-sesame sshpass -e ssh {host}',
  'sshpass -p open-sesame ssh {host}',
])('no part of the manifest keeps the password of %s', (exec) => {
  const directory = scratchDirectory()
  const why = `${exec} failed\nlogin with open-sesame was rejected`
  const finding = { code: 'health.blind', severity: 'info', message: why, remedy: why, evidence: { why: [why] } }
  const manifest = JSON.parse(String(bundle()['zkops-bundle.json']))
  const jvmFlags = ['-Dsentry.dsn=open-sesame', '-Dzookeeper.connection_throttle_tokens=100']
  const members = [{ ...manifest.members[0], files: [], logs: [], problems: [why], jvmFlags }]
  const writer = bundleWriter(directory, [...commandSecrets(exec), 'running'])
  writer.manifest({ ...manifest, members, health: { status: 'ok', findings: [finding] } })
  expect(readFileSync(join(directory, 'zkops-bundle.json'), 'utf8')).not.toContain('sesame')
  expect(readBundle(directory).members).toMatchObject([
    { process: 'running', jvmFlags: ['-Dsentry.dsn=[redacted]', jvmFlags[1]] },
  ])
})

test.each([
  '2026-01-01 02:00:00 INFO Reading configuration from /etc/zookeeper/backup.conf\n',
  '2026-01-01 02:00:00,000 ERROR cannot copy /var/lib/zookeeper: No space left on device\n',
  "+ curl -u backup:sesame https://example.org\nmkdir: cannot create directory '/zookeeper': Permission denied\n",
  'zk 71 java -cp /opt/zookeeper org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg\n',
  '[2026-01-01 02:00:00,000] INFO Session establishment complete (org.apache.zookeeper.ClientCnxn)\n',
])('%j is not the log of a server', (log) => {
  expect(ownRecords(log)).toBe('')
})

test.each([
  'ZooKeeper JMX enabled by default\n',
  "Unrecognized VM option 'Gone'\nError: Could not create the Java Virtual Machine.\n",
  'Error: Could not find or load main class org.apache.zookeeper.server.quorum.QuorumPeerMain\n',
  'java.lang.OutOfMemoryError: Java heap space\nDumping heap to java_pid7.hprof ...\n',
  '2026-01-01 02:00:00,000 INFO Processing srvr command from /192.0.2.9:4000\n',
])('%j is the output of a server', (log) => {
  expect(ownRecords(log)).toBe(log)
})

test.each(['3.4.14', '3.9.5'])('a log of %s is kept intact in each layout', (version) => {
  const logs = recording(version, 'bad-setting')
  const layouts = ['stock', 'Kafka', 'journald', 'Docker JSON', 'CRI'].flatMap((name) =>
    Object.values(LAYOUTS[name]!(logs)),
  )
  for (const log of [...layouts, undated(logs.zk1!)]) expect(ownRecords(String(log))).toBe(log)
})

test('a journal loses the lines of other units', () => {
  const own = `Jan 01 02:00:00 zk1 java[7]: ${record(0, 1, 'INFO', 'LOOKING')}`
  const exit = 'Jan 01 02:00:02 zk1 systemd[1]: zookeeper.service: Main process exited, code=killed, status=9/KILL'
  const other = 'Jan 01 02:00:01 zk1 backup.sh[8]: posting to\n    https://example.org/sesame\n'
  expect(ownRecords(own + other + exit)).toBe(own + exit)
})

test('a journal counts as a log only if the server has written to it', () => {
  const entry = (program: string, text: string) => `2027-01-02T10:40:51.283306+0000 zk1 ${program}: ${text}\n`
  const started = entry('systemd[1]', 'Started zookeeper.service - LSB: centralized coordination service.')
  expect(isOnlyFromSystemd(started + started)).toBe(true)
  expect(isOnlyFromSystemd(started + entry('zkServer.sh[7]', 'Using config: /etc/zookeeper/zoo.cfg'))).toBe(false)
  expect(isOnlyFromSystemd('2027-01-02 10:40:51,283 [myid:1] - INFO  [main:QuorumPeer@1] - LOOKING\n')).toBe(false)
})
