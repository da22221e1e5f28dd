/* Live commands against real servers that require SASL, Kerberos or TLS, with the files that a Java client takes. */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { createCertificates, type TestCertificates } from '../helpers/certificates/client-tls.ts'
import type { CliResult } from '../helpers/cli/run.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { keytabLogin, REALM, startKdc } from '../helpers/programs/kdc.ts'
import { testWith } from '../helpers/programs/required.ts'
import { scenarioReleases } from '../helpers/runner/sample.ts'
import { type Scratch, type SecuredEnsemble, scratch, startSecured } from '../helpers/servers/secured-ensemble.ts'

vi.setConfig({ testTimeout: 300_000 })

const PASSWORD = 'sasl-pässword-5520'
const STORE_PASSWORD = 'store-password-7731'
const SECRETS = ['ssword-5520', STORE_PASSWORD, 'wrong-password']
const SASL = 'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'
const ENFORCE = ['enforce.auth.enabled=true', 'enforce.auth.schemes=sasl']
const DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required'

function succeeded({ exitCode, stdout, stderr }: CliResult): string {
  expect(exitCode, stdout + stderr).toBe(0)
  return stdout
}

function failed({ exitCode, stdout, stderr }: CliResult, code: number, cause: RegExp): void {
  expect((stdout + stderr).replace(/\s+/g, ' ')).toMatch(cause)
  expect(exitCode).toBe(code)
}

/** Reports, reads, runs the canary and, from 3.5 on, adds a member. */
async function operate(
  files: Scratch,
  ensemble: SecuredEnsemble,
  flags: readonly string[],
  version: string,
): Promise<void> {
  const json = async (...args: string[]) => JSON.parse(succeeded(await ensemble.zkops([...args, ...flags, '--json'])))
  const isOld = version.startsWith('3.4')
  expect((await json('ensemble', 'status')).members).toMatchObject([{ state: isOld ? 'standalone' : 'leading' }])
  // Other rules, such as latency and certificate expiry, depend on the machine and on the test certificates.
  const health = JSON.parse((await ensemble.zkops(['health', 'check', ...flags, '--json'])).stdout)
  expect(health).toMatchObject({ hasQuorum: true, unseenVoters: 0, moreVoters: false })
  expect(health.checks).toContainEqual({ code: 'health.member-down', status: 'ok' })
  expect(health.checks).toContainEqual({ code: 'health.tls-mismatch', status: 'ok' })
  const canary = await ensemble.zkops(['health', 'canary', ...flags, '--json'])
  expect(JSON.parse(canary.stdout), canary.stderr).toMatchObject({ members: [{ ok: true, rounds: 1 }] })
  const data = succeeded(await ensemble.zkops(['znode', 'get', isOld ? '/zookeeper' : '/zookeeper/config', ...flags]))
  if (isOld) return
  expect(data).toContain('server.1=')
  const entry = await ensemble.startJoiner()
  const added = await ensemble.zkops(['reconfig', 'add', entry, ...flags, '--execute'])
  expect(succeeded(added) + added.stderr).toMatch(new RegExp(`zkops reconfig remove 2 .*${flags[0]}`))
  expect(succeeded(await ensemble.zkops(['znode', 'get', '/zookeeper/config', ...flags]))).toContain(entry)
  expect(succeeded(await ensemble.zkops(['reconfig', 'show', ...flags]))).toContain('2 of 2 members agree')
  const stored = readdirSync(join(files.path, 'state'), { recursive: true, withFileTypes: true }).filter((one) =>
    one.isFile(),
  )
  const text = stored.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8')).join('\n')
  expect(text).toContain('zkopsJournal')
  for (const secret of [...SECRETS, 'PRIVATE KEY']) expect(text).not.toContain(secret)
}

function digestFiles(files: Scratch): { readonly jvmFlags: readonly string[]; readonly jaas: string } {
  const server = files.write('server.jaas', `Server { ${DIGEST} user_ops="${PASSWORD}" user_app="${PASSWORD}"; };`)
  return {
    jvmFlags: [`-Djava.security.auth.login.config=${server}`, '-Dzookeeper.superUser=ops'],
    jaas: digestLogin(files, 'ops', PASSWORD),
  }
}

const digestLogin = (files: Scratch, user: string, password: string): string =>
  files.write(
    `${user}-${password.length}.jaas`,
    `// A broker's file\nKafkaClient { a.B required username="x" password="y"; };\nClient { ${DIGEST} username="${user}" password="${password}"; };`,
  )

const tlsSettings = ({ ca, server }: TestCertificates): readonly string[] => [
  'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
  'authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider',
  `ssl.keyStore.location=${server}`,
  `ssl.trustStore.location=${ca}`,
]

const DIGEST_SETUPS: readonly (readonly [version: string, settings: readonly string[]])[] = [
  ['3.9.7', [...ENFORCE, 'fips-mode=false']],
  ['3.4.14', ['requireClientAuthScheme=sasl']],
  ['3.5.10', ['sessionRequireClientSASLAuth=true']],
  ['3.6.4', ['sessionRequireClientSASLAuth=true']],
  ['3.7.2', ENFORCE],
  ['3.8.6', ['requireClientAuthScheme=sasl']],
]

test.each(DIGEST_SETUPS.slice(0, FULL ? undefined : 1))('DIGEST-MD5 on %s', async (version, settings) => {
  const files = scratch()
  const { jvmFlags, jaas } = digestFiles(files)
  await using ensemble = await startSecured(files, {
    version,
    settings: [SASL, ...settings],
    jvmFlags,
    secrets: SECRETS,
  })
  const wrong = ['--jaas', digestLogin(files, 'ops', 'wrong-password')]
  for (const command of ['ensemble status', 'health check', 'health canary', 'znode get /zookeeper']) {
    failed(await ensemble.zkops([...command.split(' '), ...wrong]), 4, /DIGEST-MD5 login .* failed: .*credentials/)
  }
  failed(await ensemble.zkops(['health', 'check', '--format', 'nagios', ...wrong]), 3, /UNKNOWN.*credentials/)
  if (!settings[0]!.startsWith('require')) failed(await ensemble.zkops(['znode', 'ls', '/']), 4, /--jaas/)
  const chroot = ['znode', 'ls', '/', '--connect', `${ensemble.connect}/kafka`, '--jaas', jaas, '--timeout', '30s']
  failed(
    await ensemble.zkops(chroot),
    3,
    /the chroot \/kafka does not exist.*znode ls \/ --connect localhost:\d+ --jaas/,
  )
  expect(succeeded(await ensemble.zkops(['znode', 'ls', '/'], { jaas }))).toContain('zookeeper')
  const byName = ['--auth-user', 'ops', '--auth-scheme', 'sasl']
  succeeded(await ensemble.zkops(['znode', 'ls', '/', ...byName], {}, { ZKOPS_PASSWORD: PASSWORD }))
  failed(await ensemble.zkops(['status', ...byName], {}, { ZKOPS_PASSWORD: 'wrong-password' }), 4, /DIGEST-MD5 login/)
  const exported = { CLIENT_JVMFLAGS: `-Djava.security.auth.login.config=${jaas}` }
  const byPort = ['znode', 'ls', '/', '--connect', ensemble.connect, '--timeout', '30s']
  succeeded(await ensemble.zkops(byPort, {}, exported))
  await operate(files, ensemble, ['--jaas', jaas], version)
  if (version.startsWith('3.4')) return
  const unprivileged = await ensemble.zkops([
    'reconfig',
    'remove',
    '2',
    '--jaas',
    digestLogin(files, 'app', PASSWORD),
    '--execute',
  ])
  failed(unprivileged, 5, /no write access to \/zookeeper\/config\. Log in as the SASL user/)
})

test.runIf(FULL)('mutual TLS without a plaintext port, with the stores of keytool', async () => {
  const files = scratch()
  const certificates = await createCertificates(files.path)
  const run = (command: string): Buffer => {
    const [program, ...args] = command.split(' ')
    return execFileSync(program!, args, { cwd: files.path, stdio: 'pipe' })
  }
  run(`openssl pkcs12 -export -in client.crt -inkey client.key -name ops -out ops.p12 -passout pass:${STORE_PASSWORD}`)
  const from = `-srckeystore ops.p12 -srcstorepass ${STORE_PASSWORD} -srcalias ops`
  run(
    `keytool -importkeystore ${from} -destkeystore ops.jks -deststoretype JKS -deststorepass ${STORE_PASSWORD} -destkeypass key-password`,
  )
  for (const store of ['trust.jks -storetype JKS', 'trust.p12 -storetype PKCS12']) {
    run(`keytool -importcert -noprompt -alias ca -file ca.pem -storepass ${STORE_PASSWORD} -keystore ${store}`)
  }
  const properties = (name: string, lines: readonly string[]): readonly string[] => [
    '--client-config',
    files.write(name, lines.map((line) => `zookeeper.${line}\n`).join('')),
  ]
  const trust = ['ssl.trustStore.location=trust.p12', `ssl.trustStore.password=${STORE_PASSWORD}`]
  const key = ['ssl.keyStore.location=ops.p12', `ssl.keyStore.password=${STORE_PASSWORD}`]
  const zkCli = properties('zk.properties', ['client.secure=true', ...key, ...trust])
  const jks = [
    'ssl.keystore.location=ops.jks',
    `ssl.keystore.password=${STORE_PASSWORD}`,
    'ssl.truststore.location=trust.jks',
  ]
  const kafka = properties('kafka.properties', [
    'ssl.client.enable=true',
    ...jks,
    'ssl.key.password=key-password',
    'ssl.protocol=TLSv1.2',
  ])
  await using ensemble = await startSecured(files, {
    version: '3.9.7',
    tlsOnly: true,
    secrets: SECRETS,
    settings: [...tlsSettings(certificates), 'ssl.enabledProtocols=TLSv1.3'],
    jvmFlags: ['-Dzookeeper.X509AuthenticationProvider.superUser=CN=client'],
  })
  const list = (flags: readonly string[]): Promise<CliResult> => ensemble.zkops(['znode', 'ls', '/', ...flags])
  expect(succeeded(await list(kafka))).toContain('zookeeper')
  const certs = await ensemble.zkops(['health', 'certs', '--connect', ensemble.connect, '--timeout', '30s'])
  expect(certs.stdout).toContain('1 of 1 ports present certificates')
  failed(await list(properties('a', jks)), 3, /the private key has another password/)
  failed(
    await list(properties('b', [...jks, 'ssl.truststore.password=wrong-password'])),
    3,
    /trust\.jks: the password is incorrect/,
  )
  failed(await list(properties('e', [...key, ...trust, 'ssl.enabledProtocols=TLSv1.2'])), 4, /TLS version/)
  const otherName = ['--tls-servername', 'other.example.org']
  failed(await list([...zkCli, ...otherName]), 4, /other\.example\.org/)
  succeeded(await list([...properties('c', [...key, ...trust, 'ssl.hostnameVerification=false']), ...otherName]))
  const untrusted = [...key, 'ssl.trustStore.location=other.pem', 'ssl.hostnameVerification=false']
  failed(await list(properties('d', untrusted)), 4, /TLS with .* failed/)
  const byConfig = await ensemble.zkops([
    'ensemble',
    'status',
    '--config',
    ensemble.config,
    ...zkCli,
    '--timeout',
    '30s',
    '--json',
  ])
  expect(JSON.parse(succeeded(byConfig)).members).toMatchObject([{ state: 'leading' }])
  const init = ['config', 'inventory', 'init', '--config', ensemble.config, '--inventory', 'new.yaml', '--execute']
  succeeded(await ensemble.zkops([...init, ...zkCli]))
  expect(succeeded(await list(['--inventory', 'new.yaml', '--timeout', '30s']))).toContain('zookeeper')
  await grantToCertificate(files, ensemble, zkCli)
  await operate(files, ensemble, zkCli, '3.9.7')
})

/** Follows the hints from the name that openssl prints by default to an ACL that lets the tenant in. */
async function grantToCertificate(
  files: Scratch,
  ensemble: SecuredEnsemble,
  superuser: readonly string[],
): Promise<void> {
  const shell = (command: string): string =>
    execFileSync('sh', ['-c', command], { cwd: files.path, encoding: 'utf8', stdio: 'pipe' })
  const subjectFrom = (command: string): string => shell(command).replace('subject=', '').trim()
  const znode = (...args: string[]) => ensemble.zkops(['znode', ...args, ...superuser, '--execute'])
  const tenant = ['--tls-ca', 'ca.pem', '--tls-cert', 'app.crt', '--tls-key', 'client.key']
  shell(
    'openssl req -x509 -utf8 -key client.key -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE -subj "/O=Müller, Inc./CN=app" -out app.crt',
  )
  const printed = subjectFrom('openssl x509 -noout -subject -nameopt oneline -in app.crt')
  const refused = await znode('create', '/billing', 'b', '--acl', `x509:${printed}:r`)
  failed(refused, 2, /no client can present/)
  const subject = subjectFrom(/openssl .*/.exec(refused.stderr)![0].replace('CERTIFICATE', 'app.crt'))
  succeeded(await znode('create', '/billing', 'b', '--acl', 'x509:CN=client:cdrwa'))
  const denied = await ensemble.zkops(['znode', 'get', '/billing', ...tenant])
  expect([denied.exitCode, denied.stderr]).toEqual([3, expect.stringContaining(`x509:${subject}`)])
  succeeded(await znode('setacl', '/billing', '--add', `x509:${subject}:r`))
  expect(succeeded(await ensemble.zkops(['znode', 'get', '/billing', ...tenant]))).toBe('b')

  succeeded(await znode('create', '/open'))
  succeeded(await ensemble.zkops(['znode', 'export', '/open', '--output', 'open.jsonl', ...superuser]))
  expect(succeeded(await znode('import', 'open.jsonl', '--to', '/billing/a/b'))).toContain(
    'world:anyone gets cdrwa on the new znode /billing/a/b, which is more than it has on /billing.',
  )
}

test.runIf(FULL)('DIGEST-MD5 inside TLS, without a client certificate', async () => {
  const files = scratch()
  const certificates = await createCertificates(files.path)
  const { jvmFlags, jaas } = digestFiles(files)
  const settings = [...tlsSettings(certificates), 'ssl.clientAuth=none', SASL, ...ENFORCE]
  await using ensemble = await startSecured(files, {
    version: '3.8.6',
    tlsOnly: true,
    settings,
    jvmFlags,
    secrets: SECRETS,
  })
  const config = files.write(
    'client.properties',
    'zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location=ca.pem\n',
  )
  await operate(files, ensemble, ['--client-config', config, '--jaas', jaas], '3.8.6')
})

// Outside the full tier, kerberos-alias.server.test.ts logs in with Kerberos.
testWith('kinit').each(scenarioReleases(['3.4.14', '3.9.7'], []))('Kerberos on %s', async (version) => {
  const files = scratch()
  await using kdc = await startKdc(join(files.path, 'kdc'))
  const server = keytabLogin('Server', 'zookeeper/localhost', kdc.keytab('zookeeper/localhost', 'zookeeper.keytab'))
  const keytab = kdc.keytab('ops', 'ops.keytab')
  await using ensemble = await startSecured(files, {
    version,
    settings: [SASL, ...ENFORCE],
    jvmFlags: [
      `-Djava.security.auth.login.config=${files.write('server.jaas', server)}`,
      `-Djava.security.krb5.conf=${kdc.config}`,
      `-Dzookeeper.superUser=ops@${REALM}`,
    ],
    env: { KRB5_CONFIG: kdc.config, KRB5CCNAME: join(files.path, 'no-tickets') },
  })
  const cache = files.write(
    'cache.jaas',
    'Client { com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true; };',
  )
  failed(await ensemble.zkops(['ensemble', 'status', '--jaas', cache]), 4, /no ticket.*kinit/)
  const byAddress = ['--connect', ensemble.connect.replace('localhost', '127.0.0.1'), '--timeout', '30s']
  const env = { KRB5CCNAME: kdc.kinit('ops', keytab) }
  expect(succeeded(await ensemble.zkops(['znode', 'ls', '/', '--jaas', cache, ...byAddress], {}, env))).toContain(
    'zookeeper',
  )
  failed(await ensemble.zkops(['znode', 'ls', '/', '--jaas', digestLogin(files, 'ops', PASSWORD)]), 4, /DIGEST-MD5/)
  await operate(files, ensemble, ['--jaas', files.write('ops.jaas', keytabLogin('Client', 'ops', keytab))], version)
})

test.runIf(FULL)('an AdminServer with HTTPS beside a plaintext client port without SASL', async () => {
  const files = scratch()
  const { ca, otherCa, server } = await createCertificates(files.path)
  await using ensemble = await startSecured(files, {
    version: '3.9.7',
    adminServer: true,
    secrets: SECRETS,
    settings: [
      'admin.forceHttps=true',
      `ssl.quorum.keyStore.location=${server}`,
      `ssl.quorum.trustStore.location=${ca}`,
      'skipACL=yes',
    ],
  })
  const via = async (flags: readonly string[], fields: object = {}): Promise<string> =>
    JSON.parse(succeeded(await ensemble.zkops(['ensemble', 'status', '--json', ...flags], fields))).members[0].via
  expect(await via(['--admin-tls-ca', ca])).toBe('admin')
  expect(await via([], { admin: { tls: { ca: 'ca.pem' } } })).toBe('admin')
  const stores = files.write('admin.properties', 'zookeeper.ssl.trustStore.location=ca.pem\n')
  expect(await via(['--admin-client-config', stores])).toBe('admin')
  for (const flags of [[], ['--admin-tls-ca', otherCa]]) {
    const { findings } = JSON.parse((await ensemble.zkops(['health', 'check', '--json', ...flags])).stdout)
    expect(findings).toContainEqual(
      expect.objectContaining({ code: 'health.blind', remedy: expect.stringContaining('--admin-tls-ca') }),
    )
  }
  const jaas = digestLogin(files, 'ops', PASSWORD)
  failed(await ensemble.zkops(['health', 'check', '--jaas', jaas]), 4, /SASL is not enabled on the server/)
  await operate(files, ensemble, ['--admin-tls-ca', ca], '3.9.7')
})
