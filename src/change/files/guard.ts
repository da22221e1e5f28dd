import { pendingUnitOf } from '../../datadir/installation/pending-unit.ts'
import { localServerOf } from '../../datadir/local-server.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { runningServer } from '../../datadir/running-server.ts'
import { type Change, type Refusal, refusal } from '../../support/change.ts'
import { quoted } from '../../support/shell-words.ts'

/** A change that requires a stopped server. */
export interface OfflineChange extends Change {
  /** The text that the user must type to accept a loss. */
  readonly typed?: string | null
  /** The snapshot and log directories that no server may be using. */
  readonly directories?: readonly string[]
}

/** Refuses if a server uses one of the directories, or is about to. `directory` is the path as the user gave it. */
export async function runningServerRefusal(
  directory: string,
  directories: readonly string[],
): Promise<Refusal | undefined> {
  for (const dir of new Set(directories)) {
    const [server, warning] = await Promise.all([runningServer(dir), stopWarningFor(dir)])
    if (warning !== undefined) return refusal('running-server', warning, { ...server })
    if (server !== undefined) {
      return refusal('running-server', `a running server is using ${directory}: ${server.why}`, { ...server })
    }
    const unitRefusal = pendingUnitRefusal(directory, dir)
    if (unitRefusal !== undefined) return unitRefusal
  }
  return undefined
}

/** A server that systemd starts during a change could load a mixture of old and new files, and write to them. */
function pendingUnitRefusal(name: string, directory: string): Refusal | undefined {
  const unit = pendingUnitOf(directory)
  if (unit === undefined) return undefined
  const why = `${unit} is about to start a server on ${name}. Run "systemctl stop ${quoted(unit)}" as root first`
  return refusal('running-server', why)
}

/** The usual refusal invites a stop, which would lose a tree that exists only in memory. */
async function stopWarningFor(directory: string): Promise<string | undefined> {
  const server = localServerOf(directory)
  if (server === undefined) return undefined
  const { observeLocalServer } = await import('../../ensemble/stop/observe.ts')
  const { judgeStop, stopWarning } = await import('../../ensemble/stop/verdict.ts')
  const stop = judgeStop(await observeLocalServer(server, new AbortController().signal))
  if (stop.answer !== 'no') return undefined
  const { problem, remedy } = stopWarning('the running server', stop, ` ${quoted(directory)}`)
  return `${problem}. ${remedy}`
}

/** Refuses a change to the snapshots and logs of a running server. */
export function runningRefusalAt({ directory, snapshots, logs }: DataLocation): Promise<Refusal | undefined> {
  return runningServerRefusal(directory, [snapshots, logs])
}
