/* The lock on a check's state file, and the findings about that file. */

import { basename, dirname, join } from 'node:path'
import { type HealthState, writeHealthState } from '../../ensemble/state/state.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import { withLock } from '../../support/lock.ts'
import { makeDirectories } from '../../support/owner/fs.ts'

/** Serializes runs for the same target. If the lock cannot be created (a full disk), the check runs without it. */
export async function withStateLock<T>(file: string, waitMs: number, run: () => Promise<T>): Promise<T> {
  const lock = join(dirname(file), `.${basename(file)}.lock`)
  let started = false
  const once = () => {
    started = true
    return run()
  }
  try {
    await makeDirectories(dirname(file), 0o700)
    const result = await withLock(lock, once, waitMs)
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
    return [unwritten('warning', (error as Error).message)]
  }
}

/** A note if the default directory cannot be created, as for a user without a home. The check then keeps no state. */
export async function missingDirectory(file: string): Promise<Finding | undefined> {
  const code = await makeDirectories(dirname(file), 0o700).then(() => undefined, systemErrorCode)
  return code === undefined ? undefined : unwritten('info', `cannot create ${dirname(file)}: ${code}`)
}

const unwritten = (severity: Finding['severity'], why: string): Finding =>
  makeFinding('health.state-unwritten', severity, `cannot save the state for the next run: ${why}`, {
    remedy: 'Pass --state with a file on a writable volume with free space.',
  })

export function ignoredState(problem: string, unsupported: boolean): Finding {
  if (!unsupported) {
    return { code: 'health.state-ignored', severity: 'info', message: `treated as a first run: ${problem}` }
  }
  const message = `${problem}: the file was left unchanged, and changes between runs are not detected`
  const remedy = 'Use the version of zkops that wrote the file, pass another --state, or delete the file.'
  return makeFinding('health.state-ignored', 'warning', message, { remedy })
}
