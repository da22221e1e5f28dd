/*
 * One run of templates/exec/relay.sh through a member's `exec`. It carries one connection at a time, so the bytes of a
 * connection need no framing, and it is reused, because an `exec` is slow to start.
 *
 *   stdin    (MARK "\n")  ("\n" MARK " " PORT " " USE "\n"  bytes)*          a request is one line of printf escapes
 *   stdout   anything  MARK "\n"  bytes*
 *   stderr   ready  (("open" | "open once" | "refused")  cut*  "closed " SIZE  ready?)*  end     lines that start with MARK
 *
 * Standard error may overtake standard output, so a connection ends when SIZE bytes have arrived. It is complete only
 * then, and only without `cut`, which says that the server did not end it. If zkops abandons a connection, the relay is
 * stopped, and its last report shows whether the server or the route was silent.
 */

import type { ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { hostPort, unbracketed } from '../../support/host-port.ts'
import { quoted } from '../../support/shell-words.ts'
import { ensureWatchdog, GRACE_MS } from '../../support/watchdog.ts'
import { type Executor, type Invocation, throughExec } from '../remote/command.ts'
import { spawnGroup } from '../remote/process-group.ts'
import { lastLines } from '../remote/run.ts'
import { packagedScript } from '../remote/script.ts'
import { openSession, type Session } from '../remote/shared-ssh.ts'
import { SudoAttempt } from '../remote/sudo/attempt.ts'
import { withoutPrompts } from '../remote/sudo/prompt.ts'
import { type Supervision, supervise } from '../remote/supervise.ts'
import type { Transport, TransportUse } from '../transport.ts'
import { RelayedSocket } from './relayed-socket.ts'

/** Runs the script, passed as $0, in bash if available. */
const LOADER = 'unset ENV BASH_ENV; command -v bash >/dev/null && exec bash --norc -c "$0" relay "$@" bash; eval "$0"'

/** A server usually closes its side right after the client, and the relay can then be reused. */
const LINGER_MS = 250
/** A process's output can arrive after its exit event. */
const DRAIN_MS = 100
const MAX_BUFFERED_CHARS = 4096
/** The script reports every failed connection as `refused`. These errors show a cause other than a closed port. */
const NOT_A_REFUSAL = /no route|unreachable|timed out|no such file|denied|not permitted/i
const EVENT = /^ (ready|open once|open|refused|cut|closed (?=\d)|end) ?(\d*)$/

type Pipes = readonly [stdin: Socket, stdout: Socket, stderr: Socket]

/** Emits `idle` whenever it can accept a connection, and `end` once, with the reason. */
export class Relay extends EventEmitter<{ idle: []; end: [why: string] }> {
  /** The shortest round trip so far. */
  delayMs = Number.POSITIVE_INFINITY
  /** Whether its start had to wait for a session of the user's ssh connection. */
  hasWaited = false
  readonly #host: string
  readonly #command: Invocation
  readonly #mark = `zkops${randomBytes(8).toString('hex')}`
  readonly #login = new AbortController()
  #sudo: SudoAttempt | undefined
  /** The session, the child, its supervision and its pipes are set after the login. */
  #session: Session | undefined
  #child: ChildProcess | undefined
  #supervision: Supervision | undefined
  #pipes: readonly Socket[] = []
  /** Whether the script's greeting, which is the mark, has arrived on standard output. */
  #isGreeted = false
  /** The output before the script's greeting, which may explain a failed start. */
  #banner = ''
  #greetedAt = 0
  #errors = ''
  #partialLine = ''
  #isReady = false
  #isLastConnection = false
  #hasEnded = false
  #socket: RelayedSocket | undefined
  #timer: NodeJS.Timeout | undefined

  /** `host` is the name under which the member may listen. Throws `usage` for an invalid `exec`. */
  constructor(executor: Executor, host: string) {
    super()
    this.#host = host
    const words = [LOADER, packagedScript('relay'), this.#mark, unbracketed(host)].map(quoted)
    this.#command = throughExec(`exec sh -c ${words.join(' ')}`, executor.exec, executor)
    this.#open()
  }

  #open(): void {
    this.#sudo = SudoAttempt.of(this.#command)
    openSession(this.#sudo?.invocation ?? this.#command, this.#login.signal)
      .then((session) => this.#start(session))
      .catch((error) => this.#fail(`cannot start ${this.#command.program}: ${error.message}`))
  }

  #start(session: Session): void {
    if (this.#hasEnded) return session.end(false)
    this.#session = session
    session.onShortage(() => {
      if (this.#isReady && this.#socket === undefined) this.stop('its ssh session was needed')
    })
    ensureWatchdog()
    this.#child = spawnGroup(session.invocation, 'pipe', false)
    this.#child.on('error', (error) => this.#fail(`cannot start ${session.invocation.program}: ${error.message}`))
    this.#supervision = supervise(this.#child)
    this.#pipes = this.#child.stdio.slice(0, 3) as Socket[]
    const [stdin, stdout, stderr] = this.#pipes as Pipes
    const answerSudo = this.#sudo?.answering(stdin)
    for (const pipe of this.#pipes) pipe.on('error', () => {})
    stdout.on('data', (bytes: Buffer) => this.#onOutput(bytes))
    stderr.setEncoding('utf8').on('data', (text: string) => {
      if (!this.#isGreeted) answerSudo?.(text)
      this.#onErrorOutput(text)
    })
    this.#child.on('exit', (code) => {
      const drain = setTimeout(() => setImmediate(() => this.#onExit(code)), DRAIN_MS)
      if (this.#socket === undefined) drain.unref()
    })
    this.#keepProcessAlive(false)
  }

  /** Must be called only while the relay is idle. */
  connect(port: number, use: TransportUse): Transport {
    const [stdin, stdout] = this.#pipes as Pipes
    const socket = new RelayedSocket(stdin, stdout, hostPort({ host: this.#host, port }), use)
    this.#socket = socket
    this.#isReady = false
    this.#errors = ''
    this.#keepProcessAlive(true)
    socket.once('close', () => {
      // A finished connection has already been released. Any other has been abandoned, and gets a short time to end.
      if (this.#socket !== socket) return
      stdout.resume()
      this.#keepProcessAlive(false)
      this.#timer = setTimeout(() => this.stop('the connection was abandoned'), LINGER_MS + this.delayMs).unref()
    })
    stdin.write(`\n${this.#mark} ${port} ${use}\n`)
    return socket
  }

  /** Ends the input of the script, which then reports on an abandoned connection and exits. */
  stop(why: string): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#keepProcessAlive(false)
    this.#login.abort()
    this.#supervision?.stop()
    if (!this.#isGreeted) this.#endSession({ isSilent: this.#banner === '' })
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#fail('it stopped responding'), GRACE_MS).unref()
    this.emit('end', why)
  }

  #fail(why: string): void {
    this.#socket?.failed(why)
    this.#socket = undefined
    this.stop(why)
  }

  #endSession({ isSilent }: { readonly isSilent: boolean }): void {
    this.#session?.end(isSilent)
    this.#session = undefined
  }

  /** A relay keeps the process alive only while it has a connection. During startup, a waiter's timer does that. */
  #keepProcessAlive(keep: boolean): void {
    for (const handle of [this.#child, ...this.#pipes]) {
      if (keep) handle?.ref()
      else handle?.unref()
    }
  }

  #onOutput(bytes: Buffer): void {
    if (!this.#isGreeted) {
      this.#readGreeting(bytes)
    } else if (this.#socket === undefined) {
      this.stop('it mixes other text into standard output')
    } else {
      this.#socket.received(bytes)
      this.#settle()
    }
  }

  /** Collects output until the mark arrives, and then answers with the mark. */
  #readGreeting(bytes: Buffer): void {
    this.#banner = `${this.#banner}${bytes}`.slice(-MAX_BUFFERED_CHARS)
    if (!this.#banner.endsWith(`${this.#mark}\n`)) return
    this.#isGreeted = true
    this.#banner = ''
    this.#greetedAt = performance.now()
    this.#pipes[0]!.write(`${this.#mark}\n`)
  }

  #onErrorOutput(text: string): void {
    const lines = `${this.#partialLine}${text}`.split('\n')
    this.#partialLine = lines.pop()!.slice(-MAX_BUFFERED_CHARS)
    for (const line of lines) {
      const [, textAfterMark = ''] = line.split(this.#mark)
      const [, event, size] = EVENT.exec(textAfterMark.trimEnd()) ?? []
      if (event === undefined) this.#errors = `${this.#errors}${line}\n`.slice(-MAX_BUFFERED_CHARS)
      else this.#onEvent(event.trim(), Number(size))
    }
  }

  /** Handles one report from standard error (see the header). `size` has a meaning only for `closed`. */
  #onEvent(event: string, size: number): void {
    const socket = this.#socket
    if (event === 'end') {
      this.#supervision?.spare()
    } else if (event === 'ready') {
      this.#isReady = true
      this.delayMs = Math.min(this.delayMs, performance.now() - this.#greetedAt)
    } else if (socket === undefined) {
      return
    } else {
      this.#onConnectionEvent(socket, event, size)
    }
    this.#settle()
  }

  #onConnectionEvent(socket: RelayedSocket, event: string, size: number): void {
    switch (event) {
      case 'open':
      case 'open once':
        this.#errors = ''
        this.#isLastConnection = event === 'open once'
        this.delayMs = Math.min(this.delayMs, socket.opened())
        break
      case 'refused':
        socket.refused(NOT_A_REFUSAL.test(this.#errors) ? lastLines(this.#errors) : null)
        break
      case 'cut':
        socket.wasCut = true
        if (!socket.destroyed) this.#fail('it was cut off')
        break
      case 'closed':
        socket.closedAfter(size)
        break
    }
  }

  /** Releases a finished connection, and emits `idle` if the script is ready for the next one. */
  #settle(): void {
    if (this.#socket?.isFinished) {
      this.#socket = undefined
      clearTimeout(this.#timer)
      if (this.#isLastConnection) this.stop('its connection has ended')
    }
    if (!this.#isReady || this.#socket !== undefined || this.#hasEnded) return
    this.#keepProcessAlive(false)
    this.emit('idle')
  }

  async #onExit(code: number | null): Promise<void> {
    const connectionErrors = (await this.#session?.connectionErrors(code)) ?? ''
    const errors = withoutPrompts(`${this.#errors}${this.#partialLine}${connectionErrors}`)
    const wasRefused = !this.#isGreeted && this.#session?.wasRefused(errors)
    this.#endSession({ isSilent: false })
    for (const pipe of this.#pipes) pipe.destroy()
    this.hasWaited ||= wasRefused === true
    if (wasRefused) return this.#reopen()

    const neverStarted = !this.#isGreeted && !this.#hasEnded
    // An interruption ends the wait for the relay too.
    const outcome = neverStarted ? await this.#sudo?.afterExit(code, errors).catch(() => undefined) : undefined
    if (outcome?.retries) return this.#reopen()
    const lastOutput = lastLines(outcome?.problem ?? errors) || lastLines(this.#banner)
    this.#fail(lastOutput.replaceAll(this.#mark, '').trim() || exitText(code))
    clearTimeout(this.#timer)
  }

  #reopen(): void {
    this.#errors = ''
    this.#partialLine = ''
    this.#open()
  }
}

function exitText(code: number | null): string {
  if (code === null) return 'it was killed'
  return code === 0 ? 'it was cut off' : `exit code ${code}`
}
