/*
 * One run of templates/exec/relay.sh through a member's `exec`. It carries one connection at a time, so the bytes of a
 * connection need no framing, and it is reused, because an `exec` is slow to start.
 *
 *   stdin    (MARK "\n")  ("\n" MARK " " PORT " " USE "\n"  bytes)*
 *   stdout   anything  MARK "\n"  bytes*
 *   stderr   MARK " ready\n"  (MARK (" open" | " refused") "\n"  MARK " closed " SIZE "\n"  MARK " ready\n")*
 *
 * Standard error may overtake standard output, so a connection ends when SIZE bytes have arrived. Only the server can
 * close a connection, so if zkops abandons one, its relay is stopped.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { hostPort, unbracketed } from '../../support/host-port.ts'
import { withoutInheritedDescriptors } from '../../support/inherited-descriptors.ts'
import { quoted } from '../../support/shell-words.ts'
import { RES_OPTIONS } from '../lookup.ts'
import { type Executor, throughExec } from '../remote/command.ts'
import { lastLines } from '../remote/run.ts'
import { packagedScript } from '../remote/script.ts'
import { RelayError, type Transport, type TransportUse } from '../transport.ts'
import { RelayedSocket } from './relayed-socket.ts'

/** Runs the script, passed as $0, in bash if available. */
const LOADER = 'unset ENV BASH_ENV; command -v bash >/dev/null && exec bash --norc -c "$0" relay "$@" bash; eval "$0"'

/**
 * A relay exits at the end of its input. An `exec` that hangs does not forward the EOF, so a watchdog kills it one
 * second after descriptor 3 has closed, which also happens if zkops is killed.
 */
const WATCHDOG = `{ read -r _ <&3; for _ in 1 2 3 4 5 6 7 8 9 10; do kill -0 $$ || exit; sleep 0.1; done; kill -9 0; } >/dev/null 2>&1 &
exec "$@" 3<&-`

/** A server usually closes its side right after the client, and the relay can then be reused. */
const LINGER_MS = 250
/** A process's output can arrive after its exit event. */
const DRAIN_MS = 100
const MAX_BUFFERED_CHARS = 4096
const NOT_A_REFUSAL = /no route|unreachable|timed out|no such file|denied|not permitted/i

interface Connection {
  readonly socket: RelayedSocket
  readonly where: string
  received: number
  /** The number of bytes that the server sent before it closed the connection. */
  size?: number
}

/** Emits `idle` whenever it can accept a connection, and `end` once, with the reason. */
export class Relay extends EventEmitter<{ idle: []; end: [why: string] }> {
  /** The shortest round trip so far. */
  delayMs = Number.POSITIVE_INFINITY
  readonly #host: string
  readonly #mark = `zkops${randomBytes(8).toString('hex')}`
  readonly #child: ChildProcess
  readonly #pipes: readonly [stdin: Socket, stdout: Socket, stderr: Socket, lifeline: Socket]
  #banner: string | undefined = ''
  #greetedAt = 0
  #errors = ''
  #isReady = false
  #hasEnded = false
  #connection: Connection | undefined
  #linger: NodeJS.Timeout | undefined

  /** `host` is the name under which the member may listen. Throws `usage` for an invalid `exec`. */
  constructor(executor: Executor, host: string) {
    super()
    this.#host = host
    const words = [LOADER, packagedScript('relay'), this.#mark, unbracketed(host)].map(quoted)
    const { program, args } = throughExec(`exec sh -c ${words.join(' ')}`, executor.exec, executor)
    const env = { ...process.env, RES_OPTIONS }
    this.#child = withoutInheritedDescriptors(['pipe', 'pipe', 'pipe', 'pipe'], (stdio) =>
      spawn('/bin/sh', ['-c', WATCHDOG, 'sh', program, ...args], { stdio, env, detached: true }),
    )
    this.#pipes = this.#child.stdio.slice(0, 4) as [Socket, Socket, Socket, Socket]
    const [, stdout, stderr] = this.#pipes
    for (const pipe of this.#pipes) pipe.on('error', () => {})
    stdout.on('data', (bytes: Buffer) => this.#onOutput(bytes))
    createInterface({ input: stderr }).on('line', (line) => this.#onErrorLine(line))
    this.#child.on('error', (error) => this.stop(error.message))
    this.#child.on('exit', (code) => setTimeout(() => setImmediate(() => this.#onExit(code)), DRAIN_MS))
    this.#keepProcessAlive(false)
  }

  /** Must be called only while the relay is idle. */
  connect(port: number, use: TransportUse): Transport {
    const [stdin, stdout] = this.#pipes
    const socket = new RelayedSocket(stdin, stdout)
    const connection = { socket, where: hostPort({ host: this.#host, port }), received: 0 }
    this.#connection = connection
    this.#isReady = false
    this.#errors = ''
    this.#keepProcessAlive(true)
    socket.once('close', () => {
      if (this.#connection !== connection) return
      stdout.resume()
      this.#keepProcessAlive(false)
      this.#linger = setTimeout(() => this.stop('the connection was abandoned'), LINGER_MS + this.delayMs).unref()
    })
    stdin.write(`\n${this.#mark} ${port} ${use}\n`)
    return socket
  }

  stop(why: string): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    clearTimeout(this.#linger)
    this.#child.unref()
    for (const pipe of this.#pipes) pipe.destroy()
    this.#connection?.socket.destroy(new RelayError(this.#connection.where, why))
    this.#connection = undefined
    this.emit('end', why)
  }

  /** A relay keeps the process alive only while it has a connection. During startup, a waiter's timer does that. */
  #keepProcessAlive(keep: boolean): void {
    for (const handle of [this.#child, ...this.#pipes]) handle[keep ? 'ref' : 'unref']()
  }

  #onOutput(bytes: Buffer): void {
    if (this.#banner !== undefined) {
      this.#banner = `${this.#banner}${bytes}`.slice(-MAX_BUFFERED_CHARS)
      if (!this.#banner.endsWith(`${this.#mark}\n`)) return
      this.#banner = undefined
      this.#greetedAt = performance.now()
      this.#pipes[0].write(`${this.#mark}\n`)
    } else if (this.#connection === undefined) this.stop('it mixes other text into standard output')
    else {
      this.#connection.received += bytes.length
      this.#connection.socket.received(bytes)
      this.#settle()
    }
  }

  #onErrorLine(line: string): void {
    const [, event, size] = new RegExp(`${this.#mark} (ready|open|refused|closed) *(\\d*)$`).exec(line) ?? []
    const connection = this.#connection
    if (event === undefined) this.#errors = `${this.#errors}${line}\n`.slice(-MAX_BUFFERED_CHARS)
    else if (event === 'ready') {
      this.#isReady = true
      this.delayMs = Math.min(this.delayMs, performance.now() - this.#greetedAt)
    } else if (connection === undefined) return
    else if (event === 'closed') connection.size = Number(size)
    else if (event === 'refused') connection.socket.destroy(this.#connectError(connection))
    else {
      this.#errors = ''
      this.delayMs = Math.min(this.delayMs, connection.socket.opened())
    }
    if (event !== undefined) this.#settle()
  }

  #connectError({ where }: Connection): Error {
    if (NOT_A_REFUSAL.test(this.#errors)) return new RelayError(where, lastLines(this.#errors))
    return Object.assign(new Error(`connect ECONNREFUSED ${where}`), { code: 'ECONNREFUSED' })
  }

  #settle(): void {
    const connection = this.#connection
    if (connection?.size !== undefined && connection.received >= connection.size) {
      this.#connection = undefined
      clearTimeout(this.#linger)
      connection.socket.ended()
    }
    if (!this.#isReady || this.#connection !== undefined || this.#hasEnded) return
    this.#keepProcessAlive(false)
    this.emit('idle')
  }

  #onExit(code: number | null): void {
    // With nc, a stream ends with its relay.
    if (code === 0 && this.#connection?.socket.connecting === false) {
      this.#connection.socket.ended()
      this.#connection = undefined
    }
    const printed = lastLines(this.#errors) || lastLines(this.#banner ?? '')
    this.stop(printed.replaceAll(this.#mark, '') || (code === null ? 'it was killed' : `exit code ${code}`))
  }
}
