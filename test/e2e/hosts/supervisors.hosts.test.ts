/* Stops and starts that zkops derives from the host, under the real systemd and with the real launchers. */
import { expect, test } from 'vitest'
import { damageLog } from '../../helpers/hosts/damage.ts'
import { deployLayout, type LayoutEnsemble } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { SITE_FLAG } from '../../helpers/hosts/deployments/layouts.ts'
import { deployDocker } from '../../helpers/hosts/docker.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const RESTART = 'roll restart --accept downtime --settle 0s'
const PID_FILE = '/var/lib/zookeeper/zookeeper_server.pid'
const SERVER = "$(pgrep -f '^[^ ]*java .*QuorumPeerMai[n]')"

/** Expects an exit code, and returns the output on one line. */
async function output(ensemble: Pick<LayoutEnsemble, 'zkops'>, args: string, expected = 0): Promise<string> {
  const { exitCode, stdout, stderr } = await ensemble.zkops(args)
  expect(exitCode, stdout + stderr).toBe(expected)
  return (stdout + stderr).replaceAll(/\s+/g, ' ')
}

/** The command line, account, directory, limits and variables of the server. */
const launchOf = (ensemble: LayoutEnsemble, id = 1): Promise<string> =>
  ensemble
    .host(id)
    .must(`cd /proc/${SERVER}; tr '\\0' '\\n' <cmdline; grep -E '^(Umask|Uid|Gid|Groups)' status; readlink cwd
    grep 'open files' limits; tr '\\0' '\\n' <environ | grep -vE '^(_|SHLVL|OLDPWD)=' | sort`)
    // zkops passes the same zoo.cfg in its one spelling.
    .then((launch) => launch.replace('/bin/../conf/zoo.cfg\n', '/conf/zoo.cfg\n'))

async function crash(ensemble: LayoutEnsemble, id = 1): Promise<void> {
  await ensemble.host(id).must(`kill -KILL ${SERVER}; while [ -n "${SERVER}" ]; do sleep 0.1; done`)
}

describeOnHosts('a server that an agent has started', () => {
  test('keeps its launch through a restart, and a stale pid file harms no other program', async () => {
    await using ensemble = await deployLayout('agent', { members: 1 })
    const host = ensemble.host(1)
    const agent = () => host.must('systemctl show -p MainPID agent')
    const before = { launch: await launchOf(ensemble), agent: await agent(), pid: await host.read(PID_FILE) }
    expect(await output(ensemble, `${RESTART} --execute`)).toMatch(/zkServer.sh --config \S+ start/)
    expect(await host.read(PID_FILE)).not.toBe(before.pid)
    expect(await launchOf(ensemble)).toBe(before.launch)
    expect(await agent()).toBe(before.agent)
    expect(await host.must(`grep ^0:: /proc/${SERVER}/cgroup`)).toMatch(/\/run-\w+\.scope$/m)
    expect(await host.must('ls /run /tmp')).not.toContain('zkops')

    await crash(ensemble)
    host.spawn(`echo $$ >${PID_FILE}; exec setpriv --reuid zoo sleep 1000`)
    const other = await until(
      'the other program runs',
      async () => (await host.run('pgrep -u zoo sleep')).stdout.trim() || false,
    )
    expect(await output(ensemble, 'diagnose --collect', 1)).toContain(`${PID_FILE} names another program`)
    expect(await output(ensemble, 'data repair --member 1 --execute')).toContain(`first removes ${PID_FILE}`)
    expect(await host.must(`ps -o user=,comm= -p ${other},${SERVER}`)).toMatch(/^(zoo +(sleep|java)\n){2}$/)
  })
})

describeInFull('a server that was started by hand', () => {
  test('returns with its launch if zkops is killed between the stop and the start', async () => {
    await using ensemble = await deployLayout('manual')
    const id = ensemble.ids.find((candidate) => candidate !== 3)!
    const host = ensemble.host(id)
    const before = await launchOf(ensemble, id)
    // The launcher hangs once, before it starts anything.
    await host.write(
      '/srv/apache-zookeeper-bin/conf/java.env',
      'if [ "$1" = start ] && mkdir /tmp/reached 2>/dev/null; then sleep 3; exit 1; fi\n',
    )
    const roll = ensemble.spawn(`roll restart --member ${id} --execute`)
    await until('the start has begun', () => host.has('/tmp/reached'))
    roll.kill()
    await roll.result
    expect(await output(ensemble, 'roll resume --execute')).toContain('the process that zkops has stopped')
    expect(await launchOf(ensemble, id)).toBe(before)
  })

  test('gets the flags of its peers after a crash', async () => {
    await using ensemble = await deployLayout('manual')
    await crash(ensemble, 2)
    expect(await output(ensemble, 'data repair --member 2 --execute')).toContain('as on the other members')
    const launch = await launchOf(ensemble, 2)
    expect(launch).toContain(SITE_FLAG)
    expect(launch.match(/^-Xmx.*/gm)!.at(-1)).toBe('-Xmx192m')
  })

  test('is left alone if it has a parent, or if its launcher would find no Java', async () => {
    await using ensemble = await deployLayout('manual', { members: 1 })
    const host = ensemble.host(1)
    await host.must('mv /usr/bin/java /usr/bin/old-java')
    expect(await output(ensemble, `${RESTART} --execute`, 5)).toContain('finds no Java')
    await host.must('mv /usr/bin/old-java /usr/bin/java')
    await ensemble.stop(1)
    host.spawn('exec runuser -u zoo -- /srv/apache-zookeeper-bin/bin/zkServer.sh start-foreground')
    await ensemble.serving()
    expect(await output(ensemble, `${RESTART} --execute`, 2)).toMatch(/child of runuser.*set restart/)
    expect(await ensemble.mode(1)).toBeDefined()
  })
})

describeInFull('a unit', () => {
  const BROKER = 'confluent-kafka.service'
  const brokerState = async (ensemble: LayoutEnsemble, id: number) =>
    (await ensemble.host(id).run(`systemctl is-active ${BROKER}`)).stdout.trim()

  test('gets its broker back after a repair with written commands, also if zkops is killed meanwhile', async () => {
    await using ensemble = await deployLayout('confluent')
    const host = ensemble.host(1)
    await ensemble.writeInventory({ restart: 'systemctl restart confluent-zookeeper' })
    // systemd forgets a stopped unit that is not enabled.
    await host.must(`systemctl disable ${BROKER}`)
    await damageLog(host, '/var/lib/zookeeper', (line) => ensemble.operator.must(line, { user: 'admin' }))
    const repair = ensemble.spawn('data repair --member 1 --execute')
    await until('the server has stopped', async () => (await ensemble.mode(1)) === undefined)
    repair.kill()
    await repair.result
    expect(await brokerState(ensemble, 1)).toBe('inactive')
    expect(await output(ensemble, 'data repair --member 1 --execute')).toContain(`then starts ${BROKER}`)
    expect(await brokerState(ensemble, 1)).toBe('active')
  })

  test('of a removed server is stopped and disabled, and its broker keeps running', async () => {
    await using ensemble = await deployLayout('confluent', { members: 4, reconfig: true })
    expect(await output(ensemble, 'reconfig remove 4 --stop --accept leader --execute')).toContain(
      `${BROKER} keeps running`,
    )
    const state = await ensemble.host(4).must('systemctl show -p MainPID,UnitFileState confluent-zookeeper')
    expect(state.split('\n').sort()).toEqual(['', 'MainPID=0', 'UnitFileState=disabled'])
    expect(await brokerState(ensemble, 4)).toBe('active')
  })

  test('whose broker does not return stops the roll', async () => {
    await using ensemble = await deployLayout('confluent', { members: 1 })
    await ensemble.host(1).write('/usr/bin/kafka-server-start', '#!/bin/sh\nexit 1\n')
    expect(await output(ensemble, `${RESTART} --execute`, 6)).toMatch(/confluent-kafka.service does not run again/)
  })

  test('is not stopped if its start would fail, and ends the wait if it fails anyway', async () => {
    await using ensemble = await deployLayout('ansible', { members: 1 })
    const host = ensemble.host(1)
    await host.must('mv /etc/sysconfig/zookeeper /root/environment')
    expect(await output(ensemble, `${RESTART} --execute`, 5)).toContain(
      'lacks the environment file /etc/sysconfig/zookeeper',
    )
    await host.must('mv /root/environment /etc/sysconfig/zookeeper')

    await ensemble.writeInventory({ exec: 'ssh {host}' })
    expect(await output(ensemble, `${RESTART} --execute`, 2)).toMatch(/only root can see its process.*Run: .* --sudo/)
    await output(ensemble, `${RESTART} --dry-run --sudo`)
    await host.must("sed -i '/^admin/s|ALL$|/usr/bin/systemctl stop zookeeper|' /etc/sudoers")
    await ensemble.writeInventory({
      exec: 'ssh {host}',
      stop: 'sudo systemctl stop zookeeper',
      start: 'sudo systemctl start zookeeper',
    })
    expect(await output(ensemble, `${RESTART} --execute`, 5)).toContain('but not its start')
    expect(await ensemble.mode(1)).toBeDefined()

    await host.must("echo 'admin ALL=(ALL:ALL) NOPASSWD: ALL' >>/etc/sudoers")
    await ensemble.writeInventory()
    await host.write('/etc/systemd/system/zookeeper.service.d/20.conf', '[Service]\nWorkingDirectory=/missing\n')
    await host.must('systemctl daemon-reload')
    const failure = await output(ensemble, `${RESTART} --wait 1h --execute`, 6)
    expect(failure).toMatch(/exited during startup.*status=200\/CHDIR/)
  })
})

describeInFull('other supervisors', () => {
  test("Kafka's launcher is called again as it was", async () => {
    await using ensemble = await deployLayout('confluent', { members: 1 })
    await ensemble.stop(1)
    await ensemble
      .host(1)
      .must(`cd /tmp && KAFKA_HEAP_OPTS=-Xmx99m setpriv --reuid cp-kafka --regid confluent --init-groups \\
      zookeeper-server-start -daemon /etc/kafka/zookeeper.properties >/dev/null 2>&1`)
    await ensemble.serving()
    const before = await launchOf(ensemble)
    expect(await output(ensemble, `${RESTART} --execute`)).toContain('zookeeper-server-start -daemon')
    expect(await launchOf(ensemble)).toBe(before)
  })

  test("Debian's init script is used on a host that does not run systemd", async () => {
    await using ensemble = await deployLayout('debian', { members: 1 })
    const host = ensemble.host(1)
    await ensemble.stop(1)
    // Init scripts and zkops recognize systemd by this directory.
    await host.must('mv /run/systemd/system /run/systemd/hidden && /etc/init.d/zookeeper start >/dev/null 2>&1')
    await ensemble.serving()
    const before = await host.must(`echo ${SERVER}`)
    expect(await output(ensemble, `${RESTART} --execute`)).toContain('/etc/init.d/zookeeper stop')
    expect(await host.must(`echo ${SERVER}`)).not.toBe(before)
    expect(await host.must(`ps -o user= -p ${SERVER}`)).toMatch(/^zookeep/)
  })

  test('a container is restarted by its engine', async () => {
    await using ensemble = await deployDocker({ members: 1 })
    expect(await output(ensemble, `${RESTART} --execute`)).toContain('docker restart zk')
    expect(await ensemble.starts(1)).toBe(2)
  })

  test('the failed unit of a joiner ends the wait, with the end of its journal', async () => {
    await using ensemble = await deployLayout('ansible', { reconfig: true })
    const host = await ensemble.addHost(4)
    await host.write(
      '/run/systemd/system/service.d/fault.conf',
      '[Service]\nExecStartPost=/bin/sh -c "echo sabotaged; exit 3"\n',
    )
    const failure = await output(ensemble, 'reconfig add server.4=zk4 --install --wait 1h --execute', 6)
    expect(failure).toMatch(/The end of its journal:.* sabotaged/)
  })
})
