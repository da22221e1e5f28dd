/* Real servers, as another user of their host meets them. */
import { expect, test } from 'vitest'
import { superDigest } from '../../../src/config/super-digest.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { LAYOUTS, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { containersServe, startEngineHost } from '../../helpers/hosts/engine.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { PACKAGE, startNetwork } from '../../helpers/hosts/network.ts'
import { leakingChannels } from '../../helpers/hosts/other-user.ts'
import { installZooKeeper, serving } from '../../helpers/hosts/server.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'

const LIMIT = { timeout: 900_000 }
const PROFILES = ['dev', 'small', 'medium', 'large', 'observer', 'cross-dc']
const [VALUE, PASSWORD, STORE_PASSWORD] = ['pr0tected-value', 'sup3r-password', 'st0re-password']
const DIGEST = superDigest('super', PASSWORD)
const SECRETS = [VALUE, PASSWORD, STORE_PASSWORD, DIGEST]
const WITH_SECRETS = `--password-file password --set zookeeper.ssl.trustStore.password=${STORE_PASSWORD}`
const INVENTORY = "ensembles: {prod: {exec: 'sudo -n sh -c {command}', servers: [{id: 1, host: zk1}]}}"
const SMALL = '--ram 1GiB --heap 96m --set preAllocSize=1024'

const writePassword = (host: Host) => host.must(`umask 077; echo ${PASSWORD} >password`, { user: 'admin' })

async function storeValue(host: Host, target = '-c localhost:2181'): Promise<void> {
  const acl = `digest:${superDigest('app', PASSWORD)}:cdrwa`
  const login = '--auth-user app --password-file password --timeout 60s'
  await operatorShell(host).type(`zkops create /vault ${VALUE} --acl '${acl}' ${target} ${login} --execute`)
}

async function exposureCodes(host: Host, target = ''): Promise<readonly string[]> {
  const { stdout } = await host.run(`zkops config lint ${target} --json`)
  const codes = JSON.parse(stdout).findings.map(({ code }) => code.replace('config.', ''))
  return codes.filter((code) => /^admin-|-readable$|^secret-flag$/.test(code)).sort()
}

const CASES = PROFILES.flatMap((profile) =>
  Object.keys(LAYOUTS).flatMap((layout) => [true, false].map((hasSecrets) => ({ profile, layout, hasSecrets }))),
)
const SAMPLE = [
  { profile: 'dev', layout: "Apache's archive", hasSecrets: true },
  { profile: 'small', layout: "Apache's archive", hasSecrets: false },
]

describeOnHosts('another user of the host', () => {
  test.each(FULL ? CASES : SAMPLE)(
    'reads nothing of $profile on $layout (secrets: $hasSecrets), and the jobs work',
    LIMIT,
    async ({ profile, layout, hasSecrets }) => {
      await using network = await startNetwork()
      const host = await network.start('zk1', { zkops: PACKAGE })
      await host.must('userdel zookeeper; chmod 755 ~admin')
      await LAYOUTS[layout](host)
      const { type } = operatorShell(host)
      await writePassword(host)
      await host.write('zkops.yaml', INVENTORY, 'admin')

      const jobs = '--with timer --jobs health purge backup --repo /srv/backups --output out'
      const flags = `--profile ${profile} ${SMALL} ${hasSecrets ? WITH_SECRETS : ''} ${jobs}`
      await type(`zkops config generate ${flags} --inventory zkops.yaml --install --execute`)
      await storeValue(host)
      await host.must('install -d -o zookeeper /srv/backups')
      await host.must('zkops backup create /etc/zookeeper/zoo.cfg --repo /srv/backups', { user: 'zookeeper' })
      const installed = await type(`sudo sh out/1/install-job.sh zkops-purge.timer zkops-archive.service &&
        sudo sh out/timer/install-job.sh zkops-health-zookeeper.timer`)
      expect(installed.match(/^Installed /gm)).toHaveLength(3)
      const { findings } = JSON.parse(await type('zkops health check --json 2>/dev/null || :'))
      expect(findings.filter(({ code, severity }) => code === 'health.blind' && severity !== 'info')).toEqual([])

      expect(await leakingChannels(host, SECRETS)).toEqual([])
      expect(await exposureCodes(host)).toEqual([])
    },
  )

  test('reads a server with default settings, and lint reports each way', LIMIT, async () => {
    await using network = await startNetwork()
    const host = await network.start('zk1', { zkops: PACKAGE })
    await installZooKeeper(host, '3.9')
    const settings = ['dataDir=/srv/zk', 'clientPort=2181', 'preAllocSize=1024', 'admin.serverAddress=127.0.0.1']
    await host.write(
      '/opt/zookeeper/conf/zoo.cfg',
      [...settings, `DigestAuthenticationProvider.superDigest=${DIGEST}`, ''].join('\n'),
    )
    await host.must(`umask 022; chmod 644 /opt/zookeeper/conf/zoo.cfg; export ZOO_LOG_DIR=/srv/logs
      SERVER_JVMFLAGS=-Dzookeeper.ssl.trustStore.password=${STORE_PASSWORD} /opt/zookeeper/bin/zkServer.sh start`)
    await serving([host])
    await writePassword(host)
    await storeValue(host)

    expect(await leakingChannels(host, [VALUE])).toEqual(['files', 'AdminServer'])
    expect(await leakingChannels(host, [DIGEST])).toEqual(['files', 'AdminServer'])
    expect(await leakingChannels(host, [STORE_PASSWORD])).toContain('processes')
    const expected = ['admin-restore', 'admin-secrets', 'data-readable', 'secret-flag', 'world-readable']
    expect([...new Set(await exposureCodes(host))]).toEqual(expected)
    await host.write('zkops.yaml', INVENTORY)
    expect([...new Set(await exposureCodes(host, '--ensemble prod'))]).toEqual(expected)
  })
})

describeInFull('another user of a Docker host', () => {
  test.each(PROFILES)('reads nothing of %s under Compose', LIMIT, async (profile) => {
    await using network = await startNetwork()
    const host = await startEngineHost(network, 'zk1', { releases: ['3.9.5'] })
    const { type } = operatorShell(host)
    await host.must('chmod 755 ~admin')
    await writePassword(host)
    const flags = `--profile ${profile} ${SMALL} ${WITH_SECRETS} --zookeeper 3.9.5 --server zoo1 --name orders`
    await type(`zkops config generate ${flags} --with compose --output out --execute`)
    // The reason for the MTU is in files/engine/install.sh. Compose adopts a network that has its labels.
    const labels = '--label com.docker.compose.project=orders --label com.docker.compose.network=default'
    await type(`docker network create -o com.docker.network.driver.mtu=1200 ${labels} orders_default && cd out/compose &&
      docker compose run --rm --no-deps -e INITIALIZE=yes orders-1 true && docker compose up --detach`)
    await containersServe(host, ['orders-1'])
    await storeValue(host, '-c docker://orders-1')

    expect(await leakingChannels(host, SECRETS)).toEqual([])
  })
})
