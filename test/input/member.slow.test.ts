/* What --member transfers, and what it leaves behind. The member is a stand-in: see ExecMember. */

import { spawn, spawnSync } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { expect, test } from 'vitest'
import { treeEnsemble } from '../../src/cli/default-input.ts'
import { openMembers, type RemoteCopy } from '../../src/input/member/open.ts'
import { openInput } from '../../src/input/open.ts'
import { deferredFiles } from '../../src/io/deferred-files.ts'
import { Resolver } from '../../src/target/resolver.ts'
import { create, log, record, writeOldFile } from '../helpers/builders/log.ts'
import { BIN, type CliResult, leftovers, run, zkops, zkopsProcess } from '../helpers/cli/run.ts'
import { lazyTarget } from '../helpers/cli/target.ts'
import { READ_OPTIONS } from '../helpers/commands/backup.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'
import { until } from '../helpers/hosts/until.ts'
import { ExecMember, type MemberSetup } from '../helpers/mocks/exec-member.ts'
import { shouldTestWith } from '../helpers/programs/required.ts'
import { sampled } from '../helpers/runner/sample.ts'

const HOUR_MS = 3_600_000
const LOG_BYTES = 1_000_000
const EMPTY_SNAPSHOT = join(FIXTURES, '3.8.6/standalone/data/version-2/snapshot.0')
const isRoot = process.getuid?.() === 0
const logOf = ({ logDir }: ExecMember, index: number): string =>
  join(logDir, `version-2/log.${(10 * index + 1).toString(16)}`)
const txnCount = (text: string): number => text.match(/ create /g)?.length ?? 0

/** Four logs of ten transactions, of which the last began half an hour ago. It has `padding` allocated zeros. */
function memberWithLogs(setup: MemberSetup = {}, padding = 1000): ExecMember {
  const member = new ExecMember(setup)
  for (const index of [0, 1, 2, 3]) {
    const timeMs = BigInt(Date.now() - (3.5 - index) * HOUR_MS)
    const txns = Array.from({ length: 10 }, (_, i) =>
      create(BigInt(10 * index + i + 1), `/n${index}-${i}`, 'd'.repeat(LOG_BYTES / 10), { timeMs }),
    )
    writeOldFile(logOf(member, index), log(txns, index === 3 ? padding : 1000))
  }
  return member
}

test('only the logs of a range are transferred, without their padding', async () => {
  using member = memberWithLogs({ isMinimal: shouldTestWith('busybox') }, 20 << 20)
  for (const [args, lines, logs] of [
    ['log dump --since 1h', 10, 2],
    ['log dump --from-zxid 0xc --to-zxid 0xe', 3, 1],
    ['log tail', 10, 1],
  ] as const) {
    const { exitCode, stdout, stderr } = await member.run(args.split(' '))
    expect({ exitCode, lines: txnCount(stdout) }, stderr).toEqual({ exitCode: 0, lines })
    expect(member.calls, args).toBe(3)
    expect(Math.round(member.sentBytes / LOG_BYTES), args).toBe(logs)
  }
})

test('a complete copy takes one transfer, and a second copy links the unchanged files', async () => {
  using member = memberWithLogs({ isMinimal: shouldTestWith('busybox') }, 20 << 20)
  const recent = join(member.dataDir, "it's recent")
  writeFileSync(recent, 'text')
  utimesSync(recent, new Date(), new Date(Date.now() + HOUR_MS))
  writeFileSync(join(member.dataDir, 'java.hprof'), Buffer.alloc(2 << 20))
  utimesSync(logOf(member, 1), 1000, 1000.25)
  const files = [0, 1, 2, 3].map((index) => logOf(member, index)).concat(recent)
  const copy = async (reuse?: RemoteCopy): Promise<RemoteCopy> => {
    const selection = { target: lazyTarget({ ensemble: 'prod', inventory: member.inventory }), ids: [1] }
    const { remote } = (await openMembers(selection, { ...READ_OPTIONS, mayEvict: false, reuse }))[0]!
    const before = member.calls
    await remote.fetchAll()
    expect(member.calls - before).toBe(1)
    expect(files.filter((file) => !readFileSync(remote.root + file).equals(readFileSync(file)))).toEqual([])
    expect(files.filter((file) => deferredFiles.has(remote.root + file))).toEqual([])
    return remote
  }
  const first = await copy()
  expect(deferredFiles.has(join(first.root, member.dataDir, 'java.hprof'))).toBe(true)
  expect(statSync(first.root + logOf(member, 3)).blocks * 512).toBeLessThan(2 * LOG_BYTES)
  for (const file of [logOf(member, 1), first.root + logOf(member, 2)]) writeFileSync(file, 'edit', { flag: 'r+' })
  utimesSync(logOf(member, 1), 1000, 1000.5)
  const { root } = await copy(first)
  expect(files.map((file) => statSync(root + file).nlink)).toEqual([2, 1, 1, 1, 1])
})

test.each(sampled(['log dump', 'log verify', 'data ls', 'epoch show', 'snapshot tree', 'data doctor'], 2))(
  '%s needs one transfer',
  async (line) => {
    using member = memberWithLogs()
    cpSync(EMPTY_SNAPSHOT, join(member.dataDir, 'version-2/snapshot.0'))
    const { exitCode, stderr } = await member.run(line.split(' '))
    expect(exitCode, stderr).toBeLessThan(2)
    // After the survey, the listing and the transfer, the doctor also asks whether the server's ports are free.
    expect(member.calls).toBe(line === 'data doctor' ? 4 : 3)
  },
)

test('a printed command runs on this machine', async () => {
  using member = memberWithLogs()
  cpSync(EMPTY_SNAPSHOT, join(member.dataDir, 'version-2/snapshot.0'))
  writeOldFile(join(member.dataDir, 'version-2/snapshot.5'), Buffer.alloc(99, 1))
  writeFileSync(join(member.dataDir, 'version-2/currentEpoch'), '')
  const target = `--inventory ${member.inventory} --ensemble prod --member 1`
  const output = async (line: string): Promise<string> => (await zkopsProcess(line.split(' '))).stdout
  const [, printed] = /run: zkops ([^"]*)/.exec(await output(`snapshot show ${target} --json`))!
  expect(await output(printed!)).toMatch(/^(error|warning) .*snapshot\.5/m)
  expect(await output(`data doctor ${target}`)).toContain(`zkops data repair ${target} --remedy `)
})

test('readers accept a large record that java.env allows, and a tree is read without that', async () => {
  using member = new ExecMember()
  cpSync(EMPTY_SNAPSHOT, join(member.dataDir, 'version-2/snapshot.0'))
  writeOldFile(logOf(member, 0), log([create(1n, '/large', 'd'.repeat(3_000_000))]))
  expect(await zkops(['snapshot', 'stat', member.config, '/large'])).toMatchObject({ exitCode: 0 })
  expect(await zkops(['log', 'verify', member.config])).toMatchObject({ exitCode: 1 })
  writeFileSync(join(member.config, '../java.env'), 'JVMFLAGS=-Djute.maxbuffer=8388608\n')
  expect(await zkops(['log', 'verify', member.config])).toMatchObject({ exitCode: 0 })
  expect(await member.run(['log', 'verify'])).toMatchObject({ exitCode: 0 })
})

test('an export applies the chroot and the backup settings of the inventory', async () => {
  using member = new ExecMember()
  cpSync(EMPTY_SNAPSHOT, join(member.dataDir, 'version-2/snapshot.0'))
  writeOldFile(logOf(member, 0), log([create(1n, '/kafka'), create(2n, '/solr'), create(3n, '/solr/configs')]))
  const identity = await generateIdentity()
  writeFileSync(join(member.root, 'key'), identity, { mode: 0o600 })
  const backup = `{repo: repo, identity: key, recipients: [${await identityToRecipient(identity)}]}`
  writeFileSync(member.inventory, `    connect: 127.0.0.1:9/solr\n    backup: ${backup}\n`, { flag: 'a' })
  const inRoot = (line: string) => zkopsProcess(line.split(' '), { cwd: member.root })
  expect(await inRoot('backup create')).toMatchObject({ exitCode: 0 })
  for (const source of ['--member 1', '--from repo --ensemble prod']) {
    const { stdout, stderr } = await inRoot(`znode export / --output - ${source}`)
    expect(stdout.match(/(?<="(path|chroot)":")[^"]*/g), stderr).toEqual(['/', '/solr', '/', '/configs'])
  }
  expect(await inRoot('znode diff repo zk/conf/zoo.cfg')).toMatchObject({ exitCode: 0 })
  const live = treeEnsemble({ inventory: member.inventory }, new Resolver())
  expect(await openInput({ ...READ_OPTIONS, live, isForLive: true }, 'tree')).toMatchObject({
    kind: 'repository',
    chroot: '/solr',
  })
})

test('a log is read while it arrives, and a reader that stops early ends the transfer', async () => {
  using member = new ExecMember()
  const txns = Array.from({ length: 80 }, (_, i) => create(BigInt(i + 1), `/n${i}`, 'd'.repeat(100_000)))
  writeOldFile(logOf(member, 0), log(txns, 1000))
  expect((await member.run(['log', 'dump'])).stdout).toBe((await zkops(['log', 'dump', member.config])).stdout)
  member.before(3, 'sh -c "$1" | head -c 7000000; while printf d; do sleep 0.1; done; exit')
  const { exitCode, stdout } = await member.run(['log', 'dump', '--limit', '3'])
  expect([exitCode, txnCount(stdout), leftovers(member.tmp)]).toEqual([0, 3, []])
})

test('many files are fetched through an exec that forwards no input', async () => {
  using member = new ExecMember()
  for (let i = 1; i <= 60; i++)
    writeOldFile(join(member.logDir, `version-2/log.${i.toString(16)}`), log([create(BigInt(i), `/${i}`)]))
  member.before(3, 'exec </dev/null')
  expect(txnCount((await member.run(['log', 'dump'])).stdout)).toBe(60)
  expect(member.calls).toBe(4)
})

test('a gap at the end of a range is reported', async () => {
  using member = memberWithLogs()
  rmSync(logOf(member, 2))
  const { stderr } = await member.run(['log', 'dump', '--from-zxid', '0x14', '--to-zxid', '0x16'])
  expect(stderr).toMatch(/^warning log\./m)
})

test('a record that is being written is no damage, but one that stays incomplete is', async () => {
  using member = memberWithLogs()
  const [fifth, sixth] = [42n, 43n].map((zxid) => record(create(zxid, `/${zxid}`))) as [Uint8Array, Uint8Array]
  const start = log([create(41n, '/41')])
  writeFileSync(logOf(member, 4), Buffer.concat([start, fifth.subarray(0, 30), Buffer.alloc(999)]))
  const verdict = async (): Promise<string> =>
    JSON.parse((await member.run(['log', 'verify', '--json'])).stdout).verdict
  for (const index of [0, 1, 2, 3]) rmSync(logOf(member, index))
  expect(await verdict()).toBe('torn')
  writeFileSync(join(member.root, 'grown'), Buffer.concat([start, fifth, sixth.subarray(0, 30), Buffer.alloc(999)]))
  member.before(4, `cp grown ${logOf(member, 4)}`)
  expect(await verdict()).toBe('clean')
})

test('a log that is purged after the listing is reported, and the others are read', async () => {
  using member = memberWithLogs()
  member.before(3, `rm ${logOf(member, 0)}`)
  const { exitCode, stdout, stderr } = await member.run(['log', 'dump'])
  expect({ exitCode, lines: txnCount(stdout) }).toEqual({ exitCode: 0, lines: 30 })
  expect(stderr).toContain(`warning: ${logOf(member, 0)} was deleted on server 1`)
})

test('log verify has a finding for a log that is purged after the listing', async () => {
  using member = memberWithLogs()
  member.before(3, `rm ${logOf(member, 0)}`)
  const { findings } = JSON.parse((await member.run(['log', 'verify', '--json'])).stdout)
  expect(findings).toContainEqual(expect.objectContaining({ code: 'data.logs-skipped', file: logOf(member, 0) }))
})

test.each(['data ls --verify', 'data doctor'])('%s gives no verdict if exec fails midway', async (line) => {
  using member = memberWithLogs()
  member.before(3, 'echo connection reset >&2; exit 255')
  expect(await member.run(line.split(' '))).toMatchObject({
    exitCode: 4,
    stdout: '',
    stderr: expect.stringContaining('connection reset'),
  })
  expect(leftovers(member.tmp)).toEqual([])
})

test.each(['SIGINT', 'SIGKILL'] as const)('no copy remains after %s', async (signal) => {
  using member = memberWithLogs()
  member.before(3, 'touch waiting; while [ -f waiting ]; do sleep 0.1; done; exit')
  const env = { ...process.env, NODE_ENV: undefined, TMPDIR: member.tmp, ZKOPS_ENSEMBLE: 'prod' }
  const child = spawn(process.execPath, [BIN, 'log', 'dump', '--member', '1'], {
    cwd: member.root,
    env,
    stdio: 'ignore',
  })
  await until('the transfer has begun', () => existsSync(join(member.root, 'waiting')))
  expect(leftovers(member.tmp)).toHaveLength(1)
  child.kill(signal)
  await until('the copy is removed', () => leftovers(member.tmp).length === 0)
})

const canMount = spawnSync('unshare', ['-m', 'true']).status === 0

/** Runs a command with a tmpfs in place of /tmp, and no TMPDIR. The other temporary directories are read-only unless `setup` replaces them. */
function runConfined({ root, tmp }: ExecMember, options: string, setup: string, line: string): Promise<CliResult> {
  const script = `mount --bind ${root} ${root}
    for path in /tmp /var/tmp; do mount --rbind $path $path; mount -o remount,bind,ro $path; done
    mount -t tmpfs -o ${options} tmpfs ${tmp}; cd ${root}; unset TMPDIR; ${setup}
    TMP=${tmp} "$@"; status=$?; ls ${tmp} /dev/shm | grep zkops-member >&2; exit $status`
  return run('unshare', ['-m', 'sh', '-c', script, 'sh', process.execPath, BIN, ...line.split(' ')])
}

const tmpfs = (path: string, size: string): string => `mount -t tmpfs -o size=${size} tmpfs ${path}`

test.runIf(canMount)('a backup needs no writable disk, and no space for the padding of a log', async () => {
  using member = memberWithLogs({}, 20 << 20)
  cpSync(EMPTY_SNAPSHOT, join(member.dataDir, 'version-2/snapshot.0'))
  const result = await runConfined(member, 'ro', tmpfs('/dev/shm', '8m'), 'backup create --repo repo --json')
  expect(result.exitCode, result.stderr).toBe(0)
  expect(JSON.parse(result.stdout).findings).toEqual([])
})

test.runIf(canMount)('the temporary directory is chosen for all members together', async () => {
  using member = memberWithLogs()
  rmSync(join(member.dataDir, 'myid'))
  const servers = [1, 2, 3].map((id) => ({ id, host: `zk${id}.invalid`, exec: 'sh -c', config: member.config }))
  writeFileSync(member.inventory, JSON.stringify({ ensembles: { prod: { servers } } }))
  const result = await runConfined(member, 'size=8m', tmpfs('/var/tmp', '50m'), 'data compare --ensemble prod --json')
  expect(JSON.parse(result.stdout).pairs, result.stderr).toHaveLength(3)
})

test.runIf(canMount)('the doctor recognizes two mounts of one directory', async () => {
  using member = memberWithLogs()
  cpSync(EMPTY_SNAPSHOT, join(member.logDir, 'version-2/snapshot.0'))
  writeFileSync(join(member.logDir, 'myid'), '1')
  const setup = `mount --bind ${member.logDir} ${member.dataDir}`
  const { stdout } = await runConfined(member, 'rw', setup, 'data doctor --member 1 --zookeeper 3.9')
  expect(stdout).toContain('two mounts of the same directory')
})

test.runIf(canMount).each([
  ['smaller than all logs', 'size=2500k', '500k', 0],
  ['read-only', 'ro', '64m', 0],
  ['smaller than one log, like all others', 'size=500k', '500k', 6],
])('the default temporary directory is %s', async (_, options, memory, exitCode) => {
  using member = memberWithLogs()
  const result = await runConfined(member, options, tmpfs('/dev/shm', memory), 'log dump --member 1')
  expect(result.exitCode, result.stderr).toBe(exitCode)
  expect(txnCount(result.stdout)).toBe(exitCode === 0 ? 40 : 0)
  expect(result.stderr).toMatch(exitCode === 0 ? /^$/ : /no space left on device\n.*Set TMPDIR.*\n$/)
})

test.runIf(canMount).each([
  ['a copy from a member', 'log dump --member 1', 6],
  ['an archive', 'log dump logs.tgz', 3],
])('%s goes nowhere else if TMPDIR is too small', async (_, line, exitCode) => {
  using member = memberWithLogs()
  const setup = `tar czf logs.tgz -C ${member.logDir} .; ${tmpfs('/var/tmp', '50m')}; export TMPDIR=${member.tmp}`
  const result = await runConfined(member, 'size=500k', setup, line)
  expect(result).toMatchObject({ exitCode, stderr: expect.stringMatching(/set TMPDIR/i) })
})

test.runIf(canMount)('a read-only TMPDIR is passed over', async () => {
  using member = memberWithLogs()
  const setup = `${tmpfs('/var/tmp', '50m')}; export TMPDIR=${member.tmp}`
  const result = await runConfined(member, 'ro', setup, 'log dump --member 1')
  expect(txnCount(result.stdout), result.stderr).toBe(40)
})

test.runIf(canMount)('a full TMPDIR is not a fault of the input of snapshot diff', async () => {
  using member = memberWithLogs()
  cpSync(EMPTY_SNAPSHOT, join(member.dataDir, 'version-2/snapshot.0'))
  await zkops(['snapshot', 'build', member.config, '--output', join(member.root, 'built'), '--execute'])
  const setup = `gzip -c built/version-2/snapshot.28 >snapshot.28.gz; ${tmpfs('/dev/shm', '500k')}`
  const result = await runConfined(member, 'size=500k', setup, 'snapshot diff snapshot.28.gz snapshot.28.gz')
  expect(result).toMatchObject({ exitCode: 6, stderr: expect.stringContaining('Set TMPDIR') })
})

test.runIf(isRoot && shouldTestWith('busybox'))('what the user of exec cannot read is named', async () => {
  using member = memberWithLogs({ isMinimal: true })
  for (const path of [logOf(member, 0), join(member.logDir, 'version-2')]) {
    chmodSync(path, 0o700)
    const { exitCode, stderr } = await member.run(['log', 'dump'])
    expect({ exitCode, stderr }).toEqual({ exitCode: 3, stderr: expect.stringMatching(`${path} .*permission denied`) })
  }
})

test("another member's directory is refused, and ZKOPS_ENSEMBLE alone runs no exec", async () => {
  using member = memberWithLogs()
  const local = await zkopsProcess(['log', 'stat', member.logDir], {
    cwd: member.root,
    env: { ZKOPS_ENSEMBLE: 'prod' },
  })
  expect(local.exitCode).toBe(0)
  expect(readdirSync(member.root)).not.toContain('calls')
  expect(await member.run(['log', 'stat', member.logDir])).toMatchObject({ exitCode: 2 })
  writeFileSync(member.inventory, `    config: ${member.config}\n`, { flag: 'a' })
  writeFileSync(join(member.dataDir, 'myid'), '2\n')
  expect(await member.run(['log', 'stat'])).toMatchObject({
    exitCode: 5,
    stderr: expect.stringContaining('reaches server 2'),
  })
  rmSync(member.dataDir, { recursive: true })
  expect(await member.run(['log', 'stat'])).toMatchObject({
    exitCode: 3,
    stderr: expect.stringContaining('on server 1'),
  })
})
