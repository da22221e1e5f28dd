import { setTimeout as sleep } from 'node:timers/promises'
import { underlyingError } from '../../../src/net/client/errors.ts'
import { type Session, withSession } from '../../../src/net/client/session.ts'
import { ZkopsError } from '../../../src/support/errors.ts'
import { zkops } from '../cli/run.ts'

/**
 * A client that writes continuously and records the acknowledged writes. It is the native client where that is
 * available.
 */
export interface Load {
  readonly acknowledged: number
  /** The longest time without an acknowledgement so far. */
  readonly longestGapMs: number
  /** Stops the client and returns the number of acknowledged writes that are missing. */
  lost(): Promise<number>
}

const PARENT = '/rolled'
const PAUSE_MS = 25
const UNKNOWN_OUTCOME_CODES = ['server.connection-loss', 'server.operation-timeout']
const EMPTY = Buffer.alloc(0)

export async function startLoad(connect: string): Promise<Load> {
  const acknowledged: string[] = []
  let longestGapMs = 0
  let stopped = false
  let last = performance.now()
  let next = 0
  const write = async (session: Session) => {
    await session.create(PARENT, EMPTY).catch(() => {})
    while (!stopped) {
      const name = `n${next++}`
      try {
        await session.create(`${PARENT}/${name}`, EMPTY)
      } catch (error) {
        // The write may or may not have been applied, and only acknowledged writes count.
        if (!(error instanceof ZkopsError) || !UNKNOWN_OUTCOME_CODES.includes(underlyingError(error).code)) throw error
        await sleep(PAUSE_MS)
        continue
      }
      const now = performance.now()
      longestGapMs = Math.max(longestGapMs, now - last)
      last = now
      acknowledged.push(name)
      await sleep(PAUSE_MS)
    }
  }
  const run = async () => {
    while (!stopped) {
      await withSession({ connect, timeoutMs: 10_000, client: 'native' }, write).catch(() => sleep(100))
    }
  }
  const running = run()
  while (acknowledged.length === 0) await sleep(20)
  return {
    get acknowledged() {
      return acknowledged.length
    },
    get longestGapMs() {
      return Math.max(longestGapMs, stopped ? 0 : performance.now() - last)
    },
    async lost() {
      longestGapMs = Math.max(longestGapMs, stopped ? 0 : performance.now() - last)
      stopped = true
      await running
      const present = new Set(await written(connect))
      return acknowledged.filter((name) => !present.has(name)).length
    },
  }
}

/**
 * Lists the znodes in a separate process: after a session of the native client expires, later ones in its process end
 * too.
 */
async function written(connect: string): Promise<readonly string[]> {
  const { exitCode, stdout, stderr } = await zkops(['znode', 'ls', PARENT, '--connect', connect])
  if (exitCode !== 0) throw new Error(stderr)
  return stdout.trim().split('\n')
}
