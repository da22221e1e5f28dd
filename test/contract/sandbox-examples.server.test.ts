/* The examples in the help that start their own servers. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { examplesIn } from '../helpers/cli/example-places.ts'
import { BIN, run } from '../helpers/cli/run.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'

let stage: string
beforeAll(() => {
  stage = mkdtempSync(join(tmpdir(), 'zkops-live-examples-'))
  mkdirSync(join(stage, 'bin'))
  writeFileSync(join(stage, 'bin/zkops'), `#!/bin/sh\nexec "${process.execPath}" "${BIN}" "$@"\n`)
  chmodSync(join(stage, 'bin/zkops'), 0o755)
})
afterAll(async () => {
  for (const name of ['rehearsal', 'other', 'sandbox']) await shell(`zkops sandbox down ${name}`)
  rmSync(stage, { recursive: true })
})

const shell = (line: string) =>
  run('sh', ['-c', line], {
    cwd: stage,
    env: {
      PATH: `${join(stage, 'bin')}:${process.env.PATH}`,
      XDG_STATE_HOME: join(stage, 'state'),
      NODE_EXTRA_CA_CERTS: undefined,
    },
  })

/** In the order in which they make sense. */
const ORDER = [
  ...['install', 'versions', 'up', 'ls', 'status', 'logs'].map((word) => `sandbox ${word}`),
  ...['join', 'kill', 'start', 'pause', 'resume', 'stop', 'down'].map((word) => `sandbox ${word}`),
  'demo',
]
const SAMPLE = FULL ? ORDER : ['sandbox up', 'sandbox status', 'sandbox down']

test('the examples of the sandbox and the demo run in sequence', async () => {
  const examples = examplesIn('sandbox')
  expect(new Set(examples.map(({ name }) => name))).toEqual(new Set(ORDER))
  expect((await shell('zkops sandbox up --standalone --name other')).exitCode).toBe(0)
  for (const { line } of SAMPLE.flatMap((next) => examples.filter(({ name }) => name === next))) {
    const { exitCode, stdout, stderr } = await shell(line)
    expect(exitCode, `${line}\n${stderr}`).toBe(0)
    expect(stdout, line).not.toBe('')
    if (line.includes('--json')) expect(typeof JSON.parse(stdout)).toBe('object')
  }
  expect((await shell('zkops sandbox ls --json')).stdout).toContain('"sandbox"')
}, 900_000)
