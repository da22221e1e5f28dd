/* The kernel's lines of `snapshot diff` are, byte for byte, those of the plain JavaScript path. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { SnapshotNode } from '../../../src/formats/snapshot/node.ts'
import type { AclList } from '../../../src/formats/txnlog/types.ts'
import { OPEN_ACL, text } from '../../helpers/builders/log.ts'
import { BASE, type NodeOptions, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { FULL, seeded } from '../../helpers/fixtures/fixtures.ts'
import { DECLINING_KERNELS } from '../../helpers/mocks/declining-kernels.ts'

const cwd = mkdtempSync(join(tmpdir(), 'zkops-diff-kernel-'))
afterAll(() => rmSync(cwd, { recursive: true }))

const random = seeded(7)
const pick = <T>(values: readonly T[]): T => values[Math.floor(random() * values.length)]!
const TEXTS = [
  '',
  'plain',
  'größe',
  '\u{1f600}'.repeat(30),
  'a"b\\c\n\t\x1b[0m\x7f',
  '\u202e\u2028\ufeff',
  'x'.repeat(40),
]
const NUMBERS = [0, 1, -1, 2 ** 31 - 1, -(2 ** 31)]
const LONGS = [0n, 1n, -1n, 0x500000007n, 1_763_000_000_123n]
const digestAcl = (id: string): AclList => [{ perms: 3, scheme: text('digest'), id: text(id) }]
/** Long texts in many lists overflow the kernel's store of ACL texts. */
const ACLS = [
  OPEN_ACL,
  [],
  digestAcl('a:\x1b"'),
  digestAcl('y'.repeat(9000)),
  ...Array.from({ length: 200 }, (_, i) => digestAcl(`${i}`.padEnd(7000, 'z'))),
]

const FIELDS: readonly (() => NodeOptions)[] = [
  () => ({ data: pick([null, ...TEXTS, '{"SCRAM-SHA-256":"hunter2"}']) }),
  () => ({ data: new Uint8Array(pick([1, 19, 20, 21, 300])).map(() => random() * 256) }),
  () => (random() < 0.05 ? { data: '\x01'.repeat(pick([5000, 32_000, 40_000])) } : {}),
  () => ({
    aclRef: random() < 0.2 ? BigInt(5 + Math.floor(random() * 200)) : pick([-1n, 1n, 1n, 2n, 3n, 4n, 999n, 1n << 40n]),
  }),
  () => ({ ephemeralOwner: pick([0n, 5n, -5n, -(1n << 63n), BigInt.asIntN(64, 0xff00000000001388n)]) }),
  () => ({ [pick(['version', 'aversion', 'cversion'])]: pick(NUMBERS) }),
  () => ({ [pick(['czxid', 'mzxid', 'pzxid', 'ctimeMs', 'mtimeMs'])]: pick(LONGS) }),
]
const someFields = (share: number): NodeOptions =>
  Object.assign({}, ...FIELDS.filter(() => random() < share).map((field) => field()))

beforeAll(() => {
  const [left, right]: [SnapshotNode[], SnapshotNode[]] = [[], []]
  for (let i = 0; i < (FULL ? 30_000 : 800); i++) {
    const name = pick([...TEXTS.map((one) => `/${one}`), '/config/users/', '/zookeeper/'])
    const path = Buffer.concat([text(`${name}${i}`), Uint8Array.of(random() < 0.02 ? 0xff : 0x2e)])
    const fields = someFields(0.7)
    if (random() < 0.9) left.push(node(path, fields))
    if (random() < 0.9) right.push(node(path, { ...fields, ...someFields(0.2) }))
  }
  const acls = ACLS.map((list, i) => [BigInt(i + 1), list] as const)
  const renumbered = acls.map(([ref, list]) => [ref < 3n ? 3n - ref : ref, list] as const)
  writeFileSync(join(cwd, 'a'), snapshot([...BASE, ...left], { acls }))
  writeFileSync(join(cwd, 'b'), snapshot([node('', { data: 'root' }), ...right.reverse()], { acls: renumbered }))
})

test.each([
  '',
  '--stat --show-secrets --data-width 100000',
  '--data-width 1',
  '--no-data',
  '--format jsonl --stat',
  '--format jsonl --no-data',
  '--json',
])('snapshot diff %s', { timeout: 120_000 }, async (flags) => {
  const args = `snapshot diff a b ${flags}`.trim().split(' ')
  const [fast, plain] = await Promise.all([zkops(args, { cwd }), zkops(args, { cwd, ...DECLINING_KERNELS })])
  expect([fast.exitCode, plain.exitCode]).toEqual([1, 1])
  const expected = plain.stdout.split('\n')
  const lines = fast.stdout.split('\n')
  expect(lines.length).toBe(expected.length)
  const first = lines.findIndex((line, i) => line !== expected[i])
  expect(lines[first]).toBe(expected[first])
  expect(fast.stdout).toMatch(/removed/)
})
