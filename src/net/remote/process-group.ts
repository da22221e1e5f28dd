/* The local processes of commands. Each leads a process group of its own, and has no terminal. */
import type { ChildProcess } from 'node:child_process'
import { systemErrorCode } from '../../support/errors.ts'
import { withoutInheritedDescriptors } from '../../support/inherited-descriptors.ts'
import { RES_OPTIONS } from '../lookup.ts'
import type { Invocation } from './command.ts'

type Stdin = 'ignore' | 'pipe'

export interface Spawned {
  readonly child: ChildProcess
  /** Why the process did not start. Call it at once if the child has no pid. */
  startError(): Promise<unknown>
}

/** Loads the function that starts a command of the user, a supervisor or a platform. */
export async function commandStarter(): Promise<(invocation: Invocation, stdin: Stdin) => Spawned> {
  const { execa } = await import('execa')
  const options = { reject: false, buffer: false, cleanup: false, detached: true, env: { RES_OPTIONS } } as const
  return ({ program, args }, stdin) =>
    withoutInheritedDescriptors([stdin, 'pipe', 'pipe'], (stdio) => {
      // The types of execa do not allow numeric descriptors after the third entry.
      const descriptors = stdio as readonly unknown[] as ['pipe', 'pipe', 'pipe']
      const subprocess = execa(program, args, { ...options, stdio: descriptors })
      return { child: subprocess.nodeChildProcess, startError: () => subprocess }
    })
}

/**
 * Starts one of zkops's own scripts or connections. Every check from cron does that, so it does not load execa.
 * `isShortLived` says that the process ends with zkops.
 */
export function spawnGroup({ program, args }: Invocation, stdin: Stdin, isShortLived: boolean): ChildProcess {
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
