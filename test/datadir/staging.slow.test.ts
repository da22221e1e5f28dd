/* Outputs in an existing directory, whose entries cannot appear in one atomic step. */
import {
  appendFileSync,
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { newDirectory } from '../../src/datadir/new-directory.ts'
import { discardStaging } from '../../src/datadir/staging.ts'
import { type CliResult, ROOT, zkops } from '../helpers/cli/run.ts'
import { FIXTURES, FULL } from '../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'
import { sampled } from '../helpers/runner/sample.ts'

const FAULTS = ['--import', join(ROOT, 'test/helpers/cli/inject-faults.mjs')]
const SOURCE = join(FIXTURES, 'examples')
const signal = new AbortController().signal

const build = (output: string, env?: Readonly<Record<string, string>>): Promise<CliResult> =>
  zkops(
    ['snapshot', 'build', SOURCE, '--myid', '1', '--output', output, '--execute'],
    env === undefined ? {} : { nodeArgs: FAULTS, env },
  )
const buildWith = (fault: string, step: number, output: string): Promise<CliResult> =>
  build(output, { ZKOPS_FAULT: fault, ZKOPS_FAULT_AT: String(step) })

function newVolume(): string {
  const volume = scratchDirectory()
  mkdirSync(join(volume, 'lost+found'))
  return volume
}

function contents(directory: string): readonly string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .sort()
    .map((name) => {
      const path = join(directory, name)
      return statSync(path).isFile() ? `${name} ${readFileSync(path, 'base64')}` : name
    })
}

let steps: number
let complete: readonly string[]
/** The last steps move java.env, version-2 and myid, and sync the output. */
const MOVING_STEPS = 4
const faultPoints = (): readonly number[] => {
  const all = Array.from({ length: steps }, (_, i) => i + 1)
  return [...sampled(all.slice(0, -MOVING_STEPS), 1), ...all.slice(-MOVING_STEPS)]
}

test('counts the steps', async () => {
  const [volume, count] = [newVolume(), join(scratchDirectory(), 'count')]
  const { exitCode, stdout, stderr } = await build(volume, { ZKOPS_FAULT_COUNT: count })
  expect(exitCode, stdout + stderr).toBe(0)
  expect(readdirSync(volume)).toEqual(['java.env', 'lost+found', 'myid', 'version-2'])
  steps = Number(readFileSync(count, 'utf8'))
  complete = contents(volume)
})

test('a killed run leaves no partial data and no myid without data, and can be repeated', async () => {
  for (const step of faultPoints()) {
    const volume = newVolume()
    expect((await buildWith('KILL', step, volume)).signal).toBe('SIGKILL')
    const visible = contents(volume).filter((entry) => !entry.startsWith('.'))
    const data = (entries: readonly string[]) => entries.filter((entry) => !entry.startsWith('myid'))
    if (existsSync(join(volume, 'myid'))) expect(visible, `step ${step}`).toEqual(complete)
    if (existsSync(join(volume, 'version-2'))) expect(data(visible), `step ${step}`).toEqual(data(complete))
    const { exitCode, stdout } = await build(volume)
    expect(exitCode, `step ${step}: ${stdout}`).toBe(0)
    expect(contents(volume), `step ${step}`).toEqual(complete)
  }
})

test('a failure while the entries are moved leaves the directory empty', async () => {
  for (const step of FULL ? faultPoints().slice(0, -1) : [steps - 1]) {
    const volume = newVolume()
    expect((await buildWith('EDQUOT', step, volume)).exitCode, `step ${step}`).toBe(6)
    expect(contents(volume), `step ${step}`).toEqual(['lost+found'])
  }
})

test('the data of a killed run is kept once a server has changed it', async () => {
  const volume = newVolume()
  await buildWith('KILL', steps - 1, volume)
  appendFileSync(join(volume, 'version-2/log.1bb'), 'a write')
  const before = contents(volume)
  const { exitCode, stdout } = await build(volume)
  expect([exitCode, stdout]).toEqual([5, expect.stringContaining('contains version-2')])
  expect(contents(volume)).toEqual(before)
})

test('the next run removes what a killed one has left next to a new directory', async () => {
  const parent = scratchDirectory()
  await buildWith('KILL', 6, join(parent, 'new'))
  expect(readdirSync(parent)).toEqual([expect.stringMatching(/^\.new\.partial-/)])
  expect((await build(join(parent, 'new'))).exitCode).toBe(0)
  expect(readdirSync(parent)).toEqual(['new'])
})

test('a second writer is refused, and a writer whose files were discarded publishes nothing', async () => {
  const volume = newVolume()
  const first = await newDirectory(volume)
  await first.write('myid', (write) => write(Buffer.from('1')))
  await expect(newDirectory(volume)).rejects.toMatchObject({ code: 'refused.target-exists' })
  await discardStaging(first.temporary)
  await expect(first.write('version-2/snapshot.1', async () => {})).rejects.toMatchObject({ code: 'stopped.output' })
  await expect(first.commit(signal)).rejects.toMatchObject({ code: 'stopped.output' })
  await first[Symbol.asyncDispose]()
  expect(contents(volume)).toEqual(['lost+found'])
})

test('a file that appears in the output in the meantime is not replaced', async () => {
  const volume = newVolume()
  const output = await newDirectory(volume)
  await output.write('myid', (write) => write(Buffer.from('1')))
  writeFileSync(join(volume, 'myid'), '2')
  await expect(output.commit(signal)).rejects.toMatchObject({ code: 'refused.target-exists' })
  await output[Symbol.asyncDispose]()
  expect(contents(volume)).toEqual(['lost+found', `myid ${btoa('2')}`])
})

test('logs from a private directory stay private in an open one', async () => {
  const [source, volume] = [scratchDirectory(), newVolume()]
  cpSync(join(SOURCE, 'log.1'), join(source, 'log.1'))
  chmodSync(join(source, 'log.1'), 0o644)
  chmodSync(source, 0o700)
  chmodSync(volume, 0o755)
  expect((await zkops(['log', 'chop', source, '--to-zxid', '0x9', '--output', volume, '--execute'])).exitCode).toBe(0)
  expect([volume, join(volume, 'log.1')].map((path) => statSync(path).mode & 0o777)).toEqual([0o755, 0o600])
})
