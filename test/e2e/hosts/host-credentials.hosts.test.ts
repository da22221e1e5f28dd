/* Secured ensembles whose java.env lets zkCli.sh connect, used without any file of the operator. */
import { expect, test } from 'vitest'
import { quoted } from '../../../src/support/shell-words.ts'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { CLIENT_STORES, installClientStores, REQUIRED_SASL } from '../../helpers/hosts/client-tls.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { deployEnsemble } from '../../helpers/hosts/ensemble.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { WITHOUT_PLAIN_PORT } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const ADDRESS = '-c ssh://zk1 --sudo'
const SECRET = 'client-secret-4417'
const ZKCLI = 'ZOOCFGDIR=/etc/zookeeper /opt/zookeeper/bin/zkCli.sh'
const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required'

const AUDIT = '/var/log/zookeeper/audit.log'
const AUDIT_LOGGER = `<appender name="AUDIT" class="ch.qos.logback.core.FileAppender"><file>${AUDIT}</file><encoder><pattern>%d{ISO8601} %m%n</pattern></encoder></appender><logger name="org.apache.zookeeper.audit.Slf4jAuditLogger" level="INFO" additivity="false"><appender-ref ref="AUDIT"/></logger>`

/** Runs a line in a pseudo-terminal. */
const atTerminal = (line: string): string => `NO_COLOR=1 COLUMNS=400 script -qec ${quoted(line)} /dev/null`
const javaEnv = (host: Host, flags: readonly string[]): Promise<void> =>
  host.write('/etc/zookeeper/java.env', `export CLIENT_JVMFLAGS="${flags.map((flag) => `-D${flag}`).join(' ')}"\n`)
const lastCommand = (output: string): string => [...output.matchAll(/run: (.*)$/gim)].at(-1)![1]!

async function expectNoSecrets(operator: Host): Promise<void> {
  const { stdout } = await operator.run(`grep -rlsa -e ${SECRET} ~admin /tmp`)
  expect(stdout).toBe('')
}

type Shell = ReturnType<typeof operatorShell>

/** For servers that also accept anonymous sessions. Only the user ops may access /private. */
async function checkTerminal(member: Shell, operator: Shell): Promise<void> {
  const loggedIn = /Using the client settings of zkCli.sh in .*SASL user ops.*value/s
  expect(await member.type(atTerminal('zkops get /private'))).toMatch(loggedIn)
  expect(await member.type(atTerminal('zkops get /private -c localhost:2181'))).toMatch(loggedIn)
  expect(await operator.type(atTerminal('zkops get /private -c ssh://zk1'))).toMatch(loggedIn)
  expect(await member.type(atTerminal('zkops get /private --no-host-credentials'), 3)).not.toContain('run:')
  await member.type(atTerminal('ZKOPS_HOST_CREDENTIALS=0 zkops get /private'), 3)
  expect(await member.type('ZKOPS_HOST_CREDENTIALS=1 zkops get /private')).toContain('value')
  const shell = "printf 'addauth digest a:b\\nwhoami\\nget /private\\n' | zkops shell"
  expect(await member.type(atTerminal(shell))).toMatch(/sasl:ops.*value/s)
  expect(await member.type(atTerminal('zkops create /private/closed x -y'))).toContain('ACL of a protected ancestor')
  await member.type('zkops get /private/closed', 3)

  const deniedLines = [
    'create /private/new x --dry-run',
    'create /private/child x --dry-run',
    'create -s /private/job- x --dry-run',
    'put /private/a/b x -y',
    'rm /private/child -y',
    'rm /private -y',
    'set /private x --if-version 7 -y',
    'setAcl -r /private sasl:ops:cdrwa,sasl:reader:r -y',
    'setAcl /private auth::cdrwa -y',
  ]
  for (const line of deniedLines) {
    expect(await member.type(`zkops ${line}`, 5), line).toMatch(/no [A-Z]+ permission.*--host-credentials$/ms)
  }
}

describeInFull('the client settings of zkCli.sh', { timeout: 900_000 }, () => {
  test('open a TLS-only ensemble', async () => {
    using authority = createOpensslCa()
    const clientKey = authority.issue('ops')
    const flags = (keyStore: string, password: string): string[] => [
      'zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty',
      'zookeeper.client.secure=true',
      `zookeeper.ssl.keyStore.location=${keyStore}`,
      `zookeeper.ssl.keyStore.password=${password}`,
      `zookeeper.ssl.trustStore.location=${CLIENT_STORES['ssl.trustStore.location']}`,
    ]
    await using ensemble = await deployEnsemble({
      members: 2,
      memberZkops: PACKAGE,
      properties: {
        clientPort: undefined,
        secureClientPort: 2281,
        serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
        'audit.enable': true,
        ...CLIENT_STORES,
      },
      async prepare(host) {
        await installClientStores(host, authority)
        await host.must(`sed -i 's|</configuration>|${AUDIT_LOGGER}&|' /etc/zookeeper/logback.xml`)
        await host.must(
          `touch ${WITHOUT_PLAIN_PORT}; cd /etc/client-tls; chown zookeeper own.*; chmod 600 own.*; echo ${SECRET} >password
          printf %s "$KEY" >/tmp/ops.pem; openssl pkcs12 -export -in /tmp/ops.pem -passout pass:${SECRET} >ops.p12`,
          { env: { KEY: clientKey } },
        )
        await javaEnv(host, flags('/etc/client-tls/ops.p12', '$(cat /etc/client-tls/password)'))
      },
    })
    const [operator, member] = [operatorShell(ensemble.operator), operatorShell(ensemble.host(1))]
    await operator.type('rm zkops.yaml')
    await member.type(`${ZKCLI} -server zk1:2281 create /private value auth::cdrwa`)

    expect(await member.type('zkops get /private')).toMatch(
      /Using the client settings of zkCli.sh in \/etc\/zookeeper\/java.env \(key store \/etc\/client-tls\/ops.p12, /,
    )

    // Each member has audited its own client. At first, server 2 has had none.
    const history = `zkops log history /private --audit ${AUDIT}`
    expect(await member.type('sudo zkops history /private')).toContain(`add: --audit ${AUDIT}\n`)
    expect(await operator.type(`${history} ${ADDRESS}`)).toMatch(/audit: .*CN=ops/)
    await member.type(`${ZKCLI} -server zk2:2281 set /private value2`)
    await ensemble.onHosts([1, 2], `chmod 600 ${AUDIT}`)
    const partial = await member.type(`${history} --sudo`)
    expect(partial).toMatch(/server 2 is on another host/)
    expect(partial).toContain('audit: no match')
    expect((await member.type(lastCommand(partial))).match(/audit: .*CN=ops/g)).toHaveLength(2)
    await ensemble.host(2).must(`gzip <${AUDIT} >${AUDIT}.1.gz; : >${AUDIT}`)
    await ensemble.writeInventory({ exec: 'ssh {host}' })
    const unreadable = await operator.type(`${history} ${AUDIT}.1.gz`, 3)
    expect((await operator.type(lastCommand(unreadable))).match(/audit: .*CN=ops/g)).toHaveLength(2)
    await operator.type('rm zkops.yaml')

    // The AdminServers would answer in place of the client ports.
    await ensemble.onHosts(
      [1, 2],
      `nft 'add table inet t; add chain inet t c { type filter hook input priority 0; }; add rule inet t c tcp dport 8080 reject with tcp reset'`,
    )
    // The exit code is that of the warning about an even number of voters.
    expect(await member.type('zkops status', 1)).toMatch(/2 of 2 voters synced/)
    expect(await member.type(lastCommand(await member.type('zkops get /private -c zk2:2281', 4)))).toContain('value')
    expect(await member.type('. /etc/zookeeper/java.env; zkops get /private -c zk2:2281')).toContain('CLIENT_JVMFLAGS')
    expect((await ensemble.host(1).run('zkops health certs', { user: 'admin' })).stdout).toMatch(
      /--sudo.*own\.p12 +unreadable/s,
    )
    expect(await operator.type('zkops health certs -c zk2:2281')).toContain('1 of 1 ports present certificates')

    await ensemble.onHosts([1, 2], 'chmod 600 /etc/client-tls/ops.p12')
    const denied = await member.type('zkops get /private', 4)
    expect(denied).toMatch(/ops\.p12 on this host cannot be read: permission denied/)
    expect(await member.type(lastCommand(denied))).toContain('value')
    expect(await operator.type(`zkops get /private ${ADDRESS}`)).toMatch(
      /java.env on zk1 .*value|value.*java.env on zk1/s,
    )
    expect(await operator.type('zkops init ssh://zk1 --sudo --execute')).toMatch(/^ready: health checks, .*repairs/m)
    expect(await operator.type('zkops get /private')).toContain('value')
    await operator.type('rm zkops.yaml')

    await ensemble.host(1).must('cp /etc/client-tls/own.p12 /etc/client-tls/copy.p12')
    await javaEnv(ensemble.host(1), flags('/etc/client-tls/copy.p12', CLIENT_STORES['ssl.keyStore.password']))
    expect(await operator.type(`zkops ls / ${ADDRESS}`, 4)).toMatch(/copy\.p12 on zk1 has the server's own key/)
    expect(await operator.type(`zkops health certs ${ADDRESS}`)).toContain('2 of 2 ports present certificates')
    expect(await operator.type('zkops init ssh://zk1 --sudo --dry-run')).toMatch(/^ready: backups$/m)
    await expectNoSecrets(ensemble.operator)
  })

  test.each([false, true])('log in with SASL, which is required: %s', async (isRequired) => {
    const jaas = '/etc/zookeeper/client.jaas'
    const login = (password: string): string => `Client { ${MODULE} username="ops" password="${password}"; };\n`
    await using ensemble = await deployEnsemble({
      members: 1,
      memberZkops: PACKAGE,
      properties: { ...REQUIRED_SASL, 'enforce.auth.enabled': isRequired, standaloneEnabled: false },
      async prepare(host) {
        await host.write('/etc/zookeeper/server.jaas', `Server { ${MODULE} user_ops="${SECRET}"; };\n`)
        await host.write(jaas, login(SECRET))
        await javaEnv(host, [`java.security.auth.login.config=${jaas}`, 'zookeeper.fips-mode=false'])
        await host.must(
          'echo SERVER_JVMFLAGS=-Djava.security.auth.login.config=/etc/zookeeper/server.jaas >>/etc/zookeeper/java.env',
        )
      },
    })
    const [operator, member] = [operatorShell(ensemble.operator), operatorShell(ensemble.host(1))]
    await operator.type('rm zkops.yaml')
    await member.type(`${ZKCLI} create /private value sasl:ops:cdrwa`)
    /** Follows the advice if the first attempt is to be denied. */
    const read = async ({ type }: typeof member, line: string): Promise<string> =>
      type(isRequired ? line : lastCommand(await type(line, 3)))

    expect(await read(member, 'zkops get /private')).toContain('value')
    await member.type(`${ZKCLI} create /private/child value`)
    if (!isRequired) await checkTerminal(member, operator)
    await ensemble.host(1).must(`chmod 600 ${jaas}`)
    expect(await member.type('zkops status')).not.toContain('warning')
    const denied = await member.type('zkops get /private', isRequired ? 4 : 3)
    expect(await member.type(lastCommand(denied))).toContain('value')
    expect(await read(operator, `zkops get /private ${ADDRESS}`)).toContain('value')
    expect(await operator.type(`zkops get /private ${ADDRESS} --jaas ${jaas}`)).toContain('value')
    expect(await member.type(lastCommand(await member.type(`zkops get /private --jaas ${jaas}`, 3)))).toContain('value')
    expect(await operator.type(`zkops ls / ${ADDRESS} --jaas /etc/none`, 3)).toMatch(/on this machine.*on zk1/)
    if (!isRequired) {
      const refused = await operator.type(`zkops set /private other-value ${ADDRESS} --execute`, 5)
      await operator.type(lastCommand(refused))
    }

    // A file that only root may read is found through an inventory too.
    await ensemble.writeInventory({ exec: 'ssh {host}', jaas })
    expect(await operator.type(lastCommand(await operator.type('zkops get /private', 3)))).toContain('value')
    await ensemble.host(1).must(`umask 077; echo ${SECRET} >/etc/zookeeper/ops.password`)
    const password = '--auth-scheme sasl --auth-user ops --password-file /etc/zookeeper/ops.password'
    await operator.type(`rm zkops.yaml; zkops init ssh://zk1 --sudo --execute ${password}`)
    expect(await operator.type('zkops get /private && rm zkops.yaml')).toContain('value')

    const init = 'zkops init ssh://zk1 --sudo --execute'
    await operator.type(isRequired ? init : atTerminal(init))
    expect(await operator.type('cat zkops.yaml; zkops ls /private')).toContain('hostCredentials: true')
    await expectNoSecrets(ensemble.operator)

    // Commands that work without a login do not fail with one that nobody has asked for.
    await ensemble.host(1).write(jaas, login('outdated'))
    await member.type(atTerminal('sudo zkops status'))
    if (isRequired) {
      expect(await member.type('sudo zkops ls /', 4)).toContain('the server rejected the credentials')
      await member.type('sudo zkops status --host-credentials', 4)
    } else {
      expect(await member.type(atTerminal('sudo zkops ls /'))).toMatch(/Continuing without the login.*private/s)
      expect(await member.type(atTerminal('sudo zkops create /new --execute'), 5)).toContain('--no-host-credentials')
    }

    // A restart is what applies a changed password.
    await ensemble.host(1).write('/etc/zookeeper/server.jaas', `Server { ${MODULE} user_ops="outdated"; };\n`)
    await operator.type('zkops roll restart --accept downtime --settle 1s --execute')
    expect(await operator.type('zkops get /private')).toContain('value')
  })
})
