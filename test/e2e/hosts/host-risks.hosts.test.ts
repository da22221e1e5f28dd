/* What systemd and the container engines know about a member reaches health, lint, doctor and the preflight. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { PROMETHEUS_PROVIDER } from '../../../src/config/prometheus.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { composeFile, containersServe, SMALL_JVM, startEngineHost } from '../../helpers/hosts/engine.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const TIMEOUT_MS = 600_000
const OPTIONS = { timeout: TIMEOUT_MS }
const ONLY = '--only not-enabled,heap-too-large,empty-dir,anonymous-volume,release-loses-data'

const printedCommand = (output: string): string => /run: sudo (systemctl .*\.service)/.exec(output)![1]!

describeOnHosts('a server under systemd', () => {
  let ensemble: HostEnsemble
  const output = async (args: string): Promise<string> => {
    const { stdout, stderr } = await ensemble.zkops(args)
    return stdout + stderr
  }
  beforeAll(async () => {
    ensemble = await deployEnsemble({ members: 1 })
  }, TIMEOUT_MS)
  afterAll(() => ensemble?.[Symbol.asyncDispose]())

  test('every review reports a unit that is not enabled and a heap above MemoryMax', OPTIONS, async () => {
    const host = ensemble.host(1)
    await host.must('systemctl disable zookeeper; systemctl set-property zookeeper MemoryMax=200M')
    const reviews = ['health', 'config lint --ensemble prod', 'doctor', 'roll restart --dry-run --accept downtime']
    const outputs = await Promise.all(reviews.map(output))
    for (const text of outputs) {
      expect(text).toContain('zookeeper.service is not enabled')
      expect(text).toMatch(/a heap of 128 MiB .* can have 200 MiB/)
    }

    await host.must(`${printedCommand(outputs[0]!)}; systemctl set-property zookeeper MemoryMax=2G`)
    expect(await ensemble.zkops(`health check ${ONLY}`)).toMatchObject({ exitCode: 0 })
  })

  test('a bind mount that was made by hand is reported until fstab has it', OPTIONS, async () => {
    const host = ensemble.host(1)
    await host.must('cp -a /var/lib/zookeeper /srv/data; mount --bind /srv/data /var/lib/zookeeper')
    const check = 'health check --only not-enabled'
    expect(await output(check)).toContain('/var/lib/zookeeper is neither in /etc/fstab nor a mount unit')
    await host.must("echo '/srv/data /var/lib/zookeeper none bind 0 0' >>/etc/fstab")
    expect(await ensemble.zkops(check)).toMatchObject({ exitCode: 0 })
    await host.must(': >/etc/fstab; umount -l /var/lib/zookeeper')
  })

  test.runIf(FULL)('a unit that is enabled only until the next boot is reported', OPTIONS, async () => {
    const host = ensemble.host(1)
    await host.must(`printf '[Install]\\nWantedBy=multi-user.target\\n' >>/etc/systemd/system/zookeeper.service
      systemctl disable zookeeper; systemctl enable --runtime zookeeper`)
    await host.must(printedCommand(await output(`health check ${ONLY}`)))
    expect(await host.must('systemctl is-enabled zookeeper')).toBe('enabled\n')
    expect(await ensemble.zkops(`health check ${ONLY}`)).toMatchObject({ exitCode: 0 })
  })
})

describeInFull('other installations', () => {
  test('a mounted zoo.cfg whose source was replaced', OPTIONS, async () => {
    await using ensemble = await deployEnsemble({ members: 1 })
    const host = ensemble.host(1)
    const check = 'health check --only restart-pending'
    await host.must('cp -p /etc/zookeeper/zoo.cfg /root; mount --bind /root/zoo.cfg /etc/zookeeper/zoo.cfg')
    expect(await ensemble.zkops(check)).toMatchObject({ exitCode: 0 })
    await host.must("sed -i 's/^initLimit=.*/& # raised/' /root/zoo.cfg")
    expect((await ensemble.zkops(check)).stdout).toMatch(/WARNING.*has been replaced or deleted/s)
  })

  test('a unit that was hardened, or whose program its user can no longer run', OPTIONS, async () => {
    await using ensemble = await deployLayout('forking', { members: 1 })
    const host = ensemble.host(1)
    const check = async (): Promise<string> => (await ensemble.zkops('health check --only next-start')).stdout
    const harden = async (paths: string): Promise<void> => {
      const dropIn = `[Service]\nProtectSystem=strict\nReadWritePaths=/opt/zookeeper/logs ${paths}\n`
      await host.write('/etc/systemd/system/zk.service.d/hardening.conf', dropIn)
      await host.must('systemctl daemon-reload')
    }

    await host.must('ln -s /data /storage; sleep 3')
    await harden('-/storage /tmp')
    expect(await check()).toContain('OK')
    await harden('-/data/other')
    expect(await check()).toMatch(/would not start: .*Read-only file system/)
    await harden('/data\n[Unit]\nRequires=consul.service')
    expect(await check()).toContain('it requires consul.service')
    await harden('/data')
    await host.must('chown root: /opt/zookeeper/bin; chmod 750 /opt/zookeeper/bin')
    expect(await check()).toMatch(/would not start: .*zkServer.sh: Permission denied/)
    expect((await host.run('systemctl restart zk')).exitCode).not.toBe(0)
  })

  test('an output file of zkServer.sh that logrotate has given to root', OPTIONS, async () => {
    await using ensemble = await deployLayout('forking', { members: 1 })
    const host = ensemble.host(1)
    const output = '/opt/zookeeper/logs/zookeeper-zk-server-zk1.out'
    await host.must(`mv ${output} ${output}.1 && install -m 644 -o zk /dev/null ${output}`)
    expect(await ensemble.zkops('health check --only next-start')).toMatchObject({ exitCode: 0 })

    await host.must(`chown root ${output}`)
    expect((await ensemble.zkops('health check --only next-start')).stdout).toMatch(/CRITICAL.*zkServer.sh cannot/s)
    expect(await ensemble.zkops('roll restart --dry-run --accept downtime')).toMatchObject({ exitCode: 5 })
    expect((await host.run('systemctl restart zk')).exitCode).not.toBe(0)
  })

  test("the generated unit of Debian's init script, and its class path", OPTIONS, async () => {
    await using ensemble = await deployLayout('debian', { members: 1 })
    const metrics = `roll config --set metricsProvider.className=${PROMETHEUS_PROVIDER} --accept downtime --dry-run`
    const { stdout, stderr } = await ensemble.zkops(metrics)
    expect(stdout + stderr).toContain('without zookeeper-prometheus-metrics')
    expect(await ensemble.zkops(`health check ${ONLY}`)).toMatchObject({ exitCode: 0 })
    await ensemble.host(1).must('systemctl disable zookeeper')
    await ensemble.host(1).must(printedCommand((await ensemble.zkops(`health check ${ONLY}`)).stdout))
    expect(await ensemble.zkops(`health check ${ONLY}`)).toMatchObject({ exitCode: 0 })
  })

  test('health and doctor name a release that loses data', OPTIONS, async () => {
    await using ensemble = await deployEnsemble({ members: 1, zookeeper: '3.9.3' })
    for (const command of ['health', 'doctor']) {
      expect((await ensemble.zkops(command)).stdout).toContain('3.9.3 can lose data')
    }
  })
})

describeInFull('containers of real engines', () => {
  const RELEASE = '3.9.5'
  const zkops = async (host: Host, args: string): Promise<string> => {
    const { stdout, stderr } = await host.run(`zkops ${args}`)
    return stdout + stderr
  }

  async function expectDown(host: Host, engine: string, [origin, , lost]: readonly string[]): Promise<void> {
    const health = `health -c ${engine}://${origin}`
    await host.must(`${engine} pause ${lost}`)
    // If the member was the leader, the others first have to notice its loss.
    await until('another member leads', async () =>
      /leading/.test(await zkops(host, `status -c ${engine}://${origin}`)),
    )
    const paused = await zkops(host, health)
    expect(paused).toMatch(new RegExp(`CRITICAL.*container ${lost} is paused`, 's'))
    await host.must(/Resume it: (.*)/.exec(paused)![1]!)

    await host.must(`${engine} kill ${lost}; ${engine} rm -f ${lost}`)
    expect(await zkops(host, health)).toMatch(/CRITICAL.*the container of server 3 \(.*\) does not exist/s)
    expect(await zkops(host, `doctor -c ${engine}://${origin}`)).toContain('does not exist')
  }

  test('Compose: a memory limit, an emptyDir, and a paused or removed container', OPTIONS, async () => {
    await using network = await startNetwork()
    const host = await startEngineHost(network, 'zk1', { releases: [RELEASE] })
    const containers = ['prod-zoo1-1', 'prod-zoo2-1', 'prod-zoo3-1']
    // Test hosts have no memory controller and no kubelet, so two directories stand in for what those would mount.
    const emptyDir = '/srv/pods/1/volumes/kubernetes.io~empty-dir/data'
    await host.must(`mkdir -p ${emptyDir} /srv/cgroup && echo ${64 * 2 ** 20} >/srv/cgroup/memory.max`)
    const compose = composeFile(3, RELEASE)
      .replaceAll('4lw.commands.whitelist=*', '')
      .replace('data2:/data', `${emptyDir}:/data\n      - /srv/cgroup:/sys/fs/cgroup`)
    await host.write('/srv/compose.yaml', compose)
    await host.must('docker compose -p prod -f /srv/compose.yaml up -d')
    await containersServe(host, containers)

    for (const command of ['health', 'config lint', 'doctor', 'roll restart --dry-run']) {
      const text = await zkops(host, `${command} -c docker://prod-zoo1-1`)
      expect(text).toContain('is on an emptyDir')
      expect(text).toMatch(/a heap of 80 MiB .* can have 64 MiB/)
    }
    await expectDown(host, 'docker', containers)
  })

  test('Podman on the network of the host: a paused or removed container', OPTIONS, async () => {
    await using network = await startNetwork()
    const host = await startEngineHost(network, 'zk1', { engine: 'podman', releases: [RELEASE] })
    const ids = [1, 2, 3]
    const servers = ids.map((id) => `server.${id}=127.0.0.1:288${id}:388${id};218${id}`).join(' ')
    for (const id of ids) {
      const variables = `-e ZOO_MY_ID=${id} -e ZOO_SERVERS='${servers}' -e ZOO_CFG_EXTRA=admin.enableServer=false -e JVMFLAGS='-Xmx80m ${SMALL_JVM}'`
      await host.must(`podman run -d --name zoo${id} --network host ${variables} zookeeper:${RELEASE}`)
    }
    await until('a leader is elected', async () => /leading/.test(await zkops(host, 'status -c podman://zoo1')))
    await expectDown(host, 'podman', ['zoo1', 'zoo2', 'zoo3'])
  })
})
