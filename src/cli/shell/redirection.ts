/* Sends the output of one line of a shell to a local program or a file. */

import { spawn } from 'node:child_process'
import { closeSync, constants, fstatSync, fsyncSync, openSync, type Stats, statSync } from 'node:fs'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { realPathForWrite } from '../../support/owner/control.ts'
import { createFile, ownerOfResult, PERMISSION_BITS, removeFile, rename } from '../../support/owner/fs.ts'
import { ExitCode } from '../exit-codes.ts'
import { openSink, type Redirection } from '../terminal/stdout.ts'
import type { Destination } from './operators.ts'

export interface OpenRedirection extends Redirection {
  /** Waits for the program, or completes the file. Returns the exit code of the program. Throws `stopped.output`. */
  finish(isComplete: boolean): Promise<number>
}

/** The output waits in memory while a pager is open. A blocking write would stop the pings, and expire the session. */
const MAX_PENDING_BYTES = 256 << 20

/** `signal` ends a program together with the shell. Throws `stopped.output` and `refused.link`. */
export async function openRedirection(destination: Destination, signal: AbortSignal): Promise<OpenRedirection> {
  if (destination.kind === 'program') return toProgram(destination.command, signal)
  const { file, appends } = destination
  return toFile(file, appends).catch((error) => {
    throw outputError(error, file, 'The command was not run.')
  })
}

function toProgram(command: string, signal: AbortSignal): OpenRedirection {
  const child = spawn('/bin/sh', ['-c', command], { stdio: ['pipe', 'inherit', 'inherit'], signal })
  const closing = new AbortController()
  // A program such as head stops reading, which ends the command and is not an error.
  child.stdin.on('error', () => closing.abort())
  const exit = new Promise<number | Error>((resolve) => {
    child.on('error', resolve)
    child.on('exit', (code) => resolve(code ?? ExitCode.Interrupted))
  }).finally(() => closing.abort())

  function write(chunk: string | Uint8Array): void {
    if (closing.signal.aborted) return
    if (child.stdin.writableLength > MAX_PENDING_BYTES) {
      const hint = 'Redirect the output to a file.'
      throw new ZkopsError('stopped.output', 'cannot write the output: the program does not read it', { hint })
    }
    child.stdin.write(Buffer.from(chunk))
  }
  return {
    sink: { write, flush() {} },
    closed: closing.signal,
    async finish() {
      child.stdin.end()
      const result = await exit
      child.stdin.destroy()
      if (typeof result === 'number') return result
      throw new ZkopsError('stopped.output', `cannot run /bin/sh: ${result.message}`, { cause: result })
    },
  }
}

async function toFile(file: string, appends: boolean): Promise<OpenRedirection> {
  const stats = statSync(file, { throwIfNoEntry: false })
  if (stats === undefined) return toNewFile(realPathForWrite(file))
  if (stats.isCharacterDevice()) return toOpenFile(openSync(file, constants.O_WRONLY))
  if (!stats.isFile()) throw new ZkopsError('stopped.output', `cannot write ${file}: it is not a regular file`)

  const path = realPathForWrite(file)
  // A file that may not be written is not replaced either.
  const descriptor = openSync(path, constants.O_WRONLY | constants.O_APPEND | constants.O_NOFOLLOW)
  if (appends) return toOpenFile(descriptor)
  closeSync(descriptor)
  return toNewFile(path, stats)
}

function toOpenFile(descriptor: number): OpenRedirection {
  return {
    sink: openSink(descriptor),
    closed: new AbortController().signal,
    async finish() {
      closeSync(descriptor)
      return ExitCode.Ok
    },
  }
}

/**
 * A new file has mode 0600, because the output may have values. An existing file keeps its mode, and is replaced only
 * by a complete output. An incomplete one is kept beside it.
 */
async function toNewFile(path: string, replaced?: Stats): Promise<OpenRedirection> {
  const newPath = replaced === undefined ? path : `${path}.${Date.now()}.partial`
  const handle = await createFile(newPath, 0o600, replaced ?? ownerOfResult(0o600))

  async function finish(isComplete: boolean): Promise<number> {
    const isEmpty = fstatSync(handle.fd).size === 0
    if (!isComplete && isEmpty) await removeFile(newPath)
    else if (replaced === undefined) fsyncSync(handle.fd)
    else if (isComplete) await replace(replaced)
    else throw new ZkopsError('stopped.output', `${path} is unchanged: the incomplete output is in ${newPath}`)
    return ExitCode.Ok
  }
  async function replace({ mode }: Stats): Promise<void> {
    await handle.chmod(mode & PERMISSION_BITS)
    await handle.sync()
    await rename(newPath, path)
  }
  return {
    sink: openSink(handle.fd),
    closed: new AbortController().signal,
    finish: (isComplete) =>
      finish(isComplete)
        .catch((error) => Promise.reject(outputError(error, path, `The output is in ${newPath}.`)))
        .finally(() => handle.close()),
  }
}

/** Converts a system error, so that it ends only the line and not the shell. */
function outputError(error: unknown, file: string, hint: string): unknown {
  const code = error instanceof ZkopsError ? undefined : systemErrorCode(error)
  if (code === undefined) return error
  return new ZkopsError('stopped.output', `cannot write ${file}: ${code}`, { cause: error, hint })
}
