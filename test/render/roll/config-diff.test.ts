import { expect, test } from 'vitest'
import { releaseOf } from '../../../src/config/release.ts'
import { diffOf } from '../../../src/operations/roll/config/diff.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { configDiffsText } from '../../../src/render/roll/config-diffs.ts'

const diff = (id: number, before: string, after: string) =>
  diffOf({ id, file: '/none/zoo.cfg', before: Buffer.from(before), after: Buffer.from(after) }, releaseOf('3.9')!)

const text = (files, verbose = false): string[] =>
  configDiffsText(files, createStyle({ color: false, unicode: true, verbose }))
    .trimEnd()
    .split('\n')

test('a file that a server has rewritten shows only the settings that change, once for all members', () => {
  const rewritten = 'syncLimit=5\nmaxClientCnxns=60\ndataDir=/data\ninitLimit=10\nreconfigEnabled=TRUE\nforceSync=no\n'
  const generated = '# Timing\ninitLimit=20\nsyncLimit=5\nreconfigEnabled=true\ndataDir=/data\nsnapCount=5000\n'
  expect(text([1, 2, 3, 4, 5].map((id) => diff(id, rewritten, generated)))).toEqual([
    'zoo.cfg of servers 1, 2, 3, 4, 5:',
    '  initLimit: 10 → 20',
    '  forceSync: no → not set (default: yes)',
    '  snapCount: not set (default: 100000) → 5000',
    expect.stringMatching(/^\d+ other changed lines \(--verbose/),
  ])
})

test('members and phases with different changes are listed separately, and secrets are hidden', () => {
  const stores = (id: number) => `ssl.quorum.keyStore.password=new\nssl.quorum.keyStore.location=/${id}.pem\n`
  const first = [1, 2].map((id) => ({ phase: 1, ...diff(id, 'ssl.quorum.keyStore.password=old\n', stores(id)) }))
  expect(text([...first, { phase: 2, ...diff(1, 'sslQuorum=false\n', 'sslQuorum=true\n') }])).toEqual([
    'phase 1, zoo.cfg of servers 1, 2:',
    '  ssl.quorum.keyStore.password: (hidden) → (hidden)',
    'phase 1, zoo.cfg of server 1:',
    '  ssl.quorum.keyStore.location: not set → /1.pem',
    'phase 1, zoo.cfg of server 2:',
    '  ssl.quorum.keyStore.location: not set → /2.pem',
    'phase 2, zoo.cfg of server 1:',
    '  sslQuorum: false → true',
  ])
})

test.each([
  ['a=1\n', false, '  the file is unchanged, but the member needs a restart to apply it'],
  ['# why\na=1\n', false, '  no setting changes its value'],
  ['# why\na=1\n', true, '+# why'],
])('a=1 replaced by %j, verbose: %s', (after, verbose, line) => {
  expect(text([diff(1, 'a=1\n', after)], verbose)[1]).toBe(line)
})
