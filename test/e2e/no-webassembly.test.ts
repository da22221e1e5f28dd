import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { instantiate } from '../../src/formats/kernel/webassembly.ts'
import { zkops } from '../helpers/cli/run.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'

const JITLESS = { nodeArgs: ['--jitless'] }
const DIRECTORY = join(FIXTURES, '3.9.5/standalone')

/** Replaces WebAssembly with a mock, and expects the error of a kernel that is not compiled yet. */
function expectCause(mock, cause) {
  vi.stubGlobal('WebAssembly', mock)
  onTestFinished(() => vi.unstubAllGlobals())
  expect(() => instantiate(btoa(cause))).toThrow(
    expect.objectContaining({ code: 'environment.webassembly', message: expect.stringContaining(cause) }),
  )
}

const throwing = (error) =>
  class {
    constructor() {
      throw error
    }
  }

test('names the reason why a kernel cannot run', () => {
  expectCause(undefined, 'WebAssembly is disabled')
  expectCause({ Module: throwing(new Error('Wasm SIMD unsupported')) }, 'SIMD is unavailable')
  expectCause({ Module: Object, Instance: throwing(new RangeError('Out of memory')) }, 'cannot reserve its memory')
})

test.each(['log verify', 'snapshot verify', 'snapshot show', 'data doctor'])(
  '%s gives no verdict without WebAssembly',
  { tags: ['slow'] },
  async (command) => {
    expect(await zkops([...command.split(' '), DIRECTORY], JITLESS)).toMatchObject({
      exitCode: 4,
      stdout: '',
      stderr: expect.stringContaining('Remove --jitless'),
    })
  },
)

test('a command that reads no log or snapshot needs no WebAssembly', { tags: ['slow'] }, async () => {
  const args = ['explain', 'environment.webassembly']
  expect(await zkops(args, JITLESS)).toMatchObject({ exitCode: 0, stdout: (await zkops(args)).stdout })
})
