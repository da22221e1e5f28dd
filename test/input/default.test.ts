import { afterEach, expect, test, vi } from 'vitest'
import { swallowedPath } from '../../src/cli/flags/doctor.ts'
import { addressOf } from '../../src/input/default.ts'
import { nearestNames } from '../../src/input/missing-file.ts'
import { undoScope } from '../../src/operations/data/repair/undo-scope.ts'

afterEach(() => void vi.unstubAllEnvs())

test.each([
  [{}, {}, 'local://'],
  [{}, { ZKOPS_CONNECT: 'ssh://zk1' }, 'ssh://zk1'],
  [{ connect: 'docker://zk' }, { ZKOPS_ENSEMBLE: 'prod' }, 'docker://zk'],
  [{ ensemble: 'prod' }, { ZKOPS_CONNECT: 'ssh://zk1' }, undefined],
  [{ connect: 'zk1:2181' }, {}, undefined],
  [{}, { ZKOPS_ENSEMBLE: 'prod' }, undefined],
  [{}, { ZKOPS_CONNECT: 'zk1:2181' }, undefined],
  [{}, { ZKOPS_NO_LOCAL: '1' }, undefined],
])('with %j and %j, an offline command without a path takes %s', (flags, variables, address) => {
  for (const [name, value] of Object.entries({ ZKOPS_NO_LOCAL: '', ...variables })) vi.stubEnv(name, value)
  expect(addressOf(flags)).toBe(address)
})

test.each([
  ['log.100', ['log.f0', 'log.200']],
  ['log.1', ['log.9', 'log.f0']],
  ['log.fff', ['log.200']],
  ['snapshot.5', ['snapshot.100.gz']],
])('the files nearest to %s are %j', (wanted, nearest) => {
  expect(nearestNames(wanted, ['log.200', 'log.9', 'log.f0', 'log.old', 'snapshot.100.gz'])).toEqual(nearest)
})

test('a path on the command line is never replaced by the default', () => {
  expect(() => undoScope(['copy'], { sudo: true })).toThrow('both --sudo and "copy"')
  expect(swallowedPath({ peer: ['peer', 'copy'] })).toBe('copy')
  expect(swallowedPath({ peer: ['peer'], 'jvm-flag': ['-Da=1'] })).toBeUndefined()
})
