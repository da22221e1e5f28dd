/* Every command gives the same answer about a certificate or a login, and a real member confirms it. */

import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { SLACK_MS } from '../../../src/hosts/survey/next-start.ts'
import { loggedCause } from '../../../src/operations/diagnose/collect/since-restart.ts'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startDeployment } from '../../helpers/servers/deployment.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

const options = { timeout: 1_500_000 }

async function run(deployment, line: string) {
  const { stdout, stderr } = await deployment.zkops([...line.split(' '), '--json'])
  expect(stdout, stderr).toContain('"findings"')
  return JSON.parse(stdout)
}

const faults = ({ findings }) =>
  findings
    .filter(({ severity }) => severity !== 'info')
    .map(({ code, message }) => `${code} ${message}`)
    .join('\n')

test.runIf(FULL).for(['3.9.7', '3.10.0', '3.8.6'])(
  '%s: a renewed certificate without an address',
  options,
  async (zookeeper) => {
    using authority = createOpensslCa()
    await using deployment = await startDeployment({ zookeeper, members: 2, layout: 'loopback-clients' })
    await deployment.stop(1, 2)
    const reserved = await reservePorts(4)
    for (const { dir, config } of deployment.members) {
      writeFileSync(join(dir, 'key.pem'), authority.issue('localhost'))
      writeFileSync(join(dir, 'ca.pem'), authority.trustStore)
      const ports = (id: number) => reserved.slice(2 * id - 2, 2 * id).join(':')
      const entries = readFileSync(config, 'utf8').replace(
        /^server\.(\d)=[^;\n]*/gm,
        (_, id) => `server.${id}=localhost:${ports(id)}`,
      )
      writeFileSync(
        config,
        `${entries}sslQuorum=true\nssl.quorum.keyStore.location=${dir}/key.pem\nssl.quorum.trustStore.location=${dir}/ca.pem\n`,
      )
    }
    await deployment.start(1, 2)
    await deployment.serving()
    const servers = deployment.members.map(({ id, config, ports: { client } }) => {
      const [quorum, election] = reserved.slice(2 * id - 2)
      return { id, config, host: 'localhost', ports: { client, quorum, election } }
    })
    deployment.writeInventory({ servers })
    const sound = await run(deployment, 'health certs --timeout 60s')
    expect([faults(sound), sound.stores.length]).toEqual(['', 4])

    // The health check opens only a store that is newer than the process, and file times are whole seconds.
    await sleep(SLACK_MS + 1000)
    const { dir, config } = deployment.member(2)
    writeFileSync(join(dir, 'key.pem'), authority.issue('localhost', { address: null }))
    const answers = [
      faults(await run(deployment, 'health certs --timeout 60s')),
      faults(await run(deployment, 'health check --only next-start --timeout 60s')),
      faults(await run(deployment, `config lint ${config} --check-files --zookeeper ${zookeeper}`)),
      (await run(deployment, 'roll restart --accept downtime --dry-run --timeout 60s')).refused?.why ?? '',
    ]
    const isRejected = zookeeper !== '3.8.6'
    const rejections = answers.map((answer) => answer.includes('lists no IP address'))
    expect.soft(rejections, answers.join('\n--\n')).toEqual(answers.map(() => isRejected))
    await deployment.stop(2)
    await deployment.start(2)
    if (isRejected) {
      await expect.poll(() => deployment.log(2), { timeout: 180_000 }).toContain('SSLSocketImpl.startHandshake')
      expect(await deployment.mode(2)).toBeUndefined()
      await deployment.stop(1)
      appendFileSync(deployment.member(1).config, `${/--set ([\w.=]+)/.exec(answers[3])[1]}\n`)
      await deployment.start(1)
    }
    await deployment.serving()
  },
)

test.runIf(FULL)('a login that fips-mode blocks, and a client certificate that expires', options, async () => {
  using authority = createOpensslCa()
  const [server, ca, caller, jaas] = ['server.pem', 'ca.pem', 'ops.pem', 'jaas.conf'].map((name) =>
    join(scratchDirectory(), name),
  )
  writeFileSync(server, authority.issue('localhost'))
  writeFileSync(ca, authority.trustStore)
  writeFileSync(caller, authority.issue('ops', { expires: Date.now() + 5 * 86_400_000 }))
  writeFileSync(jaas, 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="secret"; };')
  const [secureClientPort] = await reservePorts(1)
  const properties = {
    secureClientPort,
    serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
    'ssl.keyStore.location': server,
    'ssl.trustStore.location': ca,
  }
  await using deployment = await startDeployment({ members: 0, properties })
  deployment.writeInventory()
  expect((await run(deployment, 'health certs --timeout 60s')).ports).toMatchObject([
    { port: secureClientPort, state: 'tls' },
  ])
  const tls = `--connect 127.0.0.1:${secureClientPort} --tls-ca ${ca} --tls-cert ${caller} --tls-key ${caller} --timeout 60s`
  for (const command of ['health certs', 'health check --only certificate-expiry'])
    expect.soft(faults(await run(deployment, `${command} ${tls}`))).toMatch(/CN=ops expires in 4 days.*of zkops/)

  const { dir, config } = deployment.member(1)
  writeFileSync(join(dir, 'java.env'), `SERVER_JVMFLAGS=-Djava.security.auth.login.config=${jaas}\n`)
  const provider = 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'
  const roll = `roll config --accept downtime --dry-run --timeout 60s --set ${provider}`
  const warning = 'clients cannot log in with DIGEST-MD5'
  expect.soft(faults(await run(deployment, roll))).toContain(warning)
  expect.soft(faults(await run(deployment, `${roll} --set fips-mode=false`))).not.toContain(warning)
  expect
    .soft((await run(deployment, `${roll} --set sessionRequireClientSASLAuth=true`)).refused?.why)
    .toContain(warning)
  appendFileSync(config, `${provider}\n`)
  const generate = `config generate --profile small --server zk1,zk2,zk3 --output ${dir}/new --dry-run --set ${provider}`
  for (const line of [`config lint ${config} --check-files`, 'health check --only next-start --timeout 60s', generate])
    expect.soft(faults(await run(deployment, line)), line).toContain(warning)

  await deployment.stop(1)
  const sinceMs = Date.now()
  await deployment.start(1)
  await deployment.serving()
  appendFileSync(
    jaas,
    'Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="app" password="secret"; };',
  )
  expect((await deployment.zkops(['znode', 'ls', '/', '--jaas', jaas, '--timeout', '60s'])).stderr).toContain(
    'fips-mode',
  )
  // The fault of the clients is in the log, but cannot keep a member from rejoining unless it has quorum SASL.
  const { target } = await findTarget({ inventory: deployment.writeInventory() })
  const cause = async () => (await loggedCause(target.servers[0], sinceMs, new AbortController().signal))?.code
  expect(await cause()).not.toBe('diagnose.sasl')
  appendFileSync(config, 'quorum.auth.enableSasl=true\n')
  expect(await cause()).toBe('diagnose.sasl')
})
