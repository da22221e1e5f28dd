import { defineConfig } from 'vitest/config'

const SERVER_TESTS = 'test/**/*.server.test.ts'

const shared = {
  setupFiles: ['test/helpers/setup.ts'],
  server: { deps: { external: [/\/dist\//] } },
  testTimeout: 60_000,
  hookTimeout: 300_000,
  env: { NO_COLOR: '1', OCLIF_COLUMNS: '80', TZ: 'UTC' },
}

export default defineConfig({
  test: {
    globalSetup: ['test/helpers/build.ts'],
    // oclif and our own sink write past console; vitest must not stand in between
    disableConsoleIntercept: true,
    coverage: { provider: 'v8', include: ['src/**'] },
    projects: [
      {
        test: {
          ...shared,
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [SERVER_TESTS],
          // Many tests wait for a child process or a timer, so a third worker keeps two cores busy.
          maxWorkers: 3,
          // These tests download nothing through Node, which would parse the extra certificates at every start.
          env: { ...shared.env, NODE_EXTRA_CA_CERTS: '' },
        },
      },
      // Each worker may run a whole ensemble, and all of them share two cores.
      {
        test: {
          ...shared,
          name: 'servers',
          include: [SERVER_TESTS],
          maxWorkers: 2,
          sequence: { groupOrder: 1 },
          // A test can take several times as long while the other worker starts an ensemble.
          testTimeout: 240_000,
        },
      },
    ],
  },
})
