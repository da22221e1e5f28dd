/* sudo and ssh are mocks here. test/e2e/hosts/sudo-password.hosts.test.ts has the real ones. */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { chooseSudoSource, takeSudoVariable } from '../../../src/cli/sudo-password.ts'
import { serverOf } from '../../../src/config/inventory/inventory.ts'
import { capture } from '../../../src/net/remote/capture.ts'
import { splitWords, throughExec } from '../../../src/net/remote/command.ts'
import { runCommand } from '../../../src/net/remote/run.ts'
import { runScript } from '../../../src/net/remote/script.ts'
import { findSudo } from '../../../src/net/remote/sudo/call.ts'
import { mayLackPassword, shortDenial } from '../../../src/net/remote/sudo/refusal.ts'
import { withPrompt } from '../../../src/net/remote/sudo/typed.ts'
import { shutDown } from '../../../src/support/shutdown.ts'
import { setSudoPasswordSource } from '../../../src/support/sudo-password.ts'
import { ROOT } from '../../helpers/cli/run.ts'

const PASSWORD = String.raw` p'"$x\n%s`
const EXEC = 'ssh {host} sudo -n sh -c {command}'
const SSH_MOCK =
  '#!/bin/sh\n[ "$1" != -n ] || { shift; exec </dev/null; }\nexport SUDO_HOST="$HOSTS/$1"; shift; exec sh -c "$*"\n'
const limits = { timeoutMs: 60_000, signal: new AbortController().signal }

function sudoIn(line: string) {
  const [program, ...args] = splitWords(line)
  return findSudo({ program: program!, args })
}

test.each([
  ['sudo -n sh -c x', 'this host', ['sudo', '-S', 'sh', '-c', 'x']],
  ['/usr/bin/sudo -Hnu zk -- ls -n', 'this host', ['/usr/bin/sudo', '-u', 'zk', '-S', '-H', '--', 'ls', '-n']],
  [`ssh -p 2 me@zk1 sudo -n sh -c "'a; b'"`, 'me@zk1', ['ssh', '-p', '2', 'me@zk1', "sudo -S sh -c 'a; b'"]],
  ["tsh ssh zk1 'sudo docker logs zk 2>&1'", 'zk1', ['tsh', 'ssh', 'zk1', 'sudo -S docker logs zk 2>&1']],
  ["sh -c 'ssh zk1 sudo -n -l reboot'", 'zk1', ['sh', '-c', "ssh zk1 'sudo -S -l reboot'"]],
  ['ssh jump ssh zk1 sudo ls', 'zk1', ['ssh', 'jump', "ssh zk1 'sudo -S ls'"]],
])('finds sudo in %s', (line, host, words) => {
  const sudo = sudoIn(line)!
  const { program, args } = sudo.withOptions('-S')
  expect([sudo.host, program, ...args]).toEqual([host, ...words])
})

test.each([
  'ssh sudo ls',
  'ssh zk1 echo sudo ls',
  "ssh zk1 'sudo stop && sudo start'",
  `sh -c 'sudo restart "$UNIT"'`,
  `sh -c "A='b c' ssh zk1 sudo ls"`,
  'sudo -A ls',
  'docker exec zk sudo ls',
])('leaves %s as it is', (line) => expect(sudoIn(line)).toBeUndefined())

test.each([
  [1, 'banner\nsudo: Ein Passwort ist notwendig\n', true],
  [1, 'sudo-rs: interactive authentication is required\n', true],
  [1, 'sudo: unable to resolve host zk1: Name or service not known\n', false],
  [1, 'Job for zookeeper.service failed.\n', false],
  [3, 'sudo: a password is required\n', false],
])('exit code %i with %j is a refusal: %s', (exitCode, errors, expected) => {
  expect(mayLackPassword(exitCode, errors)).toBe(expected)
})

test('a denial does not repeat the script', () => {
  const denial = "Sorry, user me is not allowed to execute '/usr/bin/sh -c a='b'\nc' as root on zk1.\n"
  expect(shortDenial(denial)).toBe("Sorry, user me is not allowed to execute '/usr/bin/sh' as root on zk1.")
})

test('the variable gives one line, and is not inherited', async () => {
  vi.stubEnv('ZKOPS_SUDO_PASSWORD', 'first\nsecond')
  const variable = takeSudoVariable()
  expect([variable, process.env.ZKOPS_SUDO_PASSWORD]).toEqual(['first', undefined])
  vi.unstubAllEnvs()
  const source = await chooseSudoSource({ file: undefined, variable, command: new AbortController() })
  expect(await source!.read('zk1')).toBe('first')
})

test('every command with --sudo takes the password file', () => {
  const { commands } = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'))
  const lacking = Object.values(commands).filter(({ flags }) => 'sudo' in flags && !('sudo-password-file' in flags))
  expect(lacking.map(({ id }) => id)).toEqual([])
})

describe.each(['sudo', 'sudo-rs'])('with a mock of %s', (kind) => {
  let root: string
  let reads: number

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'zkops-sudo-'))
    writeFileSync(join(root, 'ssh'), SSH_MOCK, { mode: 0o755 })
    copyFileSync(join(import.meta.dirname, '../../helpers/mocks/sudo.sh'), join(root, 'sudo'))
    vi.stubEnv('PATH', `${root}:${process.env.PATH}`)
    vi.stubEnv('HOSTS', root)
    for (const host of ['zk1', 'zk2', 'open']) {
      mkdirSync(join(root, host))
      if (kind === 'sudo-rs') writeFileSync(join(root, host, 'rs'), '')
      if (host !== 'open') writeFileSync(join(root, host, 'password'), PASSWORD)
    }
  })
  afterEach(async () => {
    setSudoPasswordSource(undefined)
    await shutDown()
    vi.unstubAllEnvs()
    rmSync(root, { recursive: true })
  })

  function give(password: string): void {
    reads = 0
    const read = async (): Promise<string> => {
      reads += 1
      return password
    }
    setSudoPasswordSource({ origin: 'of the test', read })
  }
  const member = (host: string, exec = EXEC) => serverOf({ id: 1, host, exec }, {})
  const echo = (host: string, exec = EXEC) =>
    runScript(member(host, exec), 'cat', { ...limits, input: () => Readable.from(['in', 'put']) })
  const failures = (): number => {
    const files = ['zk1', 'zk2'].map((host) => join(root, host, 'attempts')).filter(existsSync)
    return files.flatMap((file) => readFileSync(file, 'utf8').trim().split('\n')).length
  }

  test('the password is read once, and never becomes the input of a script', { tags: ['slow'] }, async () => {
    give(PASSWORD)
    await echo('open')
    expect(reads).toBe(0)
    const results = await Promise.all(['zk1', 'zk1', 'zk2', 'open'].map((host) => echo(host)))
    // A sudo that has asked before may not ask again.
    rmSync(join(root, 'zk1', 'password'))
    results.push(await echo('zk1'))
    expect(results.map(({ stdout }) => String(stdout))).toEqual(Array(5).fill('input'))
    expect([reads, failures()]).toEqual([1, 0])
  })

  test('a wrong password is tried once, and hosts without a password still work', async () => {
    give('wrong')
    const results = await Promise.all(['zk1', 'zk1', 'zk2', 'zk2'].map((host) => echo(host)))
    for (const { failure } of results) expect(failure!.message).toContain('rejected the password of the test')
    expect([failures(), (await echo('open')).failure]).toEqual([1, undefined])
  })

  test('a password that is changed during the run is not tried again', { tags: ['slow'] }, async () => {
    give(PASSWORD)
    await echo('zk1')
    writeFileSync(join(root, 'zk1', 'password'), 'new')
    expect((await echo('zk1')).failure!.message).toContain('no longer accepts the password')
    const before = failures()
    expect((await echo('zk1')).failure!.message).toContain('no longer accepts the password')
    expect(failures()).toBe(before)
  })

  test('a rejected file is not tried by later commands, until it changes', { tags: ['slow'] }, async () => {
    vi.stubEnv('XDG_STATE_HOME', root)
    const file = join(root, 'sudo.pw')
    writeFileSync(file, 'wrong\n', { mode: 0o600 })
    const runWithFile = async (): Promise<string | undefined> => {
      setSudoPasswordSource(await chooseSudoSource({ file, variable: PASSWORD }))
      return (await echo('zk1')).failure?.message
    }
    expect(await runWithFile()).toContain('until you edit or touch that file')
    expect(await runWithFile()).toContain('earlier')
    expect(failures()).toBe(1)
    writeFileSync(join(root, 'zk1', 'password'), 'wrong')
    utimesSync(file, 1, 1)
    expect(await runWithFile()).toBeUndefined()
  })

  test('a command for the user to type can prompt on a host that has asked', async () => {
    give(PASSWORD)
    await echo('zk1')
    const typed = (host: string): string => withPrompt(throughExec('id', EXEC, member(host)).text)
    expect([typed('zk1'), typed('open')]).toEqual(["ssh -t zk1 'sudo sh -c id'", 'ssh open sudo -n sh -c id'])
  })

  test('nothing is tried without a password, or without input', async () => {
    expect((await echo('zk1')).failure!.message).toContain('Pass --sudo-password-file, or set ZKOPS_SUDO_PASSWORD')
    give(PASSWORD)
    expect((await echo('zk1', EXEC.replace('ssh', 'ssh -n'))).failure).toBeDefined()
    expect(reads).toBe(0)
    give('')
    expect((await echo('zk1')).failure!.message).toContain('none was given')
    expect(failures()).toBe(0)
  })

  test('a written command runs once, without input, and its output has no prompt', { tags: ['slow'] }, async () => {
    give(PASSWORD)
    const written = (command: string) => throughExec(command, 'ssh {host}', member('zk1'))
    const result = await runCommand(written(`sudo sh -c 'cat; echo ran >>${root}/runs; echo bad >&2; exit 1'`), limits)
    expect(result).toMatchObject({ exitCode: 1, output: 'bad\n' })
    expect(readFileSync(join(root, 'runs'), 'utf8')).toBe('ran\n')
    expect((await capture(written('sudo echo log: line 2>&1'), limits, 100)).text).toBe('log: line\n')
  })
})
