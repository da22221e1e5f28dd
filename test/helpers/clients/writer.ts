import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { type Session, withSession } from '../../../src/net/client/session.ts'
import { zkops } from '../cli/run.ts'
import { FULL } from '../fixtures/fixtures.ts'

/** A client that writes continuously and records the acknowledged writes. */
export interface Writer {
  readonly acknowledged: readonly string[]
  /** The longest time without an acknowledgement. */
  readonly longestGapMs: number
  stop(): Promise<void>
}

const PARENT = '/written'
const EMPTY = Buffer.alloc(0)
const PAUSE_MS = 25
const RETRY_MS = 200

export async function startWriter(connect: string, pauseMs = PAUSE_MS): Promise<Writer> {
  const addresses = connect.split(',')
  const acknowledged: string[] = []
  let [last, longestGapMs, stopped] = [performance.now(), 0, false]
  const gap = () => {
    longestGapMs = Math.max(longestGapMs, performance.now() - last)
    last = performance.now()
  }
  const write = async (session: Session, prefix: string) => {
    await session.create(PARENT, EMPTY).catch(() => {})
    for (let n = 0; !stopped; n++) {
      await session.create(`${PARENT}/${prefix}-${n}`, EMPTY)
      gap()
      acknowledged.push(`${prefix}-${n}`)
      await sleep(pauseMs)
    }
  }
  const run = async () => {
    for (let at = 0; !stopped; at++) {
      // The native client does not reconnect in a process whose earlier server is gone.
      const access = { connect: addresses[at % addresses.length]!, timeoutMs: 3000, client: 'builtin' } as const
      await withSession(access, (session) => write(session, `w${at}`)).catch(() => sleep(RETRY_MS))
    }
  }
  const running = run()
  while (acknowledged.length === 0) await sleep(20)
  longestGapMs = 0
  return {
    acknowledged,
    get longestGapMs() {
      return longestGapMs
    },
    async stop() {
      if (stopped) return
      gap()
      stopped = true
      await running
    },
  }
}

/** Returns the acknowledged writes that are missing. */
export async function lostWrites(connect: string, { acknowledged }: Writer): Promise<readonly string[]> {
  expect(acknowledged.length).toBeGreaterThan(20)
  const { exitCode, stdout, stderr } = await zkops(['znode', 'ls', PARENT, '--sync', '--connect', connect])
  expect(exitCode, stderr).toBe(0)
  const present = new Set(stdout.split('\n'))
  return acknowledged.filter((name) => !present.has(name))
}

/** Checks the longest write outage, and prints it in the full tier. */
export function reportDowntime(title: string, { acknowledged, longestGapMs }: Writer): void {
  expect(longestGapMs).toBeLessThan(45_000)
  if (!FULL) return
  console.info(`${title}: ${acknowledged.length} writes acknowledged, longest gap ${Math.round(longestGapMs)} ms`)
}
