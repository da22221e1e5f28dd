import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { ROOT } from '../cli/run.ts'
import { stateHome } from './state-home.ts'

/** Vitest global set-up: tests that run bin/run.js need a current dist/. Returns the teardown. */
export default function build(): () => void {
  // Tests of the sources need the generated schemas even without a build.
  const script =
    process.env.ZKOPS_TEST_NO_BUILD === undefined ? ['scripts/build.mjs', '--if-needed'] : ['scripts/schemas/build.mjs']
  execFileSync(process.execPath, script, { cwd: ROOT, stdio: 'inherit' })
  return () => rmSync(stateHome(process.pid), { recursive: true, force: true })
}
