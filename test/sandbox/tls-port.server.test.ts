/* A standalone server answers on its plaintext port before it opens its TLS port. A slow login widens that interval. */
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { locate } from '../../src/sandbox/locate.ts'
import { noProgress } from '../../src/support/progress.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { compiled } from '../helpers/oracles/zookeeper.ts'
import { startEnsemble } from '../helpers/servers/ensemble.ts'
import { reservePorts } from '../helpers/servers/ports.ts'

const directory = mkdtempSync(join(tmpdir(), 'zkops-tls-port-'))
afterAll(() => rmSync(directory, { recursive: true }))
const jaas = join(directory, 'jaas.conf')
writeFileSync(jaas, 'Server { SlowLogin required; };')
const { version, classPath } = await locate({ version: '3.9', progress: noProgress })
const classes = await compiled('SlowLogin', version, classPath)

function startSlowly(zookeeper: string, secureClientPort: number) {
  const serverCnxnFactory = 'org.apache.zookeeper.server.NettyServerCnxnFactory'
  return startEnsemble({
    zookeeper,
    members: 0,
    properties: { secureClientPort, secureClientPortAddress: '127.0.0.1', serverCnxnFactory },
    jvmFlags: [`-Xbootclasspath/a:${classes}`, `-Djava.security.auth.login.config=${jaas}`],
  })
}

test.each(FULL ? ['3.5', '3.8', '3.9', '3.10'] : ['3.9'])('up and start wait for the TLS port on %s', async (line) => {
  const [port, editedPort] = await reservePorts(2)
  await using sandbox = await startSlowly(line, port!)
  const { logFile, config } = sandbox.status.servers[0]!
  const bindings = () => readFileSync(logFile, 'utf8').split(`binding to port /127.0.0.1:${port}`).length - 1
  expect(bindings()).toBe(1)
  await sandbox.kill()
  await sandbox.start()
  expect(bindings()).toBe(2)

  // The running server has not read this port, so there is nothing to wait for.
  appendFileSync(config, `secureClientPort=${editedPort}\n`)
  expect((await sandbox.start()).servers).toMatchObject([{ state: 'standalone' }])
})

test('up fails if the TLS port is in use', async () => {
  const [port] = await reservePorts(1)
  const listener = createServer().listen(port, '127.0.0.1')
  onTestFinished(() => void listener.close())
  await once(listener, 'listening')
  await expect(startSlowly('3.9', port!).then((sandbox) => sandbox.down())).rejects.toMatchObject({
    code: 'server.start-failed',
    hint: expect.stringContaining('Address already in use'),
  })
})

test.runIf(FULL).each([
  ['3.4', 2281],
  ['3.9', 0],
])('%s does not open secureClientPort=%d, and up does not wait for it', async (line, port) => {
  await using sandbox = await startSlowly(line, port)
  expect(sandbox.status.servers).toMatchObject([{ state: 'standalone' }])
})
