/* The commands of zkops share one login to a host. ssh and sshd are real, and the server is a mock. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { afterEach, expect, vi } from 'vitest'
import { throughExec } from '../../../src/net/remote/command.ts'
import { runCommand } from '../../../src/net/remote/run.ts'
import { runScript } from '../../../src/net/remote/script.ts'
import { shutDown } from '../../../src/support/shutdown.ts'
import { textOrEmptySync } from '../../../src/support/text-or-empty.ts'
import { BIN } from '../../helpers/cli/run.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { fakeMember, fakeResponses } from '../../helpers/mocks/fake-member.ts'
import { testWith } from '../../helpers/programs/required.ts'
import { startSshd } from '../../helpers/programs/sshd.ts'

const test = testWith('sshd')
const signal = new AbortController().signal
const VALUES = {
  id: 1,
  host: 'member',
  zone: null,
  dataDir: null,
  dataLogDir: null,
  config: null,
  pod: null,
  ordinal: 0,
}
const WAIT = { timeout: 20_000 }

afterEach(async () => {
  vi.unstubAllEnvs()
  await shutDown()
})

/** An sshd behind a proxy that counts connections. The user's configuration asks for shared connections. */
async function startHost() {
  const directory = scratchDirectory()
  const sshd = await startSshd(directory, process.env.PATH!)
  const config = join(directory, 'ssh_config')
  const port = Number(/^Port (\d+)/m.exec(readFileSync(config, 'utf8'))![1])
  const links: (readonly [Socket, Socket])[] = []
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ port, host: '127.0.0.1', noDelay: true })
    links.push([client, server])
    for (const socket of [client, server]) socket.on('error', () => {})
    client.pipe(server).pipe(client)
  }).listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  const own = [`Port ${(proxy.address() as AddressInfo).port}`, `HostKeyAlias [127.0.0.1]:${port}`]
  writeFileSync(config, `${own.join('\n')}\n${readFileSync(config, 'utf8')}`)
  appendFileSync(config, `ControlMaster auto\nControlPersist 30\nControlPath ${directory}/user-%n\n`)
  const temporary = join(directory, 't')
  mkdirSync(temporary)
  vi.stubEnv('TMPDIR', temporary)
  const reset = (): void => links.flat().forEach((socket) => void socket.destroy())
  return {
    directory,
    temporary,
    ssh: sshd.ssh,
    exec: `${sshd.ssh} {host}`,
    logins: () => links.length,
    reset,
    cut: () => links.flat().forEach((socket) => void socket.unpipe()),
    userSockets: () => readdirSync(directory).filter((name) => name.startsWith('user-')),
    /** The command lines of the ssh processes that use this host. */
    processes: () =>
      readdirSync('/proc')
        .map((pid) => textOrEmptySync(`/proc/${pid}/cmdline`))
        .filter((line) => line.includes(config) || line.includes(temporary)),
    async [Symbol.asyncDispose]() {
      reset()
      proxy.close()
      await sshd[Symbol.asyncDispose]()
    },
  }
}

async function echo(exec: string, script = 'echo ok', timeoutMs = 20_000): Promise<string> {
  const { stdout, failure } = await runCommand(throughExec(script, exec, VALUES), { signal, timeoutMs }).then(
    ({ stdout, stderr, exitCode }) => ({ stdout, failure: exitCode === 0 ? undefined : `${exitCode}: ${stderr}` }),
    (error) => ({ stdout: '', failure: error.code }),
  )
  return failure ?? /ok/.exec(String(stdout))?.[0] ?? String(stdout)
}

test('concurrent and later commands log in once, whatever exec says about sharing, and leave nothing', async () => {
  await using host = await startHost()
  const { ssh, directory } = host
  const forms = [
    host.exec,
    `env A=b timeout 60 nice ${ssh} -MT -S ${directory}/user-s {host} -o ControlMaster=yes sh -c {command}`,
  ]
  for (const [i, exec] of forms.entries()) {
    expect(await Promise.all([1, 2, 3].map(() => echo(exec)))).toEqual(['ok', 'ok', 'ok'])
    const { stdout } = await runScript({ ...VALUES, exec }, 'head -c 5', { signal, input: 'input' })
    expect(String(stdout)).toBe('input')
    expect(host.logins()).toBe(i + 1)
  }
  await shutDown()
  expect([host.processes(), readdirSync(host.temporary), host.userSockets()]).toEqual([[], [], []])
})

test('jump hosts get one login each, and leave no shared connection', async () => {
  await using host = await startHost()
  const forms = [
    [`${host.ssh} -J first,second {host}`, 3],
    [`${host.ssh} -o 'ProxyCommand=${host.ssh} -W %h:%p first' {host}`, 5],
  ] as const
  for (const [exec, logins] of forms) {
    expect([await echo(exec), await echo(exec), host.logins()]).toEqual(['ok', 'ok', logins])
  }
  await shutDown()
  expect(host.userSockets()).toEqual([])
  await expect.poll(host.processes, WAIT).toEqual([])
})

test("commands beyond sshd's MaxSessions log in by themselves", async () => {
  await using host = await startHost()
  const gate = `mktemp ${host.directory}/arrived.XXXXXX; until [ $(ls ${host.directory} | grep -c arrived) = 12 ]; do sleep 0.2; done; echo ok`
  expect(await Promise.all(Array.from({ length: 12 }, () => echo(host.exec, gate)))).toEqual(Array(12).fill('ok'))
  expect(host.logins()).toBe(3)
})

test('a connection is replaced after a reset, a cut link and the removal of its socket', async () => {
  await using host = await startHost()
  await echo(host.exec)
  const running = echo(host.exec, `touch ${host.directory}/started; sleep 3`)
  await expect.poll(() => readdirSync(host.directory), WAIT).toContain('started')
  host.reset()
  expect(await running).toMatch(/^255: .*(closed|reset|pipe)/s)
  expect([await echo(host.exec), await echo(host.exec), host.logins()]).toEqual(['ok', 'ok', 2])

  host.cut()
  expect(await echo(host.exec, 'echo ok', 2500)).toBe('server.timeout')
  expect([await echo(host.exec), await echo(host.exec), host.logins()]).toEqual(['ok', 'ok', 3])

  for (const name of readdirSync(host.temporary)) rmSync(join(host.temporary, name), { recursive: true, force: true })
  expect([await echo(host.exec), await echo(host.exec), host.logins()]).toEqual(['ok', 'ok', 4])
  await expect.poll(() => host.processes().length, WAIT).toBe(1)
})

test("the user's connection is not used if its link is dead", async () => {
  await using host = await startHost()
  await once(spawn('sh', ['-c', `${host.ssh} member true`], { stdio: 'ignore' }), 'exit')
  host.cut()
  expect([await echo(host.exec), await echo(host.exec), host.logins()]).toEqual(['ok', 'ok', 2])
  expect(spawnSync('sh', ['-c', `${host.ssh} -O exit member`]).status).toBe(0)
})

test('a failed login is attempted once, and reported in the words of ssh', async () => {
  await using host = await startHost()
  const exec = `${host.ssh} -q -o UserKnownHostsFile=/dev/null {host}`
  const failure = expect.stringMatching(/^255: .*Host key verification failed/s)
  expect(await Promise.all([echo(exec), echo(exec)])).toEqual([failure, failure])
  expect(host.logins()).toBe(1)
})

test('a temporary directory that cannot hold a socket is avoided', async () => {
  await using host = await startHost()
  const long = join(host.directory, `%d ${'x'.repeat(100)}`)
  mkdirSync(long)
  for (const [i, directory] of [long, '/nonexistent'].entries()) {
    vi.stubEnv('TMPDIR', directory)
    expect([await echo(host.exec), await echo(host.exec), host.logins()]).toEqual(['ok', 'ok', i + 1])
    await shutDown()
  }
})

test('a script or another program with the name of ssh gets the arguments as they are written', async () => {
  const [script, binary] = [join(scratchDirectory(), 'ssh'), join(scratchDirectory(), 'ssh')]
  writeFileSync(script, '#!/bin/sh\necho "$@"\n', { mode: 0o755 })
  symlinkSync('/bin/echo', binary)
  for (const ssh of [script, binary]) expect(await echo(`${ssh} -S x {host}`, 'true')).toBe('-S x member true\n')
})

for (const [ending, name] of [
  ['SIGINT', 'other'],
  ['SIGKILL', 'other'],
  ['SIGKILL', 'localhost'],
] as const) {
  const isBorrowed = name === 'localhost'
  test(`after ${ending}, nothing of zkops remains, and the user's connection to ${name} goes on`, async () => {
    await using host = await startHost()
    const control = (command: string) => spawnSync('sh', ['-c', `${host.ssh} -O ${command} ${name}`]).status
    await once(spawn('sh', ['-c', `${host.ssh} ${name} true`], { stdio: 'ignore' }), 'exit')
    const words = fakeResponses({ id: 1, mode: 'standalone', zxid: '0x5' })
    await using member = await fakeMember({ kind: 'words', words })
    const servers = [{ id: 1, host: 'localhost', ports: { client: member.port, admin: null } }]
    const inventory = join(host.directory, 'zkops.yaml')
    const prod = { servers, via: 'exec', exec: host.exec, timeout: '60s' }
    writeFileSync(inventory, JSON.stringify({ ensembles: { prod } }))
    const env = { ...process.env, NODE_DISABLE_COMPILE_CACHE: '1' }
    const top = spawn(process.execPath, [BIN, 'ensemble', 'top', '--format', 'jsonl', '--inventory', inventory], {
      env,
    })
    await once(top.stdout, 'data')
    expect([host.logins(), readdirSync(host.temporary).length]).toEqual(isBorrowed ? [1, 0] : [2, 1])

    top.kill(ending)
    await expect.poll(() => [host.processes(), readdirSync(host.temporary)], WAIT).toEqual([[], []])
    expect([control('check'), control('exit')]).toEqual([0, 0])
  })
}
