import { execFileSync } from 'node:child_process'
import { ROOT } from '../cli/run.ts'

/** Vitest global set-up: tests that run bin/run.js need a current dist/. */
export default function build(): void {
  // Tests of the sources need the generated schemas even without a build.
  const script =
    process.env.ZKOPS_TEST_NO_BUILD === undefined ? ['scripts/build.mjs', '--if-needed'] : ['scripts/schemas/build.mjs']
  execFileSync(process.execPath, script, { cwd: ROOT, stdio: 'inherit' })
}
