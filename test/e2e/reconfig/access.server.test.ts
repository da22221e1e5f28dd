/* Membership changes on ensembles that are reached without a login, through forwarded ports, or only with TLS. */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { createCertificates, tlsProperties } from '../../helpers/certificates/client-tls.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { guideRunner } from '../../helpers/servers/add-member-guide.ts'
import { type Deployment, startDeployment } from '../../helpers/servers/deployment.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

vi.setConfig({ testTimeout: 600_000 })

const OPEN = { reconfigEnabled: true, standaloneEnabled: false, skipACL: 'yes' }

async function forward({ clientHost, ports }: ReturnType<Deployment['member']>): Promise<string> {
  const server = createServer((near) => {
    const far = connect(ports.client, clientHost)
    near.on('error', () => far.destroy()).pipe(far)
    far.on('error', () => near.destroy()).pipe(near)
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

test.runIf(FULL)('skipACL needs no login, and a joiner is found among forwarded ports', async () => {
  await using deployment = await startDeployment({ layout: 'partly-reachable', properties: OPEN })
  const { run, undo, voters, startJoiner } = guideRunner(deployment)
  const { host, clientHost, ports, dir, dataDir } = deployment.member(4)
  const entry = `server.4=${host}:${ports.quorum}:${ports.election}`
  const target = `--connect ${(await Promise.all([1, 2, 3, 4].map(deployment.member).map(forward))).join(',')}`
  const down = await run(`zkops reconfig add '${entry};${ports.client}' ${target}`, 5)
  expect(down).toMatch(new RegExp(`joiner 4 .*${host}:${ports.client}`))

  await run(
    `zkops config joiner --id 4 --server ${entry} --from 1/zoo.cfg --conf-dir ${dir} --data-dir ${dataDir} --output joiner4 --execute`,
  )
  // Like the members, the joiner serves clients at an address that its entry does not reveal.
  await run(
    `sed -i 's/;.*//' joiner4/zoo.cfg.dynamic; printf 'clientPort=${ports.client}\\nclientPortAddress=${clientHost}\\n' >> joiner4/zoo.cfg`,
  )
  await startJoiner(4)
  await deployment.serving(4)
  const added = await run(`zkops reconfig add ${entry} --accept no-client-part ${target} --execute --verbose`)
  expect(added).toContain('on 4 of 4 members')
  await undo(added)
  expect(await voters(target)).toEqual([1, 2, 3])
})

test.runIf(FULL).each(['no', 'a loopback'])(
  'a TLS ensemble grows by a server with %s plaintext port',
  async (plaintext) => {
    await using deployment = await startDeployment({ members: 1, properties: OPEN })
    const { run, undo, startJoiner } = guideRunner(deployment)
    const certificates = await createCertificates(deployment.dir)
    const first = deployment.member(1)
    const tls = {
      ...tlsProperties(certificates, first.ports.client),
      secureClientPortAddress: first.host,
      'ssl.hostnameVerification': false,
    }
    await deployment.stop(1)
    const kept = readFileSync(first.config, 'utf8').replace(/^clientPort.*\n/gm, '')
    writeFileSync(
      first.config,
      kept +
        Object.entries(tls)
          .map(([key, value]) => `${key}=${value}\n`)
          .join(''),
    )
    await deployment.start(1)

    const { host, ports, dir, dataDir } = deployment.member(2)
    const entry = `'server.2=${host}:${ports.quorum}:${ports.election}${plaintext === 'no' ? '' : `;127.0.0.1:${ports.client}`}'`
    await run(
      `zkops config joiner --id 2 --server ${entry} --from 1/zoo.cfg --conf-dir ${dir} --data-dir ${dataDir} --output joiner2 --execute`,
    )
    await startJoiner(2)
    const target = `--connect ${first.connect} --tls-ca ca.pem --tls-cert client.crt --tls-key client.key --tls-servername localhost`
    await vi.waitFor(() => run(`zkops reconfig add ${entry} ${target} --dry-run`), { timeout: 90_000, interval: 2000 })
    expect(await run(`zkops reconfig add ${entry} ${target} --execute --verbose`)).toContain('verified: POST2')
    await undo(await run(`zkops reconfig remove 2 ${target} --execute`))
  },
)

test('the write of the verification is not checked if an ACL forbids the lock and its parent', async () => {
  await using ensemble = await startEnsemble({ members: 3, observers: 1 })
  const { connect } = ensemble
  const auth = { scheme: 'digest', credentials: `super:${(await ensemble.password()).trim()}` }
  await withSession({ connect, auth, timeoutMs: 30_000 }, async (session) => {
    await session.setAcl('/zookeeper/config', [{ perms: 3, scheme: 'world', id: 'anyone' }])
    await session.setAcl('/', [{ perms: 1, scheme: 'world', id: 'anyone' }])
  })
  const { exitCode, stdout } = await zkops(['reconfig', 'remove', '4', '--connect', connect, '--execute', '--json'])
  expect(exitCode, stdout).toBe(0)
  const unchecked = JSON.parse(stdout).verified.filter(({ ok }) => ok === null)
  expect(unchecked.map(({ check }) => check.split(' ')[0])).toEqual(expect.arrayContaining(['PRE9', 'POST2']))
})
