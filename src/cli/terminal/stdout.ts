import { writeSync } from 'node:fs'
import { printable } from '../../render/common/style.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { isTerminalHungUp } from './exit.ts'
import { clearProgressBefore } from './progress.ts'

/**
 * The buffered, ordered output of a stream command. `write` does not retain its argument, so the caller may reuse the
 * buffer immediately.
 */
export interface Sink {
  write(chunk: string | Uint8Array): void
  flush(): void
}

/** Where a shell sends the output of a command, in place of stdout. */
export interface Redirection {
  readonly sink: Sink
  /** Fires if the output is no longer read. */
  readonly closed: AbortSignal
  /** Values are written as lines of text, and not byte for byte. */
  readonly wantsLines?: boolean
}

/** Whether a shell writes a value byte for byte. */
export const takesBytes = (redirection: Redirection | undefined): boolean =>
  redirection !== undefined && !redirection.wantsLines

const RETRY_MS = 1
const BUFFER_BYTES = 1 << 20
/** Chunks of at least this size bypass the buffer, because copying them costs more than an extra system call. */
const DIRECT_BYTES = 1 << 17

/**
 * Opens a sink on a file descriptor. Writes are synchronous, so the process can exit without losing output, and memory
 * use stays constant with a slow reader.
 * A write is retried after EAGAIN, which occurs if a parent or child made the pipe non-blocking. When the reader is
 * gone, `onClosed` is called once, and all further output is discarded.
 */
export function openSink(fd = 1, onClosed: () => void = () => {}): Sink {
  const buffer = Buffer.allocUnsafe(BUFFER_BYTES)
  let usedBytes = 0
  let isOpen = true
  const send = (bytes: Uint8Array): void => {
    if (!isOpen || writeAll(fd, bytes)) return
    isOpen = false
    onClosed()
  }
  const flush = () => {
    send(buffer.subarray(0, usedBytes))
    usedBytes = 0
  }
  return {
    flush,
    write(chunk) {
      if (typeof chunk === 'string') {
        // A UTF-16 code unit needs at most three bytes in UTF-8.
        const maxBytes = chunk.length * 3
        if (maxBytes > BUFFER_BYTES - usedBytes) flush()
        if (maxBytes > BUFFER_BYTES) send(Buffer.from(chunk, 'utf8'))
        else usedBytes += buffer.write(chunk, usedBytes, 'utf8')
        return
      }
      if (chunk.length >= DIRECT_BYTES || chunk.length > BUFFER_BYTES - usedBytes) flush()
      if (chunk.length >= DIRECT_BYTES) {
        send(chunk)
      } else {
        buffer.set(chunk, usedBytes)
        usedBytes += chunk.length
      }
    },
  }
}

/** Escapes control characters except tabs and line ends, and replaces invalid UTF-8. Chunks must be whole lines. */
export function escapingSink(sink: Sink): Sink {
  return {
    flush: () => sink.flush(),
    write: (chunk) =>
      sink.write(
        Buffer.from(chunk)
          .toString()
          .replaceAll('\r\n', '\n')
          .replace(/[^\t\n]+/g, (text) => printable(text)),
      ),
  }
}

/** Writes all of `bytes`. Returns false if the pipe or terminal has been closed. Throws `stopped.output`. */
export function writeAll(fd: number, bytes: Uint8Array): boolean {
  if (bytes.length > 0) clearProgressBefore(fd)
  let at = 0
  while (at < bytes.length) {
    try {
      at += writeSync(fd, bytes, at, bytes.length - at)
    } catch (error) {
      const code = systemErrorCode(error)
      if (code === 'EAGAIN') sleepSync(RETRY_MS)
      else if (code === 'EPIPE' || code === 'ECONNRESET' || isTerminalHungUp(fd)) return false
      else throw new ZkopsError('stopped.output', `cannot write the output: ${code ?? error}`, { cause: error })
    }
  }
  return true
}

/** Nothing changes this value, so a wait for it lasts until its timeout. */
const NEVER_NOTIFIED = new Int32Array(new SharedArrayBuffer(4))

function sleepSync(ms: number): void {
  Atomics.wait(NEVER_NOTIFIED, 0, 0, ms)
}
