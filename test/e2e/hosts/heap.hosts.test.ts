/* `roll config` changes the heap and the JVM flags of servers that others have installed, with only hosts and `exec`. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { SSH_EXEC } from '../../helpers/hosts/controls.ts'
import { deployLayout, type LayoutEnsemble } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { SITE_FLAG } from '../../helpers/hosts/deployments/layouts.ts'
import { emptyHost, LAYOUTS, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

const TIMEOUT = { timeout: 600_000 }
const SINGLE = '--accept downtime --execute'
const ODD_FLAG = '-Dsite.note=$HOME;%n`id`*'

type Operated = Pick<LayoutEnsemble, 'zkops'>

async function roll({ zkops }: Operated, args: string, exitCode = 0) {
  const { stdout, stderr, ...result } = await zkops(`roll ${args.replace(/^zkops roll /, '')} --json`)
  expect(result.exitCode, stdout + stderr).toBe(exitCode)
  return JSON.parse(stdout)
}

const commandLine = async (host: Host): Promise<string[]> =>
  (await host.must("tr '\\0' '\\n' </proc/$(pgrep -x java)/cmdline")).split('\n')

/** The effective -Xmx and -Xms. */
async function heapOf(host: Host): Promise<string> {
  const words = await commandLine(host)
  return ['-Xms', '-Xmx'].flatMap((name) => words.findLast((word) => word.startsWith(name)) ?? []).join(' ')
}

const FILES = '/etc/systemd/system /etc/default /etc/sysconfig /etc/zookeeper/ /opt/zookeeper/conf/ /srv/*/conf'
const checksums = (host: Host): Promise<string> =>
  host.must(`find ${FILES} -type f -exec md5sum {} + -printf '%p %u %g %m\\n' -o -type d -print 2>/dev/null | sort`)

const filesOf = ({ files }: { files: readonly { file: string }[] }): readonly string[] => files.map(({ file }) => file)

const CASES = [
  ['confluent', '/etc/systemd/system/confluent-zookeeper.service.d/override.conf'],
  ['forking', '/opt/apache-zookeeper-bin/conf/java.env'],
  ['manual', '/srv/apache-zookeeper-bin/conf/java.env'],
  ['debian', '/etc/default/zookeeper'],
  ['ansible', '/etc/zookeeper/java.env'],
] as const

describeOnHosts('the heap and the flags', () => {
  test.each(CASES.slice(0, FULL ? undefined : 1))('are changed and restored on %s', TIMEOUT, async (name, file) => {
    await using ensemble = await deployLayout(name, { members: 1 })
    const host = ensemble.host(1)
    const original = { files: await checksums(host), words: await commandLine(host) }
    const change = `config --heap 320MB --jvm-flag -Djute.maxbuffer=2097152 --jvm-flag '${ODD_FLAG}' ${SINGLE}`
    const changed = await roll(ensemble, change)
    expect(filesOf(changed)).toEqual([file])
    expect(changed.verified).toContainEqual(expect.objectContaining({ check: 'JVM flags', ok: true }))
    expect(await heapOf(host)).toMatch(/-Xmx320m$/)
    const words = await commandLine(host)
    expect(words.findLast((word) => word.startsWith('-Djute'))).toBe('-Djute.maxbuffer=2097152')
    expect(words).toEqual(expect.arrayContaining([ODD_FLAG, '-XX:+UseSerialGC']))
    expect(await roll(ensemble, change)).toMatchObject({ outcome: 'nothing' })
    if (FULL) {
      const removed = await roll(ensemble, `config --unset-jvm-flag -Dsite.note --set maxClientCnxns=77 ${SINGLE}`)
      expect(await commandLine(host)).toEqual(words.filter((word) => word !== ODD_FLAG))
      await roll(ensemble, `${removed.undo} --execute`)
    }
    await roll(ensemble, `${changed.undo} --execute`)
    expect({ files: await checksums(host), words: await commandLine(host) }).toEqual(original)
    for (const unit of ensemble.layout.dependents) await host.must(`systemctl is-active ${unit}`)
  })
})

describeInFull('a change of flags', () => {
  test('is resumed, rolled back and refused on three members, and a client loses nothing', TIMEOUT, async () => {
    await using ensemble = await deployLayout('ansible')
    const witness = await startWitness(ensemble.network, [1, 2, 3])
    const heaps = () => Promise.all(ensemble.ids.map((id) => heapOf(ensemble.host(id))))
    await operatorShell(ensemble.operator).killedAfter('roll config --heap 60m --settle 100ms', 'write_file [^ ]*/etc/')
    await roll(ensemble, 'resume --execute')
    expect(await heaps()).toEqual(Array(3).fill('-Xms60m -Xmx60m'))

    const files = await checksums(ensemble.host(1))
    const failed = await roll(ensemble, 'config --member 1 --heap 256m --jvm-flag -javaagent:/missing.jar --execute', 6)
    expect(failed.rollback).toEqual({ id: 1, restored: true, serving: true })
    for (const [args, code] of [
      ['--heap 4t', 'refused.heap'],
      ['--jvm-flag -XX:+UseG1GC', 'refused.jvm-flag'],
      ['--jvm-flag -XX:+NoSuchOption', 'refused.jvm-flag'],
      ['--jvm-flag -Xms1g', 'refused.lint'],
      ['--jvm-flag -Dzookeeper.forceSync=no', 'refused.lint'],
      ['--unset-jvm-flag -XX:+HeapDumpOnOutOfMemoryError', 'refused.launcher'],
    ]) {
      expect((await roll(ensemble, `config ${args} --execute`, 5)).refused.code, args).toBe(code)
    }
    expect(await checksums(ensemble.host(1))).toBe(files)

    await ensemble.stop(2)
    await ensemble.leader(1, 3)
    await ensemble.serving(1, 3)
    const removal = `config --heap 256m --unset-jvm-flag ${SITE_FLAG} --settle 100ms --execute`
    expect((await roll(ensemble, removal, 5)).refused.code).toBe('refused.regenerated')
    await roll(ensemble, `${removal} --accept regenerated`)
    expect(await heaps()).toEqual(Array(3).fill('-Xms256m -Xmx256m'))
    expect(await witness.writes(60_000)).toBe(true)
    for (const id of ensemble.ids) expect((await witness.read(id)).lost).toEqual([])
  })

  test("overrides Kafka's defaults in a new drop-in, and leaves the broker's file alone", TIMEOUT, async () => {
    const units = '/etc/systemd/system'
    const prepare = async (host: Host): Promise<void> => {
      await host.must(`rm -r ${units}/confluent-zookeeper.service.d`)
    }
    await using ensemble = await deployLayout('confluent', { members: 1, prepare })
    const host = ensemble.host(1)
    const original = await checksums(host)
    const changed = await roll(ensemble, `config --heap 256m ${SINGLE}`)
    expect([filesOf(changed), await heapOf(host)]).toEqual([
      [`${units}/confluent-zookeeper.service.d/zkops.conf`],
      '-Xms256m -Xmx256m',
    ])
    await roll(ensemble, `${changed.undo} --execute`)
    expect([await checksums(host), await heapOf(host)]).toEqual([original, '-Xms512M -Xmx512M'])

    await host.write('/etc/default/kafka', 'KAFKA_HEAP_OPTS=-Xmx200m\n')
    for (const unit of ['zookeeper', 'kafka']) {
      await host.write(
        `${units}/confluent-${unit}.service.d/env.conf`,
        '[Service]\nEnvironmentFile=/etc/default/kafka\n',
      )
    }
    await host.must('systemctl daemon-reload')
    await roll(ensemble, `config --heap 300m ${SINGLE}`)
    expect([await heapOf(host), await host.read('/etc/default/kafka')]).toEqual([
      '-Xmx300m',
      'KAFKA_HEAP_OPTS=-Xmx200m\n',
    ])
  })

  test("removes a flag from Kafka's EXTRA_ARGS, but not one that the unit's command adds", TIMEOUT, async () => {
    const launch = await readFile(join(ROOT, 'templates/config/kafka-launcher.conf'), 'utf8')
    const prepare = async (host: Host): Promise<void> => {
      const start = launch
        .replaceAll('{{confDir}}', '/etc/kafka')
        .replace('{{launcher}}', '/usr/bin/zookeeper-server-start')
        .replace('zoo.cfg', 'zookeeper.properties')
        .replace('/var/log/zookeeper', '/var/log/kafka')
      await host.write('/etc/kafka/java.env', 'SERVER_JVMFLAGS=-Dwrapped=1\n')
      await host.write(
        '/etc/systemd/system/confluent-zookeeper.service.d/start.conf',
        `[Service]\nEnvironment="EXTRA_ARGS=-Dextra=1 -Dkept=1"\nExecStart=\n${start}`,
      )
    }
    await using ensemble = await deployLayout('confluent', { members: 1, prepare })
    const words = await commandLine(ensemble.host(1))
    expect(words).toEqual(expect.arrayContaining(['-Dwrapped=1', '-Dextra=1']))
    const { refused } = await roll(ensemble, `config --unset-jvm-flag -Dwrapped ${SINGLE}`, 5)
    expect(refused).toMatchObject({ code: 'refused.launcher', why: expect.stringContaining('ExecStart') })
    await roll(ensemble, `config --unset-jvm-flag -Dextra ${SINGLE}`)
    expect(await commandLine(ensemble.host(1))).toEqual(words.filter((word) => word !== '-Dextra=1'))
  })

  test('reaches a unit that calls Java itself, and _JAVA_OPTIONS', TIMEOUT, async () => {
    const java = '/opt/java/bin/java -Xms64m $SERVER_JVMFLAGS -cp /usr/local/zookeeper/lib/*'
    const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zookeeper/zoo.cfg'
    const dropIn = `[Service]\nEnvironment=_JAVA_OPTIONS=-Xmx200m\nExecStart=\nExecStart=${java} ${main}\n`
    const prepare = (host: Host) => host.write('/etc/systemd/system/zookeeper.service.d/java.conf', dropIn)
    await using ensemble = await deployLayout('ansible', { members: 1, prepare })
    await roll(ensemble, `config --heap 256m --jvm-flag -Da=b --accept regenerated ${SINGLE}`)
    expect(await commandLine(ensemble.host(1))).toContain('-Da=b')
    expect(await ensemble.host(1).must('cat /proc/$(pgrep -x java)/environ')).toContain('_JAVA_OPTIONS=-Xmx256m\0')
  })

  test('starts a server that is down because of its heap', TIMEOUT, async () => {
    await using ensemble = await deployLayout('ansible', { members: 1 })
    await ensemble.stop(1)
    await ensemble.host(1).must('sed -i s/HEAP=192/HEAP=32/ /etc/sysconfig/zookeeper')
    await roll(ensemble, `config --heap 256m ${SINGLE}`)
    expect(await heapOf(ensemble.host(1))).toBe('-Xms64m -Xmx256m')
  })

  test('overrides the heap that a wrapper script sets', TIMEOUT, async () => {
    const prepare = async (host: Host): Promise<void> => {
      const start = 'exec /usr/local/zookeeper/bin/zkServer.sh --config /etc/zookeeper start-foreground'
      await host.write('/usr/local/bin/start-zk.sh', `#!/bin/sh\nexport JVMFLAGS=-Xmx200m\n${start}\n`)
      await host.must(`chmod 755 /usr/local/bin/start-zk.sh; sed -i /ZOOCFGDIR/d /etc/sysconfig/zookeeper
        sed -i 's|^ExecStart=.*|ExecStart=/usr/local/bin/start-zk.sh|' /etc/systemd/system/zookeeper.service`)
    }
    await using ensemble = await deployLayout('ansible', { members: 1, prepare })
    expect(filesOf(await roll(ensemble, `config --heap 256m ${SINGLE}`))).toContain('/etc/zookeeper/java.env')
    expect(await heapOf(ensemble.host(1))).toBe('-Xms64m -Xmx256m')
  })

  test('leaves a file that other programs source alone', TIMEOUT, async () => {
    const shared = 'HADOOP_NAMENODE_OPTS="-Xmx8g -Xms8g"\nHADOOP_OPTS=-Xmx200m\n'
    const prepare = async (host: Host): Promise<void> => {
      await host.write('/etc/hadoop-env.sh', shared)
      await host.write('/etc/zookeeper/zookeeper-env.sh', '. /etc/hadoop-env.sh\nJVMFLAGS=$HADOOP_OPTS\n')
    }
    await using ensemble = await deployLayout('ansible', { members: 1, prepare })
    const host = ensemble.host(1)
    expect(filesOf(await roll(ensemble, `config --heap 256m ${SINGLE}`))).toEqual(['/etc/zookeeper/zookeeper-env.sh'])
    expect([await heapOf(host), await host.read('/etc/hadoop-env.sh')]).toEqual(['-Xms64m -Xmx256m', shared])
  })

  test("cannot remove a flag of the caller's environment, and names the variable", TIMEOUT, async () => {
    await using ensemble = await deployLayout('manual', { members: 1 })
    const { refused } = await roll(ensemble, `config --unset-jvm-flag ${SITE_FLAG} ${SINGLE}`, 5)
    expect(refused).toMatchObject({ code: 'refused.launcher', why: expect.stringContaining('SERVER_JVMFLAGS') })
  })

  test.each(Object.entries(LAYOUTS))('reaches a server that zkops has installed on %s', TIMEOUT, async (_, install) => {
    await using network = await startNetwork()
    const operator = await network.start('operator')
    const host = await emptyHost(network, 1, install)
    // The test hosts' wrapper around Java overrides the heap.
    await host.must('rm /usr/local/bin/java; ln -sf /opt/java/bin/java /usr/bin/java')
    await operator.write(
      'zkops.yaml',
      `ensembles: {prod: {exec: '${SSH_EXEC}', servers: [{id: 1, host: zk1}]}}\n`,
      'admin',
    )
    const { type, undo } = operatorShell(operator)
    await type('zkops config generate --profile dev --inventory zkops.yaml --install --execute')
    const original = await commandLine(host)
    const output = await type(
      `zkops roll config --heap 200m --jvm-flag -Da=b --unset-jvm-flag -XX:MaxGCPauseMillis ${SINGLE}`,
    )
    expect(output).toMatch(/^JVM flags of server 1:\n( {2}.*\n)* {2}-Xmx: \w+ → 200m$/m)
    const words = (await commandLine(host)).join(' ')
    expect([await heapOf(host), words.includes('-Da=b'), words.includes('MaxGCPause')]).toEqual([
      expect.stringMatching(/-Xmx200m$/),
      true,
      false,
    ])
    await undo(output, '--execute')
    expect(await commandLine(host)).toEqual(original)
  })

  test("is refused, also for a profile, if exec cannot read the unit's files", TIMEOUT, async () => {
    await using ensemble = await deployLayout('ansible', { members: 1 })
    const generated = await ensemble.zkops(
      'config generate --profile small --ram 1GiB --inventory zkops.yaml --output tuned --execute',
    )
    await ensemble.host(1).must('chown root: /etc/sysconfig/zookeeper; chmod 600 /etc/sysconfig/zookeeper')
    await ensemble.host(1).must('chown -R zksvc /etc/zookeeper; echo "zksvc ALL=NOPASSWD: ALL" >>/etc/sudoers')
    await ensemble.writeInventory({
      exec: SSH_EXEC.replace('sudo -n', 'sudo -n runuser -u zksvc --'),
      restart: 'sudo -n systemctl restart zookeeper',
    })
    const denied = expect.stringContaining('cannot read /etc/sysconfig/zookeeper')
    const { refused } = await roll(ensemble, `config --heap 256m ${SINGLE}`, 5)
    expect(refused).toMatchObject({ code: 'refused.not-writable', why: denied })
    const profile = `${/zkops roll config .*/.exec(generated.stdout)![0]} --execute`
    expect((await roll(ensemble, profile, 5)).refused).toMatchObject({ why: denied })
    const { findings } = await roll(ensemble, `${profile} --accept heap --accept untested-start`)
    expect(findings).toContainEqual(expect.objectContaining({ code: 'roll.heap-not-applied', message: denied }))
  })

  test('comes with a profile for an adopted ensemble', TIMEOUT, async () => {
    await using ensemble = await deployLayout('debian', { members: 1 })
    const generated = await ensemble.zkops(
      'config generate --profile small --ram 1GiB --inventory zkops.yaml --output tuned --execute',
    )
    const heap = /-Xmx\w+/.exec(await ensemble.operator.read('/home/admin/tuned/1/java.env'))![0]
    await roll(ensemble, `${/zkops roll config .*/.exec(generated.stdout)![0]} --execute`)
    expect([await heapOf(ensemble.host(1)), heap]).toEqual([heap, expect.not.stringContaining('192')])
  })
})
