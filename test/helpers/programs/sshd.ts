import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isListening } from '../../../src/net/listening.ts'
import { findProgram } from '../../../src/sandbox/programs.ts'
import { reservePorts } from '../servers/ports.ts'

export interface Sshd extends AsyncDisposable {
  /** The ssh command up to the host, with its own configuration, keys and known hosts. */
  readonly ssh: string
  /** The number of successful logins so far. */
  logins(): number
}

/** Starts a real sshd on a loopback port, for this user alone. Logins get `path` as their PATH, and print banners, which break scp. */
export async function startSshd(
  directory: string,
  path: string,
  { hasBanners = true, settings = [] as readonly string[] } = {},
): Promise<Sshd> {
  const file = (name: string) => join(directory, name)
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  // As root, sshd needs its privilege separation directory, which the package creates only when the service starts.
  if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 })
  for (const key of ['host', 'user']) execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file(key)])
  const [port] = (await reservePorts(1)) as [number]
  writeFileSync(file('banner'), 'Authorized use only.\n')
  const banners = [
    `Banner ${file('banner')}`,
    // This prints to standard output, as a shell profile does.
    'ForceCommand printf "Welcome\\n7"; sh -c "$SSH_ORIGINAL_COMMAND"; status=$?; echo Goodbye; exit $status',
  ]
  const server = [
    ...settings,
    ...(hasBanners ? banners : ['Subsystem sftp internal-sftp']),
    ...[`ListenAddress 127.0.0.1:${port}`, `HostKey ${file('host')}`, `AuthorizedKeysFile ${file('user.pub')}`],
    ...[
      'PidFile none',
      'StrictModes no',
      'UsePAM no',
      'PasswordAuthentication no',
      `SetEnv PATH=${path} HOME=${directory}`,
    ],
  ]
  writeFileSync(file('sshd_config'), `${server.join('\n')}\n`)
  writeFileSync(file('known_hosts'), `[127.0.0.1]:${port} ${readFileSync(file('host.pub'), 'utf8')}`)
  const client = [
    'HostName 127.0.0.1',
    // The default post-quantum key exchange is slow, and a roll opens many connections.
    'KexAlgorithms curve25519-sha256',
    ...['Host *', `Port ${port}`, `User ${userInfo().username}`, `IdentityFile ${file('user')}`, 'IdentitiesOnly yes'],
    ...[`UserKnownHostsFile ${file('known_hosts')}`, 'BatchMode yes', 'StrictHostKeyChecking yes'],
  ]
  writeFileSync(file('ssh_config'), `${client.join('\n')}\n`)
  // sshd must be started by its absolute path.
  const child = spawn(findProgram('sshd')!, ['-D', '-E', file('log'), '-f', file('sshd_config')], { stdio: 'ignore' })
  const ended = new Promise((resolve) => child.once('exit', resolve))
  for (let tries = 0; (await isListening('127.0.0.1', port, 1000, null)) !== true; tries++) {
    if (child.exitCode !== null || tries > 100) throw new Error('sshd does not listen')
    await sleep(50)
  }
  return {
    ssh: `ssh -F ${file('ssh_config')}`,
    logins: () => readFileSync(file('log'), 'utf8').match(/^Accepted /gm)?.length ?? 0,
    async [Symbol.asyncDispose]() {
      child.kill()
      await ended
    },
  }
}

/** Whether sudo runs commands as this user without a password. */
export const canSudo = (user: string): boolean => spawnSync('sudo', ['-n', '-u', user, 'true']).status === 0
