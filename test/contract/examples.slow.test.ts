/* The examples in the help that need only files. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { createExampleDirectory, resetExampleDirectory } from '../helpers/cli/example-directory.ts'
import { examplesIn } from '../helpers/cli/example-places.ts'
import { ROOT, run } from '../helpers/cli/run.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'

const examples = examplesIn('files')
const GUARD = join(ROOT, 'test/contract/offline-guard.mjs')

let stage: string

beforeAll(() => {
  stage = createExampleDirectory(`--import "${GUARD}"`)
})
beforeEach(() => resetExampleDirectory(stage))
afterAll(() => rmSync(stage, { recursive: true }))

const shell = (line: string) =>
  run('sh', ['-c', line], {
    cwd: stage,
    env: { NODE_EXTRA_CA_CERTS: undefined, PATH: `${join(stage, 'bin')}:${process.env.PATH}` },
  })

const withJson = examples.filter(({ line, command }) => command.takesJson && !line.includes('|'))
/** Outside the full tier, one example of each command is repeated with --json. */
const repeated = withJson.filter((one) => FULL || one === withJson.find(({ command }) => command === one.command))

describe.each(examples.map((example) => [example.line, example] as const))('%s', (line, example) => {
  test('runs, without the native client, a socket, or a child process other than the survey of this host', async () => {
    const { exitCode, stdout, stderr } = await shell(line)
    expect(stderr).not.toContain('offline guard')
    expect([0, 1], stderr).toContain(exitCode)
    expect(stdout).not.toBe('')
  })

  if (repeated.includes(example))
    test('prints exactly one JSON document with --json', async () => {
      const { exitCode, stdout, stderr } = await shell(`${line.replace(' --json', '')} --json`)
      expect([0, 1], stderr).toContain(exitCode)
      expect(typeof JSON.parse(stdout)).toBe('object')
    })
})

test('the offline guard catches forbidden access', async () => {
  const spawn = await run(process.execPath, ['--import', GUARD, '-e', "require('child_process').spawnSync('true')"])
  const socket = await run(process.execPath, ['--import', GUARD, '-e', "require('net').connect(1)"])
  const native = await run(process.execPath, ['--import', GUARD, '-e', "require('zookeeper')"], { cwd: ROOT })
  expect([spawn, socket, native].map(({ exitCode }) => exitCode)).toEqual([99, 99, 99])
})

test('the guard catches an ES import of the native client', async () => {
  const imported = await run(process.execPath, ['--import', GUARD, '-e', "import('zookeeper')"], { cwd: ROOT })
  expect(imported.exitCode).toBe(99)
})
