/*
 * One login to a host, which the commands of zkops share: an OpenSSH master on a socket in a private directory.
 *
 * The master runs no remote command, and is a child of zkops. It ends with the command, or through the watchdog if zkops is
 * killed. A client that gets no session from it, because it has died or sshd's MaxSessions is reached, logs in by itself.
 *
 * If the user has a shared connection to the host, the commands borrow that one, and zkops never ends it. The master then
 * starts only when the user's connection refuses a session.
 */
import type { ChildProcess } from 'node:child_process'
import { existsSync } from 'node:fs'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { type TemporaryDirectory, temporaryDirectory } from '../../io/temporary-directory.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { closeAndWait } from '../../support/shutdown.ts'
import { cleanUpAfterExit } from '../../support/watchdog.ts'
import type { Invocation } from './command.ts'
import { killGroup, spawnGroup } from './process-group.ts'
import { borrowingClient, type Refusal, refusalIn } from './ssh-borrowing.ts'
import { loginOf, type SshCommand, withSettings } from './ssh-command.ts'
import { overridesOf } from './ssh-overrides.ts'
import { fastCiphers, jumpProxy, settingOf } from './ssh-settings.ts'

/**
 * - `open`: commands share the connection.
 * - `borrowed`: commands use the user's connection.
 * - `failed`: the host cannot be reached or refuses the login, so another attempt would fail too.
 * - `unshared`: each command must log in.
 * - `foreign`: the program is not OpenSSH, or rejects the command, which therefore runs as it is written.
 * - `lost`: the connection was open, and has ended.
 * - `closed`: zkops has ended it.
 */
export type ConnectionState = 'opening' | 'open' | 'borrowed' | 'failed' | 'unshared' | 'foreign' | 'lost' | 'closed'

/**
 * A directory that can contain the socket's directory. Its path has no character that ssh expands in a ControlPath, and
 * is short: macOS allows 103 bytes for a socket, of which zkops needs 25 and ssh 17.
 */
const USABLE_PARENT = /^[\w./+-]{1,60}$/
const SOCKET_NAME = 's'
const LOGIN_FAILURE =
  /connect to host|could not resolve|permission denied|host key verification|authentication failures|timed out|connection (closed|reset)/i
/** A dead link is noticed after a minute, and a firewall does not forget an idle connection. */
const ALIVE_SECONDS = 15
const ALIVE_COUNT = 4
const MAX_OUTPUT_CHARS = 64 << 10
const DRAIN_MS = 100
/** A connection of the user that is silent for this long has probably not survived a suspend or a change of network. */
const PROBE_MS = 3000

export class SshConnection {
  /** What the master has written to standard error since its start or its login. */
  errors = ''
  /** The exit code of the master. */
  exitCode: number | null = null
  readonly startedAt = performance.now()
  /** When the user's connection last had no free session. */
  fullAt = Number.NEGATIVE_INFINITY
  /** These are called at such a time, so that idle sessions can end. */
  readonly shortageListeners = new Set<() => void>()
  /** The state of zkops's own login. */
  #state: ConnectionState = 'opening'
  #overrides: readonly string[] = []
  #proxy: readonly string[] = []
  #borrowedSocket: string | undefined
  /** Ends the time in which the user's connection is enough. */
  #startLogin: (() => void) | undefined
  #directory: TemporaryDirectory | undefined
  #process: ChildProcess | undefined
  readonly #ended: Promise<void>

  constructor(command: SshCommand) {
    this.#ended = this.#run(command)
      .catch(() => this.#settle('unshared'))
      .finally(() => this.#directory?.remove().catch(() => {}))
  }

  /**
   * ssh creates the socket after the login, so reading the state advances it to `open` once the socket exists. If the
   * socket disappears, for example through a cleaner of temporary files, the connection is `lost`.
   */
  get state(): ConnectionState {
    const hasSocket = this.#directory !== undefined && existsSync(this.#socket)
    if (this.#state === 'opening' && hasSocket) {
      this.#state = 'open'
      this.errors = ''
      this.#borrowedSocket = undefined
    }
    if (this.#borrowedSocket !== undefined && !this.#isClosed) return 'borrowed'
    return this.#state === 'open' && !hasSocket ? 'lost' : this.#state
  }

  /** The invocation that uses this connection if it is open or borrowed, and otherwise logs in. */
  client(command: SshCommand): Invocation {
    const { state } = this
    if (state === 'borrowed') return borrowingClient(command, this.#borrowedSocket!, this.#overrides)
    const sharing = ['ControlMaster=no', `ControlPath=${state === 'open' ? this.#socket : 'none'}`]
    return withSettings(command, [...sharing, ...this.#overrides, ...this.#proxy])
  }

  /** Records that the user's connection has not run a command. */
  noteRefusal(refusal: Refusal): void {
    this.#startLogin?.()
    if (refusal === 'gone') {
      this.#borrowedSocket = undefined
      return
    }
    this.fullAt = performance.now()
    for (const listener of this.shortageListeners) listener()
  }

  /** Also ends the sessions on zkops's own connection. */
  async close(): Promise<void> {
    this.#state = 'closed'
    this.#startLogin?.()
    const child = this.#process
    if (child !== undefined) {
      killGroup(child.pid, 'SIGTERM')
      await closeAndWait(child)
      if (child.exitCode === null && child.signalCode === null) return killGroup(child.pid, 'SIGKILL')
    }
    await this.#ended
  }

  get #socket(): string {
    return join(this.#directory!.directory, SOCKET_NAME)
  }

  get #isClosed(): boolean {
    return this.#state === 'closed'
  }

  /** Records the end of the master. `outcome` applies only if the connection never opened. */
  #settle(outcome: ConnectionState): void {
    if (!this.#isClosed) this.#state = this.#state === 'opening' ? outcome : 'lost'
  }

  /** Reads the effective configuration with `ssh -G`, and then borrows the user's connection or logs in. */
  async #run(command: SshCommand): Promise<void> {
    const config = await this.#execute(withSettings(loginOf(command, '-G'), []), { isShortLived: true })
    if (settingOf(config, 'controlmaster') === undefined) return this.#settle('foreign')
    this.#overrides = overridesOf(command, config, process.env)
    const proxy = jumpProxy(command, config, this.#overrides)
    if (proxy !== undefined) this.#proxy = [`ProxyCommand=${proxy}`]

    const userSocket = settingOf(config, 'controlpath')
    const userMaster = userSocket === undefined ? 'absent' : await this.#probe(command, userSocket)
    if (userMaster === 'responsive' && !this.#isClosed) {
      this.#borrowedSocket = userSocket
      await new Promise<void>((resume) => (this.#startLogin = resume))
    }
    await this.#runMaster(command, config)
    // The user's connection may only be slow, and it is the last way in.
    if (userMaster === 'silent' && this.#state === 'failed') this.#borrowedSocket = userSocket
  }

  /** `ssh -O check` would ask only the local process, so a command is run. A master that is full counts as responsive. */
  async #probe(command: SshCommand, socket: string): Promise<'responsive' | 'silent' | 'absent'> {
    if (this.#isClosed || !existsSync(socket)) return 'absent'
    const timer = setTimeout(() => killGroup(this.#process?.pid, 'SIGKILL'), PROBE_MS).unref()
    const client = borrowingClient({ ...command, remote: ['true'] }, socket, this.#overrides)
    await this.#execute(client, { isShortLived: true })
    clearTimeout(timer)
    if (this.exitCode === null) return 'silent'
    return refusalIn(this.errors) === 'gone' ? 'absent' : 'responsive'
  }

  /** Runs the master with `ssh -N` until it exits. */
  async #runMaster(command: SshCommand, config: string): Promise<void> {
    if (this.#isClosed) return
    this.#directory = await createSocketDirectory()
    if (this.#directory === undefined || this.#isClosed) return this.#settle('unshared')
    const sharing = ['ControlMaster=yes', `ControlPath=${this.#socket}`, 'ControlPersist=no', 'LogLevel=INFO']
    // ssh rejects -N together with a session type.
    const overrides = this.#overrides.filter((setting) => !setting.startsWith('SessionType='))
    const settings = [...sharing, ...overrides, ...keepAliveSettings(config), ...fastCiphers(config), ...this.#proxy]
    await this.#execute(withSettings(loginOf(command, '-N'), settings), { isShortLived: false })
    // An error that names the socket, such as "permission denied", concerns the sharing and not the login.
    const isLoginFailure = LOGIN_FAILURE.test(this.errors) && !this.errors.includes(this.#socket)
    this.#settle(isLoginFailure ? 'failed' : 'unshared')
  }

  /** Returns the standard output. The process does not keep zkops alive: the commands that wait for it do that. */
  #execute(invocation: Invocation, { isShortLived }: { readonly isShortLived: boolean }): Promise<string> {
    const child = spawnGroup(invocation, 'ignore', isShortLived)
    const cancelCleanup = child.pid === undefined ? undefined : cleanUpAfterExit({ pid: child.pid, needsSignal: true })
    const stdout = child.stdout as Socket
    const stderr = child.stderr as Socket
    let output = ''
    this.#process = child
    this.errors = ''
    stdout.setEncoding('utf8').on('data', (text) => {
      output = `${output}${text}`.slice(-MAX_OUTPUT_CHARS)
    })
    stderr.setEncoding('utf8').on('data', (text) => {
      this.errors = `${this.errors}${text}`.slice(-MAX_OUTPUT_CHARS)
    })
    for (const handle of [child, stdout, stderr]) handle.unref()

    return new Promise((done) => {
      child.on('error', () => done(''))
      child.once('close', () => done(output))
      child.once('exit', (code) => {
        this.exitCode = code
        this.#process = undefined
        // A ProxyCommand may outlive ssh, and keep its pipes open.
        killGroup(child.pid, 'SIGTERM')
        cancelCleanup?.()
        const drain = setTimeout(() => setImmediate(() => done(output)), DRAIN_MS)
        child.once('close', () => clearTimeout(drain))
      })
    })
  }
}

/** The user's own interval is kept if it is shorter. */
function keepAliveSettings(config: string): readonly string[] {
  const seconds = Number(settingOf(config, 'serveraliveinterval'))
  if (seconds > 0 && seconds <= ALIVE_SECONDS) return []
  return [`ServerAliveInterval=${ALIVE_SECONDS}`, `ServerAliveCountMax=${ALIVE_COUNT}`]
}

async function createSocketDirectory(): Promise<TemporaryDirectory | undefined> {
  for (const parent of [resolve(tmpdir()), '/tmp', '/dev/shm'].filter((path) => USABLE_PARENT.test(path))) {
    const directory = await temporaryDirectory('zkops-ssh-', parent).catch(nullUnlessFatal)
    if (directory !== null) return directory
  }
  return undefined
}
