import { afterEach } from 'vitest'
import { allowScriptTime } from '../../../src/net/remote/time-limit.ts'
import { takePrintedProblems } from '../cli/printed.ts'
import { stateHome } from './state-home.ts'
import { restoreEnvironment } from './worker-environment.ts'

restoreEnvironment()
delete process.env.FORCE_COLOR
// Keeps the user's sandboxes out of the tests. All workers share one state directory, so that their ports do not
// collide.
process.env.XDG_STATE_HOME = stateHome(process.ppid)
Object.assign(globalThis, { oclif: { enableAutoTranspile: false } })

afterEach(() => {
  process.exitCode = undefined
  allowScriptTime(0)
  const problems = takePrintedProblems()
  if (problems.length > 0) throw new Error(`zkops printed advice that does not work:\n${problems.join('\n')}`)
})
