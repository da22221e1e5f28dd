import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { OPEN_ACL } from '../../../src/formats/snapshot/acls.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { build, plannedBuild } from '../../helpers/commands/snapshot-build.ts'

const LOCKED = [{ perms: 31, scheme: Buffer.from('digest'), id: Buffer.from('app:hash') }]

function source(nodes) {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-edits-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const location = join(folder, 'snapshot.1')
  const acls = [
    [1n, OPEN_ACL],
    [2n, LOCKED],
  ]
  const zxids = { czxid: 1n, mzxid: 1n, pzxid: 1n }
  const all = nodes.map(([path, options]) => node(path, { ...zxids, ...options }))
  writeFileSync(location, snapshot([...BASE, ...all], { acls }))
  return { location, output: join(folder, 'new') }
}

async function znodes(directory) {
  const { stdout } = await zkops(['snapshot', 'dump', directory, '--format', 'jsonl'])
  const lines = stdout.trim().split('\n').map(JSON.parse)
  return Object.fromEntries(lines.filter(({ path }) => path).map((line) => [line.path, line]))
}

const TREE = [
  ['/zookeeper/config', { aclRef: 2n }],
  ['/q', { data: 'queue', aclRef: 2n, cversion: 41 }],
  ['/q/a', { data: 'aaa', aclRef: 2n, cversion: 1 }],
  ['/q/a/b', { data: 'bb' }],
  ['/q2', { aclRef: 2n }],
]

test('--empty removes the descendants and keeps the parent', { tags: ['slow'] }, async () => {
  const given = source(TREE)
  const { plan, verified } = await build({ ...given, empty: ['/q/a', '/q'] })
  expect(plan.loses).toMatchObject({ znodes: ['/q/a', '/q/a/b'], bytes: 5 })
  expect(plan.steps[0].detail).not.toContain('exactly')
  expect(verified.map(({ ok }) => ok)).not.toContain(false)
  const [before, after] = [await znodes(given.location), await znodes(given.output)]
  expect(Object.keys(after).filter((path) => path.startsWith('/q'))).toEqual(expect.arrayContaining(['/q', '/q2']))
  expect(Object.keys(after).filter((path) => path.startsWith('/q/'))).toEqual([])
  for (const field of ['data', 'acl', 'stat']) expect(after['/q'][field]).toEqual(before['/q'][field])
  expect(after['/q'].stat.cversion).toBe(41)
})

test('--reset-acl resets only the subtree, and /zookeeper/config only if it is specified', {
  tags: ['slow'],
}, async () => {
  const schemes = async (resetAcl) => {
    const given = source(TREE)
    await build({ ...given, resetAcl })
    const after = await znodes(given.output)
    return ['/q', '/q/a', '/q2', '/zookeeper/config'].map((path) => after[path].acl[0].scheme)
  }
  expect(await schemes(['/q'])).toEqual(['world', 'world', 'digest', 'digest'])
  expect(await schemes(['/'])).toEqual(['world', 'world', 'world', 'digest'])
  expect(await schemes(['/zookeeper/config'])).toEqual(['digest', 'digest', 'digest', 'world'])
})

test('--reset-acl repairs an undefined ACL', async () => {
  const given = source([['/lost', { aclRef: 9n }]])
  expect((await plannedBuild(given)).refused.code).toBe('refused.acls-lost')
  expect((await build({ ...given, resetAcl: ['/lost'] })).outcome).toBe('done')
})

test.each([
  [{ empty: ['/'] }, 'usage'],
  [{ empty: ['/zookeeper'] }, 'usage'],
  [{ empty: ['/q'], keepEpoch: true }, 'usage'],
  [{ empty: ['/missing'] }, 'input.no-znode'],
  [{ resetAcl: ['/missing'] }, 'input.no-znode'],
])('%j is an error', async (edits, code) => {
  await expect(plannedBuild({ ...source(TREE), ...edits })).rejects.toMatchObject({ code })
})

test('the lint finding prints a command that empties the parent', async () => {
  const children = Array.from({ length: 60 }, (_, index) => [`/q/item-${String(index).padStart(10, '0')}`])
  const { location, output } = source([['/q', { cversion: 60 }], ...children])
  const { stdout } = await zkops(['snapshot', 'lint', location, '--jute-maxbuffer', '1200', '--json'])
  const { remedy } = JSON.parse(stdout).findings.find(({ code }) => code === 'tree.children-near-limit')
  expect(remedy).toContain('zkops znode rm /q --recursive --keep-root')
  const printed = /zkops (snapshot build .*) emptied$/.exec(remedy)[1].split(' ')
  expect((await zkops([...printed, output, '--execute'])).exitCode).toBe(0)
  expect(Object.keys(await znodes(output)).filter((path) => path.startsWith('/q'))).toEqual(['/q'])
})
