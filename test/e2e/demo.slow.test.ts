/* The demo on a machine without Java. The examples of the live commands run it with a real ensemble. */
import { expect, test } from 'vitest'
import type { DemoResult } from '../../src/operations/demo/demo.ts'
import { BIN, run } from '../helpers/cli/run.ts'

test('without Java, the demo generates, repairs and then diagnoses', { timeout: 300_000 }, async () => {
  const { exitCode, stdout, stderr } = await run(process.execPath, [BIN, 'demo', '--json'], { env: { PATH: '' } })
  expect(exitCode, stderr).toBe(0)
  const { steps, skipped } = JSON.parse(stdout) as DemoResult
  expect(steps.map(({ command }) => command).join('\n')).toMatch(
    /^zkops config generate .*^zkops log verify .*^zkops repair .*^zkops diagnose /ms,
  )
  expect(skipped.map(({ what }) => what)).toEqual(['the real ensemble'])
})
