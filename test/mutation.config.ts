import { defineConfig } from 'vitest/config'

/** The tests that Stryker runs. They import the source directly and need no build or JVM. */
export default defineConfig({
  test: {
    include: [
      'test/{formats,quorum}/**/*.test.ts',
      'test/operations/log/{golden,verify-log}.test.ts',
      'test/ensemble/preflight/*.test.ts',
      'test/tree/{verdict,history,hidden-evidence}.test.ts',
      'test/znodes/members/gate.test.ts',
    ],
    exclude: ['**/*.server.test.ts'],
    setupFiles: ['test/helpers/runner/setup.ts'],
    tags: [{ name: 'slow' }],
    testTimeout: 600_000,
    env: { NO_COLOR: '1', TZ: 'UTC' },
  },
})
