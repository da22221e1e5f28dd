import { expect, test } from 'vitest'
import { credentialsOf, permissionsOf } from '../../../src/ensemble/survey/permissions.ts'

/** The server has uid 5 and the groups 6 and 7. `file` is "UID GID MODE" of /a/f. */
function readable(file, { above = '0 0 755', acls = '', exec = '0', capabilities = '0' } = {}) {
  const status = `Uid:\t5\t5\t5\t5\nGid:\t6\t6\t6\t6\nGroups:\t7\nCapEff:\t000${capabilities}\n`
  const sections = [
    { kind: 'owners', body: `${file} 1 a user:/a/f\n${above} 1 root:/a\n` },
    { kind: 'acls', body: acls },
    { kind: 'grants', detail: exec, body: 'r /a/f\n' },
  ]
  return permissionsOf(sections, credentialsOf(status, [])).read('/a/f').answer
}

const acls = '-rw-r-----+ 1 root root 1 Jan  1 00:00 /a/f\n'

test.each([
  ['5 0 400', {}, 'yes'],
  ['5 6 044', {}, 'no'],
  ['0 6 640', {}, 'yes'],
  ['0 7 640', {}, 'yes'],
  ['0 0 640', {}, 'no'],
  ['0 0 604', {}, 'yes'],
  ['0 0 644', { above: '0 0 744' }, 'no'],
  ['0 0 644', { above: 'unseen' }, 'unknown'],
  ['0 0 600', { capabilities: '2' }, 'yes'],
  ['0 0 600', { capabilities: '4' }, 'yes'],
  ['0 0 640', { acls }, 'unknown'],
  ['0 0 640', { acls, exec: '5' }, 'yes'],
])('a file with %s and %j is readable: %s', (file, more, expected) => {
  expect(readable(file, more)).toBe(expected)
})
