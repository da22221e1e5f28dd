import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ncduFile, writeNcdu } from '../../../src/operations/snapshot/browse/ncdu-file.ts'
import { type DuSnapshotOptions, duSnapshot } from '../../../src/operations/snapshot/du.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { type DiskUsage, diskUsage, type Usage } from '../../../src/znodes/disk-usage.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { openOfflineTree } from '../../helpers/commands/open-input.ts'
import { FIXTURES, fixtureSnapshots } from '../../helpers/fixtures/fixtures.ts'
import { sampled } from '../../helpers/runner/sample.ts'

const { signal } = new AbortController()
const common = { juteMaxbuffer: 1_048_575, signal, progress: noProgress }
const du = (location: string, more: Partial<DuSnapshotOptions> = {}) =>
  duSnapshot({ location, path: '/', depth: 2, ...common, ...more })

/** Of equal sizes any may come first, or be the one that is still listed. */
function sorted({ largest, widest, ...usage }: DiskUsage) {
  const inOrder = (one: Usage): unknown => ({
    ...one,
    children: one.children.map(inOrder).sort((a, b) => ((a as Usage).path < (b as Usage).path ? -1 : 1)),
  })
  const sizes = { largest: largest.map(({ dataBytes }) => dataBytes), widest: widest.map(({ children }) => children) }
  return { ...(inOrder(usage as Usage) as object), ...sizes }
}

test('streaming a snapshot gives the same usage as loading its tree', { tags: ['slow'] }, async () => {
  let cases = 0
  for (const { file } of fixtureSnapshots()) {
    const look = await openOfflineTree({ location: file, ...common })
    const paths = ['/', '/app', '/zookeeper', '/app/data'].filter((path) => look.tree.lookup(path) !== undefined)
    for (const path of paths) {
      for (const depth of [0, 1, 3, 50]) {
        const { usage, zxid, timeMs } = await du(file, { path, depth })
        expect(sorted(usage), `${file} ${path} ${depth}`).toEqual(sorted(await diskUsage(look, { path, depth })))
        expect({ zxid, timeMs }).toEqual({ zxid: look.zxid, timeMs: look.timeMs })
        cases++
      }
    }
  }
  expect(cases).toBeGreaterThan(400)
})

test('lists the largest of many children, and the first of equal ones', { tags: ['slow'] }, async () => {
  const nodes = [...BASE]
  for (let i = 0; i < 5000; i++) {
    nodes.push(node(`/a${i}`, { data: 'x'.repeat((i * 7919) % 40) }))
    if (i % 3 === 0) nodes.push(node(`/a${i}/below`, { data: 'y'.repeat((i * 31) % 23) }), node(`/a${i}/empty`))
  }
  const folder = mkdtempSync(join(tmpdir(), 'zkops-du-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'snapshot.1')
  writeFileSync(file, snapshot(nodes))
  const cut = ({ children, ...one }: Usage, top: number): Usage => {
    const left = children.slice(top)
    const sum = (of: 'nodes' | 'dataBytes') => left.reduce((total, { [of]: more }) => total + more, 0)
    const omitted = { children: left.length, nodes: sum('nodes'), dataBytes: sum('dataBytes') }
    return { ...one, children: children.slice(0, top).map((child) => cut(child, top)), omitted }
  }
  for (const depth of [1, 2]) {
    const all = (await du(file, { depth })).usage
    for (const top of [1, 10, 1500, 4000, 10_000]) {
      const { children, omitted } = cut(all, top)
      expect((await du(file, { depth, top })).usage, `${top} ${depth}`).toMatchObject({ children, omitted })
    }
  }
})

test('the widest parents have the correct paths after displacing others', async () => {
  const few = Array.from({ length: 10 }, (_, i) => [node(`/p/${i}`), node(`/p/${i}/a`), node(`/p/${i}/b`)])
  const many = (parent: string, count: number) => [
    node(parent),
    ...Array.from({ length: count }, (_, i) => node(`${parent}/${i}`)),
  ]
  const nodes = [node('/p'), ...few.flat(), node('/q'), ...many('/q/x', 15), node('/r'), ...many('/r/y', 16)]
  const folder = mkdtempSync(join(tmpdir(), 'zkops-du-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'snapshot.1')
  writeFileSync(file, snapshot([...BASE, ...nodes]))
  const widest = (await du(file, { depth: 1 })).usage.widest.slice(0, 3)
  expect(widest.map(({ path, children }) => [path, children])).toEqual([
    ['/r/y', 16],
    ['/q/x', 15],
    ['/p', 10],
  ])
})

/** Items by path; siblings come in any order. */
function items(file: string): unknown {
  const paths: string[] = []
  const walk = (item: unknown, above: string): void => {
    const [info, ...children] = Array.isArray(item) ? item : [item]
    const { name, asize = 0, dsize = 0 } = info as { name: string; asize?: number; dsize?: number }
    const path = `${above}/${name}`
    paths.push(`${path} ${asize} ${dsize} ${children.length}`)
    for (const child of children) walk(child, path)
  }
  const [major, minor, about, root] = JSON.parse(readFileSync(file, 'utf8')) as unknown[]
  walk(root, '')
  expect([major, minor, about]).toEqual([1, 1, { progname: 'zkops', progver: '1', timestamp: expect.any(Number) }])
  return paths.sort()
}

test('the streamed export equals the export of the tree', { tags: ['slow'] }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-ncdu-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const names = ['"quoted"', 'back\\slash', 'größe', 'tab\t', '\u001b[31m', 'x'.repeat(300_000), '日本', ' ', 'plain']
  const odd = [...names.map((name) => node(`/n/${name}`, { data: name })), node(Buffer.from('/n/\xff', 'latin1'))]
  const deep = Array.from({ length: 300 }, (_, i) => node('/d'.repeat(i + 1), { data: null }))
  const made = join(folder, 'snapshot.1')
  const order = [...BASE, node('/n', { data: '' }), ...odd, ...deep, node('/last', { data: 'x'.repeat(1234) })]
  writeFileSync(made, snapshot(order))
  const ncdu = { file: join(folder, 'ours.ncdu'), version: '1' }
  const theirs = { file: join(folder, 'tree.ncdu'), version: '1' }
  for (const file of [made, ...sampled(fixtureSnapshots(), 4).map((one) => one.file)]) {
    const look = await openOfflineTree({ location: file, ...common })
    for (const path of ['/', '/n', '/d/d', '/app', '/app/data', '/last'].filter((one) => look.tree.lookup(one))) {
      await du(file, { path, ncdu })
      await writeNcdu(look, path, theirs)
      expect(items(ncdu.file), `${file} ${path}`).toEqual(items(theirs.file))
    }
  }
  // nothing is left of one that cannot be told
  rmSync(ncdu.file)
  await expect(du(made, { path: '/nothing', ncdu })).rejects.toMatchObject({ code: 'input.no-znode' })
  expect(readdirSync(folder).sort()).toEqual(['snapshot.1', 'tree.ncdu'])
})

test('counts the unlisted children', async () => {
  const file = join(FIXTURES, 'examples/snapshot.184')
  const look = await openOfflineTree({ location: file, ...common })
  for (const top of [1, 2, 5]) {
    const { usage } = await du(file, { depth: 1, top })
    const whole = await diskUsage(look, { path: '/', depth: 1, top })
    expect(usage.omitted).toEqual(whole.omitted)
    expect(usage.children.map(({ dataBytes }) => dataBytes)).toEqual(whole.children.map(({ dataBytes }) => dataBytes))
    const sum = usage.children.reduce((total, { nodes }) => total + nodes, 1 + usage.omitted.nodes)
    expect(sum).toBe(usage.nodes)
  }
})

test('rejects an earlier point in time for a single snapshot', async () => {
  const file = join(FIXTURES, 'examples/snapshot.184')
  await expect(du(file, { at: { beforeZxid: 5n } })).rejects.toMatchObject({
    code: expect.stringMatching(/^usage|^input/),
  })
})

test('handles out-of-order znodes, and reports a missing znode and damage', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-du-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const odd = join(folder, 'snapshot.1')
  writeFileSync(odd, snapshot([...BASE, node('/a'), node('/b'), node('/a/c', { data: 'ccc' }), node('/b/d')]))
  expect((await du(odd)).usage).toMatchObject({ nodes: 7, dataBytes: 6 })
  await expect(du(odd, { path: '/nothing' })).rejects.toMatchObject({ code: 'input.no-znode' })
  await expect(du(odd, { path: 'nothing' })).rejects.toMatchObject({ code: 'usage' })
  const damaged = join(folder, 'snapshot.184')
  copyFileSync(join(FIXTURES, 'examples/snapshot.184'), damaged)
  const bytes = readFileSync(damaged)
  bytes[3000]! ^= 1
  writeFileSync(damaged, bytes)
  await expect(du(damaged)).rejects.toMatchObject({ code: 'input.damaged-snapshot' })
})

test('an ncdu export that cannot be put in place leaves no temporary file', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'zkops-ncdu-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const file = join(directory, 'tree.ncdu')
  const occupyTarget = async () => {
    mkdirSync(file)
    return true
  }
  await expect(ncduFile({ file, version: '1' }, occupyTarget)).rejects.toThrow(file)
  expect(readdirSync(directory)).toEqual(['tree.ncdu'])
})
