import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { logEvidence } from '../../../src/operations/diagnose/collect/log-evidence.ts'
import { ownershipOf } from '../../../src/operations/diagnose/collect/log-ownership.ts'
import { logNameOf, rotationsExpression } from '../../../src/operations/diagnose/collect/log-patterns.ts'
import { ownSources } from '../../../src/operations/diagnose/collect/own-sources.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const ID = '1:7'
const A = { paths: ['/a/zoo.cfg', '/data/a'], uid: 100, open: [], declared: [] }
const B = { paths: ['/b/zoo.cfg', '/data/b'], uid: 100, open: [], declared: [] }
const LOG = { ids: [ID], uid: 100, mentions: [] }
const [OPEN, DECLARED] = [{ open: [ID] }, { declared: [ID] }]

test.each([
  ['that only A has open', {}, OPEN, DECLARED, 'yes'],
  ['that both have open', {}, OPEN, OPEN, 'unknown'],
  ["that names A's configuration in B's directory", { mentions: ['/a/zoo.cfg'] }, {}, DECLARED, 'yes'],
  ["that names A's data", { mentions: ['/data/a'] }, {}, {}, 'yes'],
  ['that names both', { mentions: ['/a/zoo.cfg', '/b/zoo.cfg'] }, DECLARED, {}, 'unknown'],
  ['that A has open and B has overwritten', { mentions: ['/b/zoo.cfg'] }, OPEN, {}, 'unknown'],
  ["in A's directory that names a deleted configuration", { mentions: ['/old/zoo.cfg'] }, DECLARED, {}, 'yes'],
  ["of root in A's directory", { uid: 0 }, DECLARED, {}, 'yes'],
  ['in a common directory', {}, DECLARED, DECLARED, 'unknown'],
  ["of A's user in a common directory", {}, DECLARED, { ...DECLARED, uid: 200 }, 'yes'],
  ["of B's user in A's directory", { uid: 200 }, DECLARED, { uid: 200 }, 'unknown'],
  ["of A's user while B's is unknown", {}, {}, { uid: undefined }, 'unknown'],
  ['without any evidence', { uid: 0 }, {}, {}, 'unknown'],
])('the owner of a log %s', (_, logFacts, factsOfA, factsOfB, expected) => {
  const log = { ...LOG, ...logFacts }
  const a = { ...A, ...factsOfA }
  const b = { ...B, ...factsOfB }
  expect(ownershipOf(log, a, [b])).toBe(expected)
  expect(ownershipOf(log, b, [a])).toBe(expected === 'yes' ? 'no' : 'unknown')
  expect(ownershipOf(log, a, [])).toBe('yes')
})

test.each([
  ['an earlier installation with the same data', 'matched', 'named /old/zoo.cfg', '/data/a', 0],
  ['a configuration with other data', 'matched', 'named /b/zoo.cfg', '/data/b', 1],
  ['another spelling of its path', 'matched', 'running /a/bin/../zoo.cfg', '', 0],
  ['the only server beside a guessed sample', 'guessed', 'named /b/zoo.cfg', '/data/b', 0],
])('the neighbours of a member, given %s', (_, configSource, detail, data, count) => {
  const sections = [
    { kind: 'server', detail: 'own /a/zoo.cfg', body: 'data /data/a/\n' },
    { kind: 'server', detail, body: `data ${data}\n` },
  ]
  expect(logEvidence(sections, { state: 'absent', configSource }).neighbours).toHaveLength(count)
})

test('skipping a log skips its rotations and no other log', () => {
  const paths = [
    ...['zk.log', 'zk.log.1.gz', 'zk.log.2026-01-02', 'zk-2026-01-02.log.gz', 'zk-b.log', 'zk2.log', 'zk.out'],
    ...['server', 'server.1', 'server.2.gz', 'server-b', 'server-b.log'],
  ].map((name) => `/a+b (c)/[d]/${name}`)
  for (const name of paths.map(logNameOf)) {
    const expression = new RegExp(rotationsExpression(name))
    expect(paths.filter((path) => expression.test(path))).toEqual(paths.filter((path) => logNameOf(path) === name))
  }
})

test('two stopped servers share a log directory', { tags: ['slow'] }, async () => {
  const root = scratchDirectory()
  const start = (config: string): string => `INFO Reading configuration from: ${root}/${config}\n`
  const files = {
    'a/zoo.cfg': `dataDir=${root}/data-a\n`,
    'b/zoo.cfg': `dataDir=${root}/data-b\n`,
    'logs/own.log': 'INFO no start\n',
    'logs/own.log.1': start('link/zoo.cfg'),
    'logs/other.log': 'INFO no start\n',
    'logs/other.log.1': start('b/zoo.cfg'),
    'logs/other-data.log': `INFO Snapshotting: 0x1 to ${root}/data-b/version-2/snapshot.1\n`,
    'logs/mixed.out': start('a/zoo.cfg') + start('b/zoo.cfg'),
  }
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), content)
  }
  symlinkSync('a', join(root, 'link'))
  const survey = {
    state: 'absent',
    configSource: 'inventory',
    files: { config: { path: join(root, 'a/zoo.cfg') } },
    logging: { openFiles: [], configs: [] },
    launchers: [],
    variables: new Map([['ZOO_LOG_DIR', join(root, 'logs')]]),
    flags: [],
  }
  const { excluded, problems } = await ownSources({ exec: null }, survey, { signal: new AbortController().signal })
  const used = Object.keys(files).filter((name) => name.startsWith('logs') && !join(root, name).match(excluded))
  expect(used).toEqual(['logs/own.log', 'logs/own.log.1'])
  expect(problems.filter(({ message }) => message.includes(root))).toEqual([
    { kind: 'log-shared', message: expect.stringContaining('logs/mixed.out was not used') },
  ])
})
