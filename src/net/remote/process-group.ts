import { systemErrorCode } from '../../support/errors.ts'

/** Signals the group that `pid` leads. The group may have ended, or belong to root by now, as it does after sudo. */
export function killGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  if (pid === undefined) return
  try {
    process.kill(-pid, signal)
  } catch (error) {
    if (!['ESRCH', 'EPERM'].includes(systemErrorCode(error) ?? '')) throw error
  }
}
