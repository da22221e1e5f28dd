import { expect, test } from 'vitest'
import { swallowedPath } from '../../src/cli/flags/doctor.ts'
import { resolveAllServerDirectories } from '../../src/input/directories.ts'
import { nearestNames } from '../../src/input/missing-file.ts'
import { undoScope } from '../../src/operations/data/repair/undo-scope.ts'
import { requireOnlyPaths } from '../../src/support/host-address.ts'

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
  expect(() => requireOnlyPaths({ ensemble: 'prod' }, ['copy'])).toThrow('both --ensemble and "copy"')
  expect(swallowedPath({ peer: ['peer', 'copy'] })).toBe('copy')
  expect(swallowedPath({ peer: ['peer'], 'jvm-flag': ['-Da=1'] })).toBeUndefined()
})

test('ids that follow --member as separate words are not taken for directories', async () => {
  await expect(resolveAllServerDirectories(['2', '3'], { members: { ids: [1] } })).rejects.toMatchObject({
    code: 'usage',
    hint: 'Pass --member 1,2,3.',
  })
})
