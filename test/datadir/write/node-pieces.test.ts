import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { nodePieces } from '../../../src/datadir/write/node-pieces.ts'
import { juteWriter } from '../../../src/formats/jute/writer.ts'
import { createWasmTree } from '../../../src/tree/kernel/wasm-tree.ts'
import { loadSnapshot } from '../../../src/tree/load.ts'
import { createTree, rowOf } from '../../../src/tree/tree.ts'
import { writeNode } from '../../helpers/builders/encode.ts'
import { readBytes } from '../../helpers/builders/log.ts'
import { BASE, COMPRESSIONS, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { seeded } from '../../helpers/fixtures/fixtures.ts'
import { createPlainTree } from '../../helpers/oracles/kernels/tree.ts'
import { plainWalk } from '../../helpers/oracles/kernels/tree-walk.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-node-pieces-'))
afterAll(() => rmSync(folder, { recursive: true }))

const random = seeded(1)
/** Around what is skipped between two values, and around the window. */
const LENGTHS = [null, 0, 1, 7, 300, 8100, 8200, 65_535, 65_536, 65_537, 200_000]
const NODES = Array.from({ length: 4 * LENGTHS.length }, (_, i) => {
  const length = LENGTHS[i % LENGTHS.length]
  const data = length == null ? null : Uint8Array.from({ length }, () => random() * 256)
  const stat = { czxid: 1n, mzxid: 2n, pzxid: 3n, ctimeMs: 4n, mtimeMs: 5n, version: 6, cversion: 7, aversion: 8 }
  return node(`/${'n'.repeat(i + 1)}`, { data, ...stat, ephemeralOwner: 0x0102030405060708n })
})
const WHOLE = snapshot([...BASE, ...NODES])
const WANTED = NODES.filter((_, i) => i % 5 !== 0).reverse()

describe.each([
  ['WebAssembly', createWasmTree],
  ['JavaScript', createPlainTree],
])('%s', (_name, newKernel) => {
  async function written(name: string, content: Buffer, batchBytes: number) {
    const file = join(folder, name)
    writeFileSync(file, content)
    const tree = createTree({ limit: 1 << 20, kernel: newKernel()! })
    await loadSnapshot(tree, readBytes(WHOLE), 0)
    const rows = WANTED.map(({ path }) => tree.kernel.find(path))
    const output = juteWriter()
    for await (const piece of nodePieces(tree, rows, [file], new AbortController().signal, undefined, batchBytes)) {
      output.bytes(piece)
    }
    return output.result()
  }

  test.each(COMPRESSIONS)(
    'reproduces the nodes of snapshot.1%s in batches of any size',
    { tags: ['slow'] },
    async (end, pack) => {
      const expected = juteWriter()
      for (const one of WANTED) writeNode(expected, one)
      for (const batchBytes of [1, 300_000, 4 << 20]) {
        const bytes = await written(`snapshot.1${end}`, pack(WHOLE), batchBytes)
        expect(Buffer.compare(bytes, expected.result())).toBe(0)
      }
    },
  )

  test('the order of the rows is the same with and without the fast walk', async () => {
    const nested = [...BASE, ...['/a', '/a/b', '/a/b/c', '/a/d', '/e', '/e/f', '/a/g'].map((path) => node(path))]
    const tree = createTree({ limit: 1 << 20 })
    await loadSnapshot(tree, readBytes(snapshot(nested)), 0)
    expect(tree.walkRows()).toHaveLength(nested.length)
    expect(tree.walkRows()).toEqual(plainWalk(tree.kernel, rowOf(tree.kernel, '/')))
  })

  test('a file that has become shorter is noticed', async () => {
    await expect(written('snapshot.1', WHOLE.subarray(0, 1000), 4 << 20)).rejects.toMatchObject({
      code: 'stopped.input-changed',
    })
  })
})
