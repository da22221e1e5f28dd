/*
 * Runs the optional `kerberos` package in a child process. The Kerberos library takes its keytab and ticket cache from
 * the environment, which ssh and other programs that zkops starts must not inherit. A call that waits for a KDC also
 * cannot be cancelled, and would delay the exit of zkops.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { ZkopsError } from '../../../support/errors.ts'
import { temporaryParent } from '../../../support/free-space.ts'

/** Tokens are base64-encoded, as the package expects. */
export type GssRequest =
  | { readonly call: 'start'; readonly service: string; readonly principal: string | null }
  | { readonly call: 'step' | 'finish'; readonly context: number; readonly token: string }

export interface GssReply {
  readonly context: number
  readonly token: string | null
  readonly established: boolean
}

/** The message is that of the Kerberos library, or `GSS_TIMEOUT`. */
export class GssError extends Error {}

export const GSS_TIMEOUT = 'no response in time'

export interface GssOptions {
  readonly environment: Readonly<Record<string, string>>
  /** Text in the format of krb5.conf that takes precedence over the configuration files. */
  readonly overrides: string
  readonly timeoutMs: number
}

/** In "finish", wrap replies to the server's offer with "no security layer" and the client's principal (RFC 4752). */
const PROGRAM = `
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
const contexts = new Map()
let kerberos
try {
  kerberos = require(process.argv[1])
} catch (error) {
  process.send({ unavailable: String(error.message), code: error.code })
}
process.on('message', async ({ id, call, context = id, service, principal, token = '' }) => {
  try {
    if (call === 'start') {
      const options = { principal, mechOID: kerberos.GSS_MECH_OID_KRB5 }
      contexts.set(id, await kerberos.initializeClient(service, options))
    }
    const client = contexts.get(context)
    const reply = await (call === 'finish'
      ? client.wrap(await client.unwrap(token), { user: client.username })
      : client.step(token))
    if (call === 'finish') contexts.delete(context)
    process.send({ id, context, token: reply, established: client.contextComplete })
  } catch (error) {
    contexts.delete(context)
    if (kerberos !== undefined) process.send({ id, error: String(error.message) })
  }
})`

interface Message extends GssReply {
  readonly id: number
  readonly error?: string
  readonly unavailable?: string
  readonly code?: string
}

/** Starts the process on first use and keeps it, so that tickets are reused. Calls throw GssError or ZkopsError. */
export function gssProcess(options: GssOptions): (request: GssRequest) => Promise<GssReply> {
  const pendingCalls = new Map<number, (result: GssReply | Error) => void>()
  let child: ChildProcess | undefined
  let lastId = 0
  const stop = (failedChild: ChildProcess, error: Error): void => {
    if (child !== failedChild) return
    child = undefined
    failedChild.kill('SIGKILL')
    for (const settle of pendingCalls.values()) settle(error)
  }
  const start = (): ChildProcess => {
    const newChild = spawnProgram(options)
    newChild.on('message', (message: Message) => {
      if (message.unavailable !== undefined) return stop(newChild, unavailable(message.unavailable, message.code))
      pendingCalls.get(message.id)?.(message.error === undefined ? message : new GssError(message.error))
    })
    newChild.on('error', (error) => stop(newChild, new GssError(error.message)))
    newChild.on('exit', (code, signal) =>
      stop(newChild, new GssError(`the Kerberos process ended (${signal ?? code})`)),
    )
    newChild.unref()
    newChild.channel?.unref()
    return newChild
  }
  return (request) =>
    new Promise((resolve, reject) => {
      child ??= start()
      const id = ++lastId
      const recipient = child
      const timer = setTimeout(() => stop(recipient, new GssError(GSS_TIMEOUT)), options.timeoutMs)
      pendingCalls.set(id, (result) => {
        clearTimeout(timer)
        pendingCalls.delete(id)
        if (result instanceof Error) reject(result)
        else resolve(result)
      })
      recipient.send({ id, ...request })
    })
}

function spawnProgram({ environment, overrides }: GssOptions): ChildProcess {
  const args = ['-e', PROGRAM, packagePath()]
  const env: NodeJS.ProcessEnv = { ...process.env, NODE_OPTIONS: '', NODE_EXTRA_CA_CERTS: undefined, ...environment }
  if (overrides === '') return spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', 'ignore', 'ipc'] })
  const descriptor = unlinkedFile(overrides)
  try {
    // The position of the overrides in `stdio` makes them descriptor 4 of the child.
    return spawn(process.execPath, args, {
      env: { ...env, KRB5_CONFIG: `/dev/fd/4:${env.KRB5_CONFIG ?? '/etc/krb5.conf'}` },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc', descriptor],
    })
  } finally {
    closeSync(descriptor)
  }
}

function unlinkedFile(text: string): number {
  const directory = mkdtempSync(join(temporaryParent(), 'zkops-krb5-'))
  try {
    writeFileSync(join(directory, 'krb5.conf'), text)
    return openSync(join(directory, 'krb5.conf'), 'r')
  } finally {
    rmSync(directory, { recursive: true })
  }
}

function packagePath(): string {
  try {
    return createRequire(import.meta.url).resolve('kerberos')
  } catch (error) {
    throw unavailable((error as Error).message, (error as NodeJS.ErrnoException).code)
  }
}

function unavailable(message: string, code: string | undefined): ZkopsError {
  const why =
    code === 'MODULE_NOT_FOUND' ? 'is not installed or not built' : `cannot be loaded: ${message.split('\n')[0]}`
  return new ZkopsError('environment.kerberos', `a Kerberos login needs the npm package kerberos, which ${why}`, {
    hint: 'Use the Debian package or the archive of zkops, which include it. Or install make, a C++ compiler, Python and libkrb5-dev (krb5-devel), and install zkops again with npm install -g --allow-scripts=kerberos (zkops help install).',
  })
}
