import { expect, test } from 'vitest'
import { processOf } from '../../../src/hosts/survey/process.ts'
import { readerOf } from '../../../src/hosts/survey/sections.ts'

test.each([
  ['a unit with its own mounts', '4211', false],
  ['a container', '4211\t1', true],
])('only a deeper pid namespace is a container: %s', (_, pids, isInContainer) => {
  const status = { kind: 'status', detail: '', body: `NSpid:\t${pids}\nNSpgid:\t4211\t1\n` }
  const process = processOf(readerOf([{ kind: 'process', detail: '4211', body: '' }, status]))
  expect(process).toMatchObject({ sharesMounts: false, isInContainer })
})
