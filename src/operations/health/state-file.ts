/* The lock on a check's state file, and the findings about that file. */

import { mkdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { Target } from '../../ensemble/inventory/target.ts'
import { type HealthState, writeHealthState } from '../../ensemble/state/state.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import { withLock } from '../../support/lock.ts'

/** Serializes runs for the same target. If the lock cannot be created (a full disk), the check runs without it. */
export async function withStateLock<T>(file: string, { timeoutMs }: Target, run: () => Promise<T>): Promise<T> {
  const lock = join(dirname(file), `.${basename(file)}.lock`)
  let started = false
  const once = () => {
    started = true
    return run()
  }
  try {
    await mkdir(dirname(file), { recursive: true, mode: 0o700 })
    const result = await withLock(lock, once, 2 * timeoutMs)
    if (result !== 'busy') return result
  } catch (error) {
    if (started) throw error
    return run()
  }
  throw new ZkopsError('refused.running', `another check of this target is running and has locked ${file}`, {
    hint: 'Schedule checks further apart. A check of hung members takes several times its timeout.',
  })
}

export async function writeState(file: string, state: Omit<HealthState, 'form'>): Promise<readonly Finding[]> {
  try {
    await writeHealthState(file, state)
    return []
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    return [stateFinding('health.state-unwritten', `cannot save the state for the next run: ${why}`)]
  }
}

export function ignoredState(problem: string, unsupported: boolean): Finding {
  if (!unsupported) return stateFinding('health.state-ignored', `treated as a first run: ${problem}`)
  const message = `${problem}: the file was left unchanged, and changes between runs are not detected`
  const remedy = 'Use the version of zkops that wrote the file, pass another --state, or delete the file.'
  return makeFinding('health.state-ignored', 'warning', message, { remedy })
}

export function stateFinding(
  code: `health.${'state-ignored' | 'state-unwritten' | 'silence-ignored'}`,
  message: string,
): Finding {
  return { code, severity: code === 'health.state-unwritten' ? 'warning' : 'info', message }
}
