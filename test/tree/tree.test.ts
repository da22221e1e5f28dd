import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { FIRST_FREE } from '../../src/formats/kernel/kernel.ts'
import { OP } from '../../src/formats/txnlog/ops.ts'
import type { Txn } from '../../src/formats/txnlog/types.ts'
import { ZkopsError } from '../../src/support/errors.ts'
import { loadFresh } from '../../src/tree/fresh.ts'
import { loadSnapshot } from '../../src/tree/load.ts'
import { RULE, rulesOf } from '../../src/tree/rules.ts'
import { createTree, type Tree } from '../../src/tree/tree.ts'
import { childNames } from '../helpers/assertions/children.ts'
import { encodeTxn } from '../helpers/builders/encode.ts'
import { create, OPEN_ACL, text, txn } from '../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../helpers/builders/snapshot.ts'
import { FIXTURES, FULL, seeded } from '../helpers/fixtures/fixtures.ts'
import { createPlainTree } from '../helpers/oracles/kernels/tree.ts'

/** The digest of a new, empty tree in every release. */
const FRESH_DIGEST = 1_371_985_504n

const LIMIT = 2_097_150
const KERNELS = [
  ['wasm', undefined],
  ['plain', createPlainTree()],
] as const

/** Hands out `bytes` in small pieces. */
function reader(bytes: Uint8Array, piece = 1000): (into: Uint8Array) => number {
  let at = 0
  return (into) => {
    const count = Math.min(piece, into.length, bytes.length - at)
    into.set(bytes.subarray(at, at + count))
    at += count
    return count
  }
}

/** Applies transactions one by one. */
function apply(tree: Tree, txns: readonly Txn[]): void {
  for (const one of txns) {
    const payload = encodeTxn(one)
    tree.kernel.log.bytes().set(payload, FIRST_FREE + 12)
    tree.kernel.log.table().set([FIRST_FREE, payload.length])
    tree.kernel.replay(0, 1, 0, 1)
  }
}

function fresh(kernel: Tree['kernel'] | undefined, rules = rulesOf('3.9.5')): Tree {
  const tree = createTree({ limit: LIMIT, rules, ...(kernel === undefined ? {} : { kernel }) })
  loadFresh(tree)
  tree.kernel.openReplay({ from: 1n, awaited: null })
  return tree
}

const paths = (tree: Tree): string[] => [...tree.walk()].map(({ path }) => Buffer.from(path).toString())
const remove = (zxid: bigint, path: string): Txn => txn(zxid, OP.delete, { kind: 'delete', path: text(path) })

test.each(KERNELS)('a new tree (%s) matches that of every release', (_, kernel) => {
  expect(fresh(kernel).digest()).toBe(FRESH_DIGEST)
  expect(paths(fresh(kernel)).sort()).toEqual(['', '/zookeeper', '/zookeeper/config', '/zookeeper/quota'])
  expect(fresh(kernel, rulesOf('3.4.14')).counts().nodes).toBe(3)
})

test.each(KERNELS)('lookups, children and walks (%s)', (_, kernel) => {
  const tree = fresh(kernel)
  apply(tree, [
    create(1n, '/b'),
    create(2n, '/a'),
    create(3n, '/a/y', null),
    create(4n, '/a/x/'),
    create(5n, '/a/x', 'xyz'),
  ])
  expect(childNames(tree, '/')).toEqual(['a', 'b', 'zookeeper'])
  expect(childNames(tree, '/a')).toEqual(['x', 'y'])
  expect(childNames(tree, '/nothing')).toBeUndefined()
  expect(tree.lookup('/')?.stat.cversion).toBe(1)
  expect(tree.lookup('/a/y')?.value.length).toBe(-1)
  expect(tree.lookup('/a/x')).toMatchObject({
    aclId: 2n,
    value: { length: 3, source: 1 },
    stat: { czxid: 5n, version: 0 },
  })
  expect(tree.lookup('/a/')).toBeUndefined()
  const order = paths(tree)
  expect(order[0]).toBe('')
  for (const path of order.slice(1))
    expect(order.indexOf(path.slice(0, path.lastIndexOf('/')))).toBeLessThan(order.indexOf(path))
  expect(tree.kernel.state().ignored).toMatchObject({ noNode: 1 })
})

test.each(KERNELS)('handles the orphaned child of a recreated parent (%s)', (_, kernel) => {
  const history = [
    create(1n, '/p'),
    create(2n, '/p/c', 'old'),
    remove(3n, '/p'),
    create(4n, '/p'),
    create(5n, '/p/c', 'new'),
  ]
  const lost = fresh(kernel, rulesOf('3.9.5'))
  apply(lost, history)
  expect(childNames(lost, '/p')).toEqual([])
  expect(lost.lookup('/p/c')?.stat.czxid).toBe(2n)
  expect(lost.kernel.state().ignored.nodeExists).toBe(1)
  const kept = fresh(kernel, rulesOf('3.9.5') & ~RULE.existsByPath)
  apply(kept, history)
  expect(childNames(kept, '/p')).toEqual(['c'])
  expect(kept.lookup('/p/c')?.stat.czxid).toBe(5n)
  // the ghost of the first parent goes with its last child
  const bytes = kept.kernel.memoryBytes()
  apply(
    kept,
    Array.from({ length: 300 }, (_, i) => [remove(BigInt(6 + 2 * i), '/p'), create(BigInt(7 + 2 * i), '/p')]).flat(),
  )
  expect(kept.kernel.memoryBytes()).toBe(bytes)
})

test.each(KERNELS)(
  'an ACL newer than the table of a fuzzy snapshot is not shared with other znodes (%s)',
  async (_, kernel) => {
    const setAcl = (zxid: bigint, path: string, perms: number): Txn =>
      txn(zxid, OP.setACL, { kind: 'setACL', path: text(path), acl: [{ ...OPEN_ACL![0]!, perms }], version: 1 })
    const restored = async (rules?: number): Promise<Tree> => {
      const tree = createTree({ limit: LIMIT, ...(rules && { rules }), ...(kernel && { kernel }) })
      await loadSnapshot(tree, reader(snapshot([...BASE, node('/a', { aclRef: 2n }), node('/b')])), 0)
      tree.kernel.openReplay({ from: 2n, awaited: null })
      apply(tree, [setAcl(2n, '/b', 1), setAcl(3n, '/a', 2)])
      return tree
    }
    const permsOf = (tree: Tree, path: string) => tree.acls().get(tree.lookup(path)!.aclId)?.[7]
    const tree = await restored()
    expect([permsOf(tree, '/a'), permsOf(tree, '/b')]).toEqual([2, 1])
    // servers give /b the id that /a has, and forget its list with /a's change
    const theirs = await restored(rulesOf('3.9.5'))
    expect([permsOf(theirs, '/a'), permsOf(theirs, '/b')]).toEqual([2, undefined])
  },
)

test('two paths with the same hash are separate znodes', () => {
  const [one, other] = collidingPaths()
  expect(one).not.toEqual(other)
  const tree = fresh(undefined)
  const make = (zxid: bigint, path: Uint8Array): Txn =>
    txn(zxid, OP.create, {
      kind: 'create',
      path,
      data: path,
      acl: null,
      ephemeral: false,
      parentCversion: Number(zxid),
    })
  const before = tree.counts().nodes
  apply(tree, [make(1n, one), make(2n, other)])
  expect(tree.counts().nodes).toBe(before + 2)
  const found = [one, other].map((path) => tree.kernel.stat(tree.kernel.find(path)).czxid)
  expect(found).toEqual([1n, 2n])
  apply(tree, [txn(3n, OP.delete, { kind: 'delete', path: one })])
  expect(tree.kernel.find(one)).toBe(0)
  expect(tree.kernel.stat(tree.kernel.find(other)).czxid).toBe(2n)
})

/** Two paths of 16 bytes for which assembly/hash.ts gives the same: the second word undoes what the first did. */
function collidingPaths(): readonly [Uint8Array, Uint8Array] {
  const mask = (1n << 64n) - 1n
  const k0 = 0x9e3779b97f4a7c15n
  const state = (word: bigint) => {
    const h = (k0 ^ (16n * 0xff51afd7ed558ccdn)) & mask
    const x = h ^ word
    return (((x << 27n) | (x >> 37n)) * k0) & mask
  }
  for (let n = 0; ; n++) {
    const first = [text('/aaaaaaa'), text(`/${String(n).padStart(7, 'b')}`)].map((bytes) =>
      Buffer.from(bytes).readBigUInt64LE(),
    )
    const second = [Buffer.from('cccccccc').readBigUInt64LE()]
    second.push(state(first[0]!) ^ state(first[1]!) ^ second[0]!)
    const all = [0, 1].map((i) => {
      const bytes = Buffer.alloc(16)
      bytes.writeBigUInt64LE(first[i]!)
      bytes.writeBigUInt64LE(second[i]!, 8)
      return bytes
    })
    if (!all.some((bytes) => bytes.subarray(1).includes(0x2f))) return [all[0]!, all[1]!]
  }
}

test('memory stays constant while znodes, ACLs and sessions are created and deleted', { tags: ['slow'] }, () => {
  const tree = fresh(undefined)
  const random = seeded(9)
  let zxid = 1n
  const round = () => {
    const names = Array.from({ length: 3000 }, (_, i) => `/n${i}-${'x'.repeat(Math.floor(random() * 40))}`)
    const session = zxid
    apply(tree, [txn(zxid++, OP.createSession, { kind: 'createSession', timeoutMs: 1000 }, { session })])
    for (const [i, name] of names.entries()) {
      const acl = [{ perms: 31, scheme: text('ip'), id: text(`10.${i >> 8}.${i & 255}.${zxid % 200n}`) }]
      const body = {
        kind: 'create',
        path: text(name),
        data: text('x'),
        acl,
        ephemeral: i % 2 === 0,
        parentCversion: -1,
      } as const
      apply(tree, [txn(zxid++, OP.create, body, { session })])
    }
    for (const [i, name] of names.entries()) if (i % 2 === 1) apply(tree, [remove(zxid++, name)])
    apply(tree, [txn(zxid++, OP.closeSession, { kind: 'closeSession', paths: [], hasBody: true }, { session })])
  }
  round()
  round()
  const bytes = tree.kernel.memoryBytes()
  for (let i = 0; i < 10; i++) round()
  expect(tree.counts()).toMatchObject({ nodes: 4, ephemerals: 0, sessions: 0 })
  expect(tree.acls().size).toBe(1)
  // sizes are random: some blocks of new sizes, no growth by rounds
  expect(tree.kernel.memoryBytes() - bytes).toBeLessThan(bytes * 0.15)
})

test.each(KERNELS)('values of 6 MB where servers allow them (%s)', async (_, kernel) => {
  const limit = 8 << 20
  const tree = createTree({ limit, ...(kernel === undefined ? {} : { kernel }) })
  loadFresh(tree)
  tree.kernel.openReplay({ from: 1n, awaited: null })
  apply(tree, [create(1n, '/big', Buffer.alloc(6 << 20, 7))])
  expect(tree.lookup('/big')?.value.length).toBe(6 << 20)
  expect(tree.counts().valueBytes).toBe(6 << 20)
})

test('the largest jute.maxbuffer leaves room for a tree', { tags: ['slow'] }, () => {
  const tree = createTree({ limit: 2 ** 31 - 1 })
  loadFresh(tree)
  expect(tree.counts().nodes).toBe(4)
})

// takes 4 GiB
test.runIf(FULL)(
  'a tree that does not fit in memory gives a clear error',
  () => {
    const tree = createTree({ limit: 2 ** 27 })
    loadFresh(tree)
    tree.kernel.openReplay({ from: 1n, awaited: null })
    const acl = [{ perms: 31, scheme: text('ip'), id: Buffer.alloc(60 << 20, 'a') }]
    const body = { kind: 'create', path: text('/n00'), data: null, acl, ephemeral: false, parentCversion: 1 } as const
    apply(tree, [txn(1n, OP.create, body)])
    // the same with other digits in path and list, where it lies
    const path = FIRST_FREE + 12 + 32 + 4
    const fill = () => {
      for (let n = 1; n < 100; n++) {
        const digits = text(String(n).padStart(2, '0'))
        tree.kernel.log.bytes().set(digits, path + 2)
        tree.kernel.log.bytes().set(digits, path + 100)
        tree.kernel.replay(0, 1, 0, 1)
      }
    }
    expect(fill).toThrow(/does not fit in memory/)
    expect(tree.kernel.memoryBytes()).toBeGreaterThan(2 ** 31)
  },
  120_000,
)

const SNAPSHOT = readFileSync(join(FIXTURES, '3.9.5/standalone/data/version-2/snapshot.33'))

/** What became of a load: the digest, or the sentence of a typed error. */
async function outcome(bytes: Uint8Array, kernel: Tree['kernel'] | undefined): Promise<string> {
  const tree = createTree({ limit: LIMIT, ...(kernel === undefined ? {} : { kernel }) })
  try {
    const { digest } = await loadSnapshot(tree, reader(bytes, bytes.length), 0)
    return `${tree.digest()} ${digest?.zxid}`
  } catch (error) {
    if (!(error instanceof ZkopsError) || error.code === 'bug') throw error
    return `${error.message} at ${error.offset}`
  }
}

test('a snapshot with any byte changed, or truncated anywhere, loads or gives a typed error', {
  tags: ['slow'],
  timeout: 120_000,
}, async () => {
  const wasm = createTree({ limit: LIMIT }).kernel
  const plain = createPlainTree()
  const step = FULL ? 1 : 13
  for (let at = 0; at < SNAPSHOT.length; at += step) {
    const changed = new Uint8Array(SNAPSHOT)
    changed[at]! ^= 1 << (at % 8)
    const found = await outcome(changed, wasm)
    expect({ at, found }).toEqual({ at, found: await outcome(changed, plain) })
    // every byte is under a seal, but for the version of the file's reader and the seals' own
    expect(found).toMatch(/ at \d+$/)
    const cut = await outcome(SNAPSHOT.subarray(0, at), wasm)
    expect({ at, cut }).toEqual({ at, cut: await outcome(SNAPSHOT.subarray(0, at), plain) })
    const sections = [54, 21].map((behind) => SNAPSHOT.length - behind)
    if (!sections.includes(at)) expect(cut).toMatch(/ at \d+$/)
  }
})

test('both kernels agree on random and truncated transactions', { tags: ['slow'] }, () => {
  const random = seeded(4)
  const wasm = fresh(undefined)
  const plain = fresh(createPlainTree())
  const types = [1, 2, 5, 7, 14, 15, 19, 20, 21]
  for (let zxid = 1n; zxid < (FULL ? 20_000n : 3000n); zxid++) {
    const path = ['/', '', '/a', '/a/b', 'a', '/a/b/c', '//', '/zookeeper', '/zookeeper/x'][Math.floor(random() * 9)]!
    const kind = random()
    const one: Txn =
      kind < 0.4
        ? create(zxid, path, 'v')
        : kind < 0.6
          ? remove(zxid, path)
          : txn(zxid, OP.multi, {
              kind: 'multi',
              ops: Array.from({ length: 3 }, () => {
                const good = encodeTxn(create(zxid, path)).slice(32)
                const data = random() < 0.5 ? good.subarray(0, Math.floor(random() * good.length)) : good
                const type = types[Math.floor(random() * types.length)]!
                return { type, data, body: { kind: 'unknown', bytes: data } as const }
              }),
            })
    apply(wasm, [one])
    apply(plain, [one])
    expect({ zxid, digest: wasm.digest(), nodes: wasm.counts() }).toEqual({
      zxid,
      digest: plain.digest(),
      nodes: plain.counts(),
    })
  }
  expect(wasm.kernel.state()).toMatchObject({ ignored: plain.kernel.state().ignored })
})
