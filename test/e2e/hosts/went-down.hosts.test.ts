/* The diagnosis answers the question that brought the operator, on real servers, units, containers and pods. */

import { expect, test } from 'vitest'
import { installRelease } from '../../../src/sandbox/install.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { containersServe, SMALL_JVM, startEngineHost } from '../../helpers/hosts/engine.ts'
import { startSavedChart } from '../../helpers/hosts/kubernetes/saved-chart.ts'
import { RELEASES_DIR, startNetwork } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const OPTIONS = { timeout: 900_000 }
const DOCTOR = 'zkops doctor --collect'
const commandIn = (output: string, label: string): string => new RegExp(`${label}: (.*)`).exec(output)![1]!

describeInFull('what brought the operator', () => {
  test('an expired session and a full heap are named', OPTIONS, async () => {
    const setHeap = (size: string): string => `sed -i 's/-Xmx[0-9]*m/-Xmx${size}/' /opt/zookeeper/conf/java.env`
    await using ensemble = await deployLayout('forking')
    const host = ensemble.host(3)
    const { type } = operatorShell(ensemble.operator)
    expect(await type(DOCTOR)).not.toContain('Latest')

    await host.must(`(echo create -e /broker; sleep 60) | /opt/zookeeper/bin/zkCli.sh -timeout 6000 >/tmp/client 2>&1 &
      until grep -q '^Created' /tmp/client; do sleep 1; done
      kill -9 $(pgrep -u root -x java)`)
    await type('while zkops get /broker -c zk1; do sleep 1; done')
    const expiry = await type(DOCTOR)
    expect(expiry).toMatch(/^Latest expired session: .* UTC; 0x\w+; not heard from for 6\.0 s\./m)
    expect(await type(commandIn(expiry, 'For what it owned, run'))).toContain('/broker')

    await host.must(`${setHeap('24m')} && systemctl restart zk`)
    await ensemble.serving()
    // The next process has room for the data.
    await host.must(setHeap('192m'))
    await type(`head -c 1000000 /dev/urandom >value
      for i in $(seq 24); do zkops create /big$i --file value -c zk1 --execute || exit; done`)
    await until(
      'systemd has restarted the server',
      async () => Number(await host.must('systemctl show -P NRestarts zk')) > 0,
    )
    await ensemble.serving()
    const output = await type(DOCTOR, 1)
    expect(output).toMatch(/is over\n.*server 3 ran out of heap, as the heap dump \/opt\/\S+\/java_pid\d+\.hprof shows/)
    expect(output).toMatch(/killed with SIGKILL.*probably from diagnose\.out-of-memory/)
  })

  test('a container that is back, and one that has no zoo.cfg', OPTIONS, async () => {
    await using network = await startNetwork()
    const host = await startEngineHost(network, 'zk1', { releases: ['3.9.5'] })
    const { type } = operatorShell(host)
    const options = `-d --restart always --network host -e JVMFLAGS='-Xmx80m ${SMALL_JVM}'`
    await host.must(`docker run ${options} --name broken --cap-drop CHOWN zookeeper:3.9.5`)
    await until('it loops', async () => Number(await host.must('docker inspect -f {{.RestartCount}} broken')) > 2)
    for (const command of ['doctor', 'logs']) {
      const failure = await type(`zkops ${command} -c docker://broken`, 4)
      expect(failure).toMatch(/container broken .*restarts\).*chown: .*Operation not permitted/)
      expect(await type(commandIn(failure, 'For the whole log, run'))).toContain('Operation not permitted')
    }

    const volumes = '-v data:/data -v datalog:/datalog'
    await host.must(`docker rm -f broken && docker run ${options} ${volumes} --name zk zookeeper:3.9.5`)
    await containersServe(host, ['zk'])
    const doctor = 'zkops doctor -c docker://zk'
    expect(await type(doctor)).not.toContain('Latest')
    await host.must('kill -9 $(docker inspect -f {{.State.Pid}} zk)')
    await containersServe(host, ['zk'])
    const output = await type(doctor, 1)
    expect(output).toContain('the engine has restarted container zk after an exit (1 restart)')
    expect(await type(commandIn(output, 'may have the exit code'))).toContain('exitCode=137')

    await host.must('docker restart -t 1 zk')
    await containersServe(host, ['zk'])
    expect(await type(doctor)).toMatch(/^Latest restart: .*not started by its restart policy/m)
  })

  test('a pod that was killed, and one that was replaced', OPTIONS, async () => {
    await using cluster = await startSavedChart()
    expect(await cluster.type(DOCTOR)).not.toContain('Latest restart')

    await cluster.type('kubectl delete pod zk-0')
    await cluster.serving()
    const replaced = await cluster.type(DOCTOR)
    expect(replaced).toMatch(/^Latest restart: .*server 1; pod zk-0 is new/m)
    await cluster.type(commandIn(replaced, 'for about an hour'))

    await (await cluster.pod('zk-1')).kill()
    await cluster.shows('pod zk-1', /1\/1 +Running +1 /)
    await cluster.serving()
    expect(await cluster.type(DOCTOR, 1)).toMatch(/is over\n.*server 2 .*exit code 137, 1 restart/)

    // The nodes enforce no memory limit, so the reason is a mock.
    const path = '/status/containerStatuses/0/lastState/terminated'
    const patch = JSON.stringify([{ op: 'replace', path, value: { reason: 'OOMKilled', exitCode: 137 } }])
    await cluster.type(`kubectl patch pod zk-1 --subresource=status --type=json -p '${patch}'`)
    const output = await cluster.type(DOCTOR, 1)
    expect(output).toMatch(
      /is over\n.*server 2 was killed by the OOM killer: .*\(OOMKilled, exit code 137, 1 restart\)/,
    )
  })

  test('a myid without a number is named, with the installed release', OPTIONS, async () => {
    await using ensemble = await deployLayout('debian')
    await ensemble.stop(1)
    await ensemble.host(1).must('echo "replace this text with the id" >/var/lib/zookeeper/myid')
    const output = await operatorShell(ensemble.operator).type(DOCTOR, 1)
    expect(output).toContain('ZooKeeper 3.8.0 rejects /var/lib/zookeeper/myid')
    expect(output).not.toContain('The file is')
  })

  test('the printed repair works after an upgrade from 3.4 without a snapshot', OPTIONS, async () => {
    const install = (release: string): string =>
      `rm -r /usr/share/java/kafka && mkdir /usr/share/java/kafka && cp $(find ${RELEASES_DIR}/${release}/ -name '*.jar') /usr/share/java/kafka`
    for (const release of ['3.4.14', '3.5.10']) await installRelease(release, { progress: noProgress })
    await using ensemble = await deployLayout('confluent', {
      prepare: async (host) => void (await host.must(install('3.4.14'))),
    })
    const { type } = operatorShell(ensemble.operator)
    await type('zkops create /kept value -c zk1 --execute')
    await ensemble.stop(1)
    await ensemble.host(1).must(install('3.5.10'))

    const output = await type(DOCTOR, 1)
    expect(output).toContain('data.no-snapshot')
    await type(`${/^ {2}1\. .*: (zkops data repair .*)/m.exec(output)![1]} --execute`)
    expect(await type('zkops get /kept -c zk1')).toContain('value')
  })
})
