/* The local processes of commands. Each leads a process group of its own, and has no terminal. */
import type { ChildProcess } from 'node:child_process'
import { systemErrorCode } from '../../support/errors.ts'
import { withoutInheritedDescriptors } from '../../support/inherited-descriptors.ts'
import { RES_OPTIONS } from '../lookup.ts'
import type { Invocation } from './command.ts'

/** `isShortLived` says that the process ends with zkops. */
export function spawnGroup(
  { program, args }: Invocation,
  stdin: 'ignore' | 'pipe',
  isShortLived: boolean,
): ChildProcess {
  const { spawn } = process.getBuiltinModule('node:child_process')
  const env = { ...process.env, RES_OPTIONS }
  return withoutInheritedDescriptors(
    [stdin, 'pipe', 'pipe'],
    (stdio) => spawn(program, args, { stdio, env, detached: true }),
    isShortLived,
  )
}

/** Signals the group that `pid` leads. The group may have ended, or belong to root by now, as it does after sudo. */
export function killGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  if (pid === undefined) return
  try {
    process.kill(-pid, signal)
  } catch (error) {
    if (!['ESRCH', 'EPERM'].includes(systemErrorCode(error) ?? '')) throw error
  }
}
