import { runningServer } from '../../datadir/running-server.ts'
import type { Change, Refusal } from '../../support/change.ts'

/** A change that requires a stopped server. */
export interface OfflineChange extends Change {
  /** The snapshot and log directories that no server may be using. */
  readonly directories?: readonly string[]
}

/** Refuses if a running server uses one of the directories. `directory` is the path as the user gave it. */
export async function runningServerRefusal(
  directory: string,
  directories: readonly string[],
): Promise<Refusal | undefined> {
  for (const dir of new Set(directories)) {
    const server = await runningServer(dir)
    if (server === undefined) continue
    const why = `a running server is using ${directory}: ${server.why}`
    return { code: 'refused.running-server', why, counterexample: { ...server } }
  }
  return undefined
}
