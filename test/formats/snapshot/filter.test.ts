import { expect, test } from 'vitest'
import { aclPattern, type NodeFilter, nodeFilter } from '../../../src/formats/snapshot/filter.ts'
import { createSnapshotKernel } from '../../../src/formats/snapshot/kernel/create.ts'
import { scanSnapshot } from '../../../src/formats/snapshot/scan.ts'
import { OPEN_ACL, readBytes, text } from '../../helpers/builders/log.ts'
import { type NodeOptions, node, snapshot } from '../../helpers/builders/snapshot.ts'

const NODES: Readonly<Record<string, NodeOptions>> = {
  '': { aclRef: -1n },
  '/ephemeral': { ephemeralOwner: BigInt.asIntN(64, 0xc800000000000001n), aclRef: 2n },
  '/container': { ephemeralOwner: -(2n ** 63n), aclRef: 2n },
  '/ttl': { ephemeralOwner: BigInt.asIntN(64, 0xff000000000003e8n), aclRef: 9n },
}
const BYTES = snapshot(
  Object.entries(NODES).map(([path, options]) => node(path, options)),
  { acls: [[2n, [...OPEN_ACL!, { perms: 1, scheme: text('ip'), id: text('10.0.0.0/8') }]]] },
)

test.each<[string, NodeFilter, string[]]>([
  ['the root', { path: (path) => path === '/' }, ['']],
  ['kinds', { kinds: new Set(['container', 'ttl']) }, ['/container', '/ttl']],
  ['kinds and a path', { kinds: new Set(['persistent', 'ephemeral']), path: (path) => path !== '/' }, ['/ephemeral']],
  ['an owner', { owner: 0xc800000000000001n }, ['/ephemeral']],
  ['an undefined list', { acl: aclPattern('undefined') }, ['/ttl']],
  ['an id', { acl: aclPattern('world:anyone') }, ['', '/ephemeral', '/container']],
  ['permissions, behind a slash', { acl: aclPattern('ip:10*:r') }, ['/ephemeral', '/container']],
  ['other permissions', { acl: aclPattern('ip:*:w') }, []],
])('%s', async (_case, filter, paths) => {
  const passes = nodeFilter(filter)
  const all: boolean[] = []
  for await (const part of scanSnapshot(createSnapshotKernel(), readBytes(BYTES), { limit: 100, digest: false })) {
    if (part.kind === 'nodes') for (let row = 0; row < part.count; row++) all.push(passes(part, row))
  }
  expect(all).toEqual(Object.keys(NODES).map((path) => paths.includes(path)))
})
