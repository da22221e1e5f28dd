import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach } from 'vitest'
import { allowScriptTime } from '../../../src/net/remote/time-limit.ts'
import { restoreEnvironment } from './worker-environment.ts'

restoreEnvironment()
delete process.env.FORCE_COLOR
// Keeps the user's sandboxes out of the tests. All workers share one state directory, so that their ports do not
// collide.
process.env.XDG_STATE_HOME = join(tmpdir(), `zkops-test-state-${process.ppid}`)
Object.assign(globalThis, { oclif: { enableAutoTranspile: false } })

afterEach(() => {
  process.exitCode = undefined
  allowScriptTime(0)
})
