/* Containers of one name on two real engines. Inventories, journals and printed commands stay with their engine. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { containersServe, SMALL_JVM, shareConnections, startEngineHost } from '../../helpers/hosts/engine.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type Network, startNetwork } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const TIMEOUT_MS = 600_000
const OPTIONS = { timeout: TIMEOUT_MS }
const RELEASE = '3.9.5'

/** The local engine is on zk1. Each server has a znode /engine with the name of its host. */
async function startEngines(network: Network, engine: 'docker' | 'podman'): Promise<readonly Host[]> {
  const start = async (name: 'zk1' | 'zk2'): Promise<Host> => {
    const host = await startEngineHost(network, name, { engine, releases: [RELEASE] })
    const options = `--name zookeeper --network host -e JVMFLAGS='-Xmx80m ${SMALL_JVM}'`
    await host.must(`${engine} run -d ${options} zookeeper:${RELEASE}`)
    await containersServe(host, ['zookeeper'], engine)
    await host.must(`zkops create /engine ${name} -c localhost --execute`)
    return host
  }
  return Promise.all([start('zk1'), start('zk2')])
}

describeInFull('two Docker engines', () => {
  const REMOTE = 'DOCKER_HOST=ssh://admin@zk2'
  let network: Network
  let hosts: readonly Host[]
  const type = (line: string, exitCode?: number) => operatorShell(hosts[0]!).type(line, exitCode)
  const engineOf = async (variables: string, target: string) =>
    /^zk\d/m.exec(await type(`${variables} zkops get /engine ${target}`))?.[0]

  beforeAll(async () => {
    network = await startNetwork()
    hosts = await startEngines(network, 'docker')
    await type('docker context create far --docker host=ssh://zk2')
    await shareConnections(hosts[0]!)
  }, TIMEOUT_MS)
  afterAll(() => network?.[Symbol.asyncDispose]())

  test('an inventory keeps its engine, whatever the environment selects later', OPTIONS, async () => {
    await type(`${REMOTE} zkops init docker://zookeeper --inventory remote.yaml --execute`)
    await type('zkops init docker://zookeeper --inventory local.yaml --execute')

    expect(await engineOf('', '--inventory remote.yaml')).toBe('zk2')
    expect(await engineOf(REMOTE, '--inventory local.yaml')).toBe('zk1')
    expect(await engineOf('DOCKER_CONTEXT=far', '--inventory local.yaml')).toBe('zk1')
  })

  test('a printed undo keeps its engine', OPTIONS, async () => {
    const output = await type(`${REMOTE} zkops set /engine changed -c docker://zookeeper --execute`)
    await operatorShell(hosts[0]!).undo(output, '--execute')
    expect(await type('zkops get /engine -c zk2')).toContain('zk2')
  })

  test('--exec and a journal keep the engine', OPTIONS, async () => {
    const startTimes = () =>
      Promise.all(hosts.map((host) => host.must('docker inspect -f {{.State.StartedAt}} zookeeper')))
    const [local, remote] = await startTimes()
    const roll = 'zkops roll restart -c docker://zookeeper --accept downtime --execute'
    await type(`${REMOTE} ${roll} --exec 'test -e ready && docker restart zookeeper'`, 6)

    const refusal = await type('touch ready; zkops roll resume -c docker://zookeeper --execute', 5)
    await type(`zkops roll resume --execute ${/with: (--connect .*)/.exec(refusal)![1]}`)
    const after = await startTimes()
    expect(after[0]).toBe(local)
    expect(after[1]).not.toBe(remote)
  })

  test('an inventory of 0.7.0 still follows DOCKER_HOST, until init runs again', OPTIONS, async () => {
    const server = '{id: 1, host: localhost, exec: docker --context default exec -i zookeeper sh -c}'
    await hosts[0]!.write('old.yaml', `ensembles: {main: {via: exec, servers: [${server}]}}\n`, 'admin')
    expect([await engineOf('', '--inventory old.yaml'), await engineOf(REMOTE, '--inventory old.yaml')]).toEqual([
      'zk1',
      'zk2',
    ])

    await type(`${REMOTE} zkops init docker://zookeeper --inventory old.yaml --ensemble main --execute`)
    expect(await engineOf('', '--inventory old.yaml')).toBe('zk2')
  })

  test('a container without Compose is not restarted for an upgrade', OPTIONS, async () => {
    const refusal = await type('zkops upgrade --to 3.9.7 -c docker://zookeeper --accept downtime --execute', 5)
    expect(refusal).toMatch(/Change the image.*--volumes-from.*--exec COMMAND/s)
  })

  test('an inventory keeps the certificates of a tcp engine', OPTIONS, async () => {
    await type(`mkdir 'my certs' && cd 'my certs' && openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem \
      -subj /CN=zk2 -addext subjectAltName=DNS:zk2 && cp cert.pem ca.pem && scp *.pem zk2:`)
    const tls = '--tlsverify --tlscacert /home/admin/ca.pem --tlscert /home/admin/cert.pem --tlskey /home/admin/key.pem'
    await hosts[1]!.must(`echo 'DOCKER_OPTS="-H tcp://192.0.2.2:2376 ${tls}"' >/etc/default/docker &&
      systemctl restart docker && docker start zookeeper`)
    await containersServe(hosts[1]!, ['zookeeper'])
    const variables = "DOCKER_HOST=tcp://zk2:2376 DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH='my certs'"
    await type(`${variables} zkops init docker://zookeeper --inventory tls.yaml --execute`)

    expect(await engineOf('cd /;', '--inventory ~/tls.yaml')).toBe('zk2')
    // No option turns off the TLS of the environment, so the local engine is not reached. Neither is the other one.
    await type(`${variables} zkops get /engine --inventory local.yaml`, 4)
  })
})

describeInFull('two Podman engines', () => {
  test('an inventory and a printed undo keep their engine', OPTIONS, async () => {
    await using network = await startNetwork()
    const [local, remote] = await startEngines(network, 'podman')
    await remote!.must('systemctl start podman.socket && chmod 755 /run/podman && chown admin /run/podman/podman.sock')
    await local!.must('cp -r /home/admin/.ssh . && ssh-keyscan zk2 >.ssh/known_hosts')
    const url = 'ssh://admin@zk2:22/run/podman/podman.sock'
    const byHost = `CONTAINER_HOST=${url} CONTAINER_SSHKEY=.ssh/id_ed25519`
    await local!.must(`podman system connection add --identity /root/.ssh/id_ed25519 far ${url}`)

    const cases = [
      ['', byHost, 'zk1'],
      [byHost, '', 'zk2'],
      ['CONTAINER_CONNECTION=far', '', 'zk2'],
    ]
    for (const [i, [before, later, engine]] of cases.entries()) {
      await local!.must(`${before} zkops init podman://zookeeper --inventory ${i}.yaml --execute`)
      expect(await local!.must(`${later} zkops get /engine --inventory ${i}.yaml`)).toContain(engine)
    }

    const output = await local!.must(`${byHost} zkops set /engine changed -c podman://zookeeper --execute`)
    await local!.must(`${/^undo with: (.*)$/m.exec(output)![1]} --execute`)
    expect(await local!.must('zkops get /engine -c zk2')).toContain('zk2')

    for (const command of ['upgrade --to 3.9.7', 'heap 96m']) {
      const { exitCode, stdout, stderr } = await local!.run(
        `zkops ${command} --inventory 0.yaml --accept downtime --execute`,
      )
      expect([exitCode, stdout + stderr]).toEqual([5, expect.stringContaining('needs new containers')])
    }
  })
})
