import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** The XDG_STATE_HOME of the workers of a Vitest process. */
export const stateHome = (pid: number): string => join(tmpdir(), `zkops-test-state-${pid}`)
