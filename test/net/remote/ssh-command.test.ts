import { expect, test } from 'vitest'
import { splitWords } from '../../../src/net/remote/command.ts'
import { loginOf, parseSsh, timeLimitMs, withSettings } from '../../../src/net/remote/ssh-command.ts'
import { overridesOf } from '../../../src/net/remote/ssh-overrides.ts'
import { fastCiphers, jumpProxy } from '../../../src/net/remote/ssh-settings.ts'

function parse(line: string) {
  const [program, ...args] = splitWords(line)
  return parseSsh({ program: program!, args })
}

const lineOf = ({ program, args }: ReturnType<typeof withSettings>): string => [program, ...args].join(' ')

test.each([
  ['ssh zk1 ls -l', 'ssh -o A=b -- zk1 ls -l'],
  ['/bin/ssh -Tp22 -l ssh zk1 -i key -- ls', '/bin/ssh -o A=b -T -p 22 -l ssh -i key -- zk1 ls'],
  ['ssh -MnS /tmp/s -- zk1 -x', 'ssh -o A=b -n -o ControlPath="/tmp/s" -- zk1 -x'],
  ['sshpass -f ssh ssh zk1 ls', 'sshpass -f ssh ssh -o A=b -- zk1 ls'],
  [
    'env -u X A=1 timeout -k 1 5m sshpass -e ssh zk1 ls',
    'env -u X A=1 timeout -k 1 5m sshpass -e ssh -o A=b -- zk1 ls',
  ],
])('%s gets its settings first', (line, expected) => {
  expect(lineOf(withSettings(parse(line)!, ['A=b']))).toBe(expected)
})

test.each([
  'sudo -u deploy ssh zk1 ls',
  'docker exec bastion ssh zk1 ls',
  'tsh ssh zk1 ls',
  'env PATH=/opt ssh zk1 ls',
  'sshpass -d 3 ssh zk1 ls',
  'sshpass ssh zk1 ls',
  'ssh -f zk1 ls',
  'ssh zk1 -W a:1 ls',
  'ssh -p',
  'ssh ls',
  'constructor ls',
  'env',
])('%s is left as it is', (line) => expect(parse(line)).toBeUndefined())

test('a timeout limits the wait for the login, but not the connection', () => {
  const command = parse('timeout 1.5m sshpass -e ssh zk1 ls')!
  expect(lineOf(withSettings(loginOf(command, '-N'), []))).toBe('sshpass -e ssh -N -- zk1')
  expect([timeLimitMs(command), timeLimitMs(parse('ssh zk1 ls')!)]).toEqual([90_000, Number.POSITIVE_INFINITY])
})

test.each([
  ['proxyjump a@b@[::1]:2222', "ssh -o ControlMaster=no -o BatchMode=yes -l a@b -p 2222 -W '[%h]:%p' -- ::1"],
  ['proxycommand /bin/ssh -W %h:%p jump', '/bin/ssh -o ControlMaster=no -o BatchMode=yes -W %h:%p jump'],
  ['proxycommand nc %h %p', undefined],
  ['proxyjump none', undefined],
])('the proxy for "%s"', (setting, expected) => {
  expect(jumpProxy(parse('ssh zk1 ls')!, `user root\n${setting}\n`, ['RequestTTY=no', 'BatchMode=yes'])).toBe(expected)
})

test.each([
  ['ssh zk1 ls', {}, 'ClearAllForwardings=yes RemoteCommand=none BatchMode=yes'],
  ['ssh -R 3128:proxy:3128 -oBatchMode=no zk1 ls', {}, 'RemoteCommand=none'],
  ['sshpass -e ssh zk1 ls', {}, 'ClearAllForwardings=yes RemoteCommand=none'],
  ['ssh zk1 ls', { DISPLAY: ':0', SSH_ASKPASS: 'ask' }, 'ClearAllForwardings=yes RemoteCommand=none'],
  ['ssh zk1 ls', { SSH_ASKPASS: 'ask' }, 'ClearAllForwardings=yes RemoteCommand=none BatchMode=yes'],
])('%s with %j overrides only settings that ssh knows and exec does not need', (line, environment, expected) => {
  const config = 'batchmode no\nclearallforwardings no\nremotecommand tmux\n'
  expect(overridesOf(parse(line)!, config, environment).join(' ')).toBe(expected)
})

test.each([
  ['chacha20,aes128-ctr,aes256-gcm', ['Ciphers=aes256-gcm,chacha20,aes128-ctr']],
  ['chacha20', ['Ciphers=chacha20']],
  ['aes256-ctr,chacha20,aes128-gcm', []],
])('no cipher is added to %s', (list, expected) => expect(fastCiphers(`ciphers ${list}\n`)).toEqual(expected))
