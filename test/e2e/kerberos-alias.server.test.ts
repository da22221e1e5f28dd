/* One name for two real servers, each with its own principal. zkops gets a private /etc/hosts in a mount namespace. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { BIN } from '../helpers/cli/run.ts'
import { keytabLogin, startKdc } from '../helpers/programs/kdc.ts'
import { shouldTestWith } from '../helpers/programs/required.ts'
import { reservePorts } from '../helpers/servers/ports.ts'
import { scratch, startSecured } from '../helpers/servers/secured-ensemble.ts'

const WAIT = { timeout: 90_000, interval: 100 }
const HOSTS =
  '127.0.0.1 localhost\n127.0.0.11 zk1.example.test zk.example.test\n127.0.0.12 zk2.example.test zk.example.test\n'
const canRun = shouldTestWith('kinit') && spawnSync('unshare', ['-rm', 'true']).status === 0

/** Makes a server reachable at `host`. Returns the function that takes it away. */
async function forward(host: string, port: number, target: string): Promise<() => void> {
  const sockets: Socket[] = []
  const server = createServer((near) => {
    const far = connect(Number(target.split(':')[1]), '127.0.0.1')
    for (const socket of [near, far]) sockets.push(socket.on('error', () => {}))
    near.pipe(far).pipe(near)
  })
  await once(server.listen(port, host), 'listening')
  const close = (): void => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
  onTestFinished(close)
  return close
}

test.runIf(canRun)(
  'Kerberos uses the principal of the address that each connection reaches',
  { timeout: 300_000 },
  async () => {
    const files = scratch()
    await using kdc = await startKdc(join(files.path, 'kdc'))
    const start = (name: string) => {
      const principal = `zookeeper/${name}.example.test`
      const jaas = files.write(
        `${name}.jaas`,
        keytabLogin('Server', principal, kdc.keytab(principal, `${name}.keytab`)),
      )
      return startSecured(scratch(), {
        version: '3.9.7',
        settings: [
          'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
          'sessionRequireClientSASLAuth=true',
        ],
        jvmFlags: [`-Djava.security.auth.login.config=${jaas}`, `-Djava.security.krb5.conf=${kdc.config}`],
      })
    }
    await using first = await start('zk1')
    await using second = await start('zk2')
    const [port] = (await reservePorts(1)) as [number]
    const removeSecond = await forward('127.0.0.12', port, second.connect)
    // By default the Kerberos library resolves names too.
    const config = files.write('krb5.conf', readFileSync(kdc.config, 'utf8').replace(/^(dns_canon|rdns).*\n/gm, ''))
    const jaas = files.write('ops.jaas', keytabLogin('Client', 'ops', kdc.keytab('ops', 'ops.keytab')))
    const watch = [
      BIN,
      'znode',
      'watch',
      '/',
      '--connect',
      `zk.example.test:${port}`,
      '--jaas',
      jaas,
      '--timeout',
      '60s',
    ]
    const script = 'mount --bind "$0" /etc/hosts && exec "$@"'
    const child = spawn(
      'unshare',
      ['-rm', 'sh', '-c', script, files.write('hosts', HOSTS), process.execPath, ...watch],
      {
        env: { ...process.env, KRB5_CONFIG: config, RESOLV_MULTI: 'on' },
      },
    )
    onTestFinished(() => void child.kill())
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk))
    await expect.poll(() => output, WAIT).toMatch(/exists|error/)
    await forward('127.0.0.11', port, first.connect)
    removeSecond()
    await expect.poll(() => output, WAIT).toMatch(/reconnected to|opened a new session|error/)
    expect(output).not.toContain('error')
  },
)
