/* zkops works with the ssh configuration that a person has. ssh and sshd are real. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, vi } from 'vitest'
import { RelayPool } from '../../../src/net/relay/pool.ts'
import { runScript } from '../../../src/net/remote/script.ts'
import { shutDown } from '../../../src/support/shutdown.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { testWith } from '../../helpers/programs/required.ts'
import { startSshd } from '../../helpers/programs/sshd.ts'

const test = testWith('sshd')
const signal = new AbortController().signal
const MEMBER = {
  id: 1,
  host: 'member',
  zone: null,
  dataDir: null,
  dataLogDir: null,
  config: null,
  pod: null,
  ordinal: 0,
}

beforeEach(() => void vi.stubEnv('SSH_ASKPASS_REQUIRE', 'never'))
afterEach(async () => {
  vi.unstubAllEnvs()
  await shutDown()
})

/** An sshd that also offers passwords, and a port for the relay that greets each connection. */
async function startHost(maxSessions = 10) {
  const directory = scratchDirectory()
  const file = (name: string) => join(directory, name)
  const settings = [`MaxSessions ${maxSessions}`, 'PasswordAuthentication yes']
  const sshd = await startSshd(directory, process.env.PATH!, { settings })
  const config = readFileSync(file('ssh_config'), 'utf8').replace('BatchMode yes\n', '')
  writeFileSync(file('ssh_config'), `${config}ControlPath ${directory}/user-%n\n`)
  const greeter = createServer((socket) => socket.once('data', () => socket.end('hello'))).listen(0, '127.0.0.1')
  await once(greeter, 'listening')
  const { port } = greeter.address() as AddressInfo
  const executor = { ...MEMBER, exec: `${sshd.ssh} {host}` }
  const relays = new RelayPool(executor, '127.0.0.1', 20_000)
  const ssh = (line: string) => promisify(execFile)('sh', ['-c', `exec ${sshd.ssh} ${line}`])
  return {
    port,
    ssh,
    logins: sshd.logins,
    log: () => readFileSync(file('log'), 'utf8'),
    configure: (...lines: string[]) => appendFileSync(file('ssh_config'), `${lines.join('\n')}\n`),
    connect: (name: string) => ssh(`-MNf ${name} </dev/null >/dev/null 2>&1`),
    /** From now on, a login needs something that zkops does not have. */
    removeKey: () => renameSync(file('user'), file('removed')),
    /** Takes one session of the user's connection, as an interactive login does. */
    async occupy() {
      const child = spawn('sh', ['-c', `exec ${sshd.ssh} member cat`])
      await once(child.stdout, 'data')
      return () => once(child.stdin.end(), 'close')
    },
    async run(script: string, options = {}) {
      const { stdout, failure } = await runScript(executor, script, { signal, ...options })
      return failure?.message ?? String(stdout)
    },
    async greeting() {
      const socket = await relays.connect(port, 'request', signal)
      socket.write('hi')
      return text(socket)
    },
    async [Symbol.asyncDispose]() {
      for (const name of ['member', 'jump']) await ssh(`-O exit ${name}`).catch(() => {})
      greeter.close()
      await sshd[Symbol.asyncDispose]()
    },
  }
}

for (const isBorrowed of [false, true]) {
  test(`settings for interactive logins are ignored on ${isBorrowed ? "the user's" : 'its own'} connection`, async () => {
    await using host = await startHost()
    if (isBorrowed) await host.connect('member')
    host.configure(
      ...['RemoteCommand tmux attach', 'RequestTTY force', 'PermitLocalCommand yes', 'LocalCommand echo local'],
      ...[`LocalForward 127.0.0.1:${host.port} 127.0.0.1:${host.port}`, 'ExitOnForwardFailure yes'],
      ...['SessionType none', 'StdinNull yes', 'ForkAfterAuthentication yes'],
    )
    expect(await host.run('head -c 4', { input: 'a\r\n\x03' })).toBe('a\r\n\x03')
    expect([await host.greeting(), host.logins()]).toEqual(['hello', 1])
  })
}

test('no empty password is tried, also on a jump host', async () => {
  await using host = await startHost()
  host.removeKey()
  expect(await host.run('true')).toContain('Permission denied')
  host.configure('Host member', 'ProxyJump jump')
  expect(await host.run('true')).toContain('Connection closed')
  await expect.poll(() => host.log().match(/closed by authenticating user/g)).toHaveLength(2)
  expect(host.log()).not.toMatch(/^Failed /m)
})

test("the user's connection to a jump host is used, and goes on", async () => {
  await using host = await startHost()
  await host.connect('jump')
  host.configure('Host member', 'ProxyJump jump')
  expect([await host.run('printf ok'), host.logins()]).toEqual(['ok', 2])
  await shutDown()
  await host.ssh('jump true')
  expect(host.logins()).toBe(2)
})

test("scripts and the relay take turns on the last free session of the user's connection", async () => {
  await using host = await startHost(2)
  await host.connect('member')
  host.removeKey()
  const leave = await host.occupy()
  expect(await host.greeting()).toBe('hello')
  expect(host.log()).not.toContain('authenticating user')

  const scripts = ['a', 'b', 'c'].map((input) => host.run('head -c 1', { input }))
  expect(await Promise.all([...scripts, host.greeting()])).toEqual(['a', 'b', 'c', 'hello'])
  await shutDown()
  expect(host.log().match(/authenticating user/g)).toHaveLength(1)
  await host.ssh('-O check member')
  await leave()
})

test("zkops logs in once if the user's connection is full, and otherwise says what it has waited for", async () => {
  await using host = await startHost(1)
  await host.connect('member')
  const leave = await host.occupy()
  expect([await host.run('printf ok'), host.logins()]).toEqual(['ok', 2])
  await shutDown()
  host.removeKey()
  expect(await host.run('true', { timeoutMs: 3000 })).toMatch(/did not finish .*MaxSessions/)
  await leave()
})

test('zkops logs in if the user ends the connection', async () => {
  await using host = await startHost()
  await host.connect('member')
  expect([await host.run('printf ok'), host.logins()]).toEqual(['ok', 1])
  // A command that prints the arguments of its own ssh is not taken for one that was refused.
  expect([await host.run("cat /proc/[0-9]*/cmdline | grep -ao 'ProxyCommand=[^&]*'"), host.logins()]).toEqual([
    expect.stringContaining('ProxyCommand=sh'),
    1,
  ])
  await host.ssh('-O exit member')
  expect([await host.run('printf ok'), await host.greeting(), host.logins()]).toEqual(['ok', 'hello', 2])
})
