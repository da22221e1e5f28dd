/* Identifies a process by pid and start time, because pids are reused. */
import { execFileSync } from 'node:child_process'
import { readFileSync, readlinkSync } from 'node:fs'
import { attempt, systemErrorCode } from './errors.ts'

export interface ProcessIdentity {
  readonly pid: number
  /** Clock ticks since boot (/proc), or the text of `ps -o lstart`. */
  readonly startedAt: string
}

/** A pid means one process only within a boot and a PID namespace. Containers may share a host name, but not these. */
export interface ProcessScope {
  readonly boot: string
  readonly namespace: string
}

/** Undefined if /proc does not provide the boot id and the PID namespace. */
export function processScope(): ProcessScope | undefined {
  return attempt(() => ({
    boot: readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim(),
    namespace: readlinkSync('/proc/self/ns/pid'),
  }))
}

export function isOwnScope({ boot, namespace }: ProcessScope): boolean {
  const ownScope = processScope()
  return boot === ownScope?.boot && namespace === ownScope.namespace
}

/** Returns the identity of the process that currently has this pid, or undefined if there is none. */
export function processIdentity(pid: number): ProcessIdentity | undefined {
  const startedAt = procStat(pid)?.startedAt ?? psStart(pid)
  return startedAt === undefined ? undefined : { pid, startedAt }
}

/** True if this exact process is running. A zombie counts only while some of its threads are still exiting. */
export function isRunning(identity: ProcessIdentity): boolean {
  const stat = procStat(identity.pid)
  if (stat !== undefined) return stat.startedAt === identity.startedAt && !hasEnded(stat)
  return psStart(identity.pid) === identity.startedAt
}

/** The first thread of a killed JVM may be gone while the last one has not closed its files and sockets yet. */
export function hasEnded({ state, threads }: ProcessState): boolean {
  const isDead = state === 'X'
  const isZombie = state === 'Z'
  return isDead || (isZombie && threads <= 1)
}

export interface ProcessState {
  readonly state: string
  readonly threads: number
  readonly startedAt: string
}

/** Indexes into the fields of /proc/PID/stat that follow the program name. */
const THREADS_FIELD = 17
const START_TIME_FIELD = 19

export function procStat(pid: number): ProcessState | undefined {
  return attempt(() => {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8')
    // The second field is the program name in parentheses, and may contain any character.
    const fields = text.slice(text.lastIndexOf(')') + ') '.length).split(' ')
    return { state: fields[0]!, threads: Number(fields[THREADS_FIELD]), startedAt: fields[START_TIME_FIELD]! }
  })
}

function psStart(pid: number): string | undefined {
  if (process.platform === 'linux') return undefined
  const output = attempt(() => execFileSync('ps', ['-o', 'lstart=', '-p', String(pid)], { encoding: 'utf8' }))
  return output?.trim() || undefined
}

/** Also finds the processes of other users, which the hidepid option of /proc hides. */
export function processExists(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return systemErrorCode(error) === 'EPERM'
  }
}
