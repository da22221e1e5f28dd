import type { VerifySnapshotResult } from '../../../src/datadir/read/examine-snapshot.ts'
import { verifySnapshot } from '../../../src/operations/snapshot/verify.ts'
import { noProgress } from '../../../src/support/progress.ts'

/** Runs `snapshot verify` in this process. */
export function verifyOne(location: string, juteMaxbuffer = 1_048_575): Promise<VerifySnapshotResult> {
  return verifySnapshot({
    location,
    digest: true,
    juteMaxbuffer,
    signal: new AbortController().signal,
    progress: noProgress,
  })
}
