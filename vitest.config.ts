import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

const SERVER_TESTS = 'test/**/*.server.test.ts'
const HOST_TESTS = 'test/**/*.hosts.test.ts'
const SANDBOX_PORTS = fileURLToPath(new URL('test/helpers/runner/sandbox-ports.cjs', import.meta.url))

/** Vitest starts with the largest files. These are small but run for minutes, and would otherwise end the tier alone. */
const LONG_FILES = /\/(examples|sandbox-examples|documents|smoke|install|release|faults|roll-live|campaign)\.[\w.]+$/

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (LONG_FILES.test(moduleId) ? 0 : 1)
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b))
  }
}

const shared = {
  setupFiles: ['test/helpers/runner/setup.ts'],
  server: { deps: { external: [/\/dist\//] } },
  tags: [{ name: 'slow', description: 'Needs more than a quarter of a second, so `npm test` leaves it out.' }],
  // Every new or growing WebAssembly memory starts a full garbage collection. These flags make them rarer and cheaper.
  execArgv: ['--single-threaded-gc', '--no-incremental-marking', '--max-semi-space-size=64'],
  // The full tier runs many more cases in the same tests.
  testTimeout: process.env.ZKOPS_TEST_FULL === '1' ? 240_000 : 60_000,
  hookTimeout: 300_000,
  env: {
    NO_COLOR: '1',
    OCLIF_COLUMNS: '80',
    TZ: 'UTC',
    MAVEN_OPTS: `${process.env.MAVEN_OPTS ?? ''} -XX:TieredStopAtLevel=1`,
  },
}

export default defineConfig({
  test: {
    globalSetup: ['test/helpers/runner/global-setup.ts'],
    // oclif and our own sink write past console; vitest must not stand in between
    disableConsoleIntercept: true,
    sequence: { sequencer: LongestFirst },
    coverage: { provider: 'v8', include: ['src/**'] },
    projects: [
      {
        test: {
          ...shared,
          name: 'unit',
          // Vitest ignores --exclude for a project that has its own exclude list.
          include: ['test/**/!(*.server|*.hosts).test.ts'],
          // Many tests wait for a child process or a timer, so a third worker keeps two cores busy.
          maxWorkers: 3,
          // These tests download nothing through Node, which would parse the extra certificates at every start.
          env: { ...shared.env, NODE_EXTRA_CA_CERTS: '' },
        },
      },
      {
        test: {
          ...shared,
          name: 'servers',
          include: [SERVER_TESTS],
          // Each worker may run a whole ensemble on the same two cores, but often waits for an election or a timeout.
          maxWorkers: 3,
          sequence: { groupOrder: 1 },
          // A test can take several times as long while other workers start ensembles.
          testTimeout: 240_000,
          env: { ...shared.env, NODE_OPTIONS: `--require "${SANDBOX_PORTS}"` },
          execArgv: [...shared.execArgv, '--require', SANDBOX_PORTS],
        },
      },
      {
        test: {
          ...shared,
          name: 'hosts',
          include: [HOST_TESTS],
          maxWorkers: 2,
          sequence: { groupOrder: 2 },
          testTimeout: 600_000,
        },
      },
    ],
  },
})
