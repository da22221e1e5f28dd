import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import type { TestProject } from 'vitest/node'
import { ROOT } from '../cli/run.ts'
import { needsBuild } from './needs-build.ts'
import { stateHome } from './state-home.ts'

const BUILD = [['scripts/build.mjs', '--if-needed']]
/** The sources import the kernels and the schemas, so every test needs them. */
const GENERATE_SOURCES = [['scripts/build-kernel.mjs', '--if-needed'], ['scripts/schemas/build.mjs']]

/** Vitest global set-up: builds what the selected test files need. Returns the teardown. */
export default function build({ vitest }: TestProject): () => void {
  const buildsAll = process.env.ZKOPS_TEST_NO_BUILD === undefined && needsBuild(vitest.state.getPaths())
  for (const script of buildsAll ? BUILD : GENERATE_SOURCES) {
    execFileSync(process.execPath, script, { cwd: ROOT, stdio: 'inherit' })
  }
  return () => rmSync(stateHome(process.pid), { recursive: true, force: true })
}
