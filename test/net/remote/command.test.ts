import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { RES_OPTIONS } from '../../../src/net/lookup.ts'
import { type CommandValues, memberCommand, splitWords } from '../../../src/net/remote/command.ts'
import { runCommand } from '../../../src/net/remote/run.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'

const VALUES: CommandValues = {
  id: 2,
  host: 'zk2.example.org',
  zone: 'b',
  dataDir: '/var/lib/zoo keeper',
  dataLogDir: null,
  config: '/etc/zookeeper/zoo.cfg',
}
const member = (command: string) => ({ command, where: 'member' }) as const
const signal = new AbortController().signal
const options = { timeoutMs: 10_000, signal }

test.each([
  ['systemd over ssh', 'ssh {host}', 'sudo systemctl restart zookeeper', ['ssh', 'zk2.example.org']],
  ['docker', 'docker exec -i zk{id} sh -c', 'kill 1', ['docker', 'exec', '-i', 'zk2', 'sh', '-c']],
  ['kubectl', 'kubectl -n "zoo keeper" exec zk-{id} -- sh -c', 'true', ['kubectl', '-n', 'zoo keeper', 'exec', 'zk-2']],
  ['no exec', null, 'docker restart zk2', ['sh', '-c']],
])('%s', (_, exec, command, begin) => {
  const { program, args } = memberCommand(member(command), exec, VALUES)
  expect([program, ...args].slice(0, begin.length)).toEqual(begin)
  expect(args.at(-1)).toBe(command)
})

test.each([
  ['docker exec -i zk{id}', ' sh -c'],
  ['sudo podman exec -i -u 1000 zk{id}', ' sh -c'],
  ['docker compose exec -T zk{id}', ' sh -c'],
  ['kubectl -n zk exec -i zk-{id} --', ' sh -c'],
  ['kubectl exec -i -c zookeeper zk-{id} -n zk', ' -- sh -c'],
  ['docker exec -i zk{id} /run-script', ''],
  ['kubectl exec -i zk-{id} -- /run-script', ''],
  ['docker exec -i zk{id} bash -c', ''],
])('%s gets a shell only if it names no program', (exec, added) => {
  expect(memberCommand(member('true'), exec, VALUES).text).toBe(`${exec.replace('{id}', '2')}${added} true`)
})

test('a "here" command does not go through exec', () => {
  const command = { command: 'kubectl delete pod zookeeper-{id}', where: 'here' } as const
  expect(memberCommand(command, 'ssh {host}', VALUES)).toEqual({
    program: 'sh',
    args: ['-c', 'kubectl delete pod zookeeper-2'],
    text: 'kubectl delete pod zookeeper-2',
  })
})

test('a command for a second shell is shown in double quotes, and is read back as the same words', () => {
  const exec = 'ssh {host} sudo -n sh -c {command}'
  const { program, args, text } = memberCommand(member('systemctl restart zookeeper'), exec, VALUES)
  expect(text).toBe(`ssh zk2.example.org sudo -n sh -c "'systemctl restart zookeeper'"`)
  expect(splitWords(text)).toEqual([program, ...args])
  expect(memberCommand(member('kill $PID'), exec, VALUES).text).not.toContain('"')
})

test('values are quoted where necessary', () => {
  expect(memberCommand(member('ls {dataDir} {zone} {id}'), null, VALUES).text).toBe("ls '/var/lib/zoo keeper' b 2")
})

test.each([
  ['a value that is not known', 'ls {dataLogDir}', {}, /not set for server 2/],
  ['a value that would be an option', 'ping {host}', { host: '-oProxyCommand=x' }, /read as an option/],
  ['a value that could end the quotes around it', 'echo "{dataDir}"', {}, /inside quotes/],
  ['the same behind an escaped quote', "echo \\\" '{dataDir}'", {}, /inside quotes/],
])('%s is refused', (_, command, values, message) => {
  expect(() => memberCommand(member(command), null, { ...VALUES, ...values })).toThrow(message)
})

test.each([
  ['ssh {host}', ['ssh', '{host}']],
  ['  a "b c" d\'e f\'g \\" "" ', ['a', 'b c', 'de fg', '"', '']],
])('%j is split as a shell does', (text, words) => expect(splitWords(text)).toEqual(words))

test.each(['', '  ', 'a "b', "it's"])('%j is refused', (text) => expect(() => splitWords(text)).toThrow())

test('the error for an invalid exec does not quote it', () => {
  expect(() => splitWords('kubectl --token="secret exec')).toThrow(/^exec has an unterminated quote$/)
})

test('a real shell reads each value as one word', { tags: ['slow'] }, async () => {
  const value = fc.string({ minLength: 1, maxLength: 20, unit: 'grapheme' }).filter((text) => !/[\0-]/.test(text))
  await fc.assert(
    fc.property(value, async (dataDir) => {
      const command = memberCommand(member("printf '%s' {dataDir}"), null, { ...VALUES, dataDir })
      const through = memberCommand(member("printf '%s' {dataDir}"), 'env A={dataDir} sh -c', { ...VALUES, dataDir })
      for (const one of [command, through]) expect((await runCommand(one, options)).stdout.toString()).toBe(dataDir)
      // the words that are shown are those that run
      const typed = { program: 'sh', args: ['-c', `printf '%s' ${quoted(dataDir)}`], text: '' }
      expect((await runCommand(typed, options)).stdout.toString()).toBe(dataDir)
    }),
    { numRuns: FULL ? 30 : 8, seed: 7 },
  )
})

const shell = (command: string) => ({ program: 'sh', args: ['-c', command], text: command })

test('returns the exit status and the end of the output', async () => {
  const result = await runCommand(shell('seq 1 100000; echo last >&2; exit 7'), options)
  expect(result).toMatchObject({ exitCode: 7 })
  expect(result.output).toMatch(/last\n$/)
  expect(result.output.length).toBeLessThanOrEqual(64 << 10)
})

test('passes input on stdin, not as an argument', async () => {
  expect((await runCommand(shell('cat'), { ...options, input: 'secret' })).stdout.toString()).toBe('secret')
})

test('does not wait for a background process', async () => {
  const { exitCode, stdout } = await runCommand(shell('sleep 30 & echo $!'), options)
  expect(exitCode).toBe(0)
  expect(process.kill(Number(stdout.toString()))).toBe(true)
})

test('terminates the process group on timeout', async () => {
  const command = shell('sleep 30 & echo $! > "$0"; wait')
  const late = runCommand({ ...command, args: [...command.args, '/dev/stderr'] }, { ...options, timeoutMs: 300 })
  await expect(late).rejects.toMatchObject({ code: 'server.timeout' })
})

test('terminates the process and its children on interruption', async () => {
  const controller = new AbortController()
  const child = runCommand(shell('exec sleep 31'), { ...options, signal: controller.signal })
  setTimeout(() => controller.abort(new Error('stop')), 300)
  await expect(child).rejects.toThrow('stop')
})

test('reports a missing program', async () => {
  const missing = runCommand({ program: '/no/such/program', args: [], text: '/no/such/program' }, options)
  await expect(missing).rejects.toMatchObject({ code: 'environment.command' })
})

test('child processes do not inherit the resolver options of zkops', async () => {
  const command = { program: 'sh', args: ['-c', 'printf %s "$RES_OPTIONS"'], text: 'sh' }
  expect(process.env.RES_OPTIONS).toBeDefined()
  expect((await runCommand(command, options)).stdout.toString()).toBe(RES_OPTIONS ?? '')
})

test.each([
  ['sh -c {command}', false],
  ['/bin/bash -c {command}', false],
  ['sudo -n -u zookeeper sh -c {command}', false],
  ['docker exec -i zk{id} /bin/sh -c {command}', false],
  ['/usr/bin/kubectl exec -i zk-{id} -- sh -c {command}', false],
  ['ssh {host} sudo -n sh -c {command}', true],
  ['ssh {host} docker exec -i zk sh -c {command}', true],
  ['sudo -u ops /usr/bin/ssh {host} sh -c {command}', true],
  ['gcloud compute ssh {host} -- sudo sh -c {command}', true],
  ['jump {host} sh -c {command}', true],
])('%s quotes the command: %s', (exec, quotes) => {
  expect(memberCommand(member('kill 1'), exec, VALUES).args.at(-1)).toBe(quotes ? "'kill 1'" : 'kill 1')
})
