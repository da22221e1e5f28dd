/* Another member has /app/x, which was created at zxid 5. This member lacks it. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { deletionsOf } from '../../../src/operations/data/deletions.ts'
import { readMemberTree } from '../../../src/operations/data/member-tree.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { create, log, writeOldFile } from '../../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const options = { juteMaxbuffer: 0xfffff, signal: new AbortController().signal, progress: noProgress }
const X = { created: { zxid: 5n, timeMs: 1n }, mzxid: 5n, mtime: 1n, pzxid: 5n, version: 0, aversion: 0 }

test.each([
  ['its logs begin later', { logged: [9n, 10n] }, ['/app/x']],
  ['a snapshot sync covers that time', { logged: [3n, 4n, 9n, 10n] }, ['/app/x']],
  ['its logs have all later transactions', { logged: [4n, 6n, 7n, 8n, 9n] }, []],
  ['the children of /app have not changed since', { logged: [9n, 10n], pzxid: 4n }, []],
  ['the znode is ephemeral', { logged: [9n, 10n], ephemeral: true }, []],
])('possible deletions if %s', async (_, { logged, pzxid = 7n, ephemeral = false }, paths) => {
  const files = scratchDirectory()
  const nodes = [...BASE, node('/app', { czxid: 1n, mzxid: 1n, pzxid })]
  writeOldFile(join(files, 'snapshot.8'), snapshot(nodes, { blocks: { digest: null, lastZxid: null } }))
  writeOldFile(join(files, `log.${logged[0]}`), log(logged.map((zxid) => create(zxid, `/n${zxid}`))))
  const member = await readMemberTree({ snapshots: files, logs: files }, options)
  const { possible } = await deletionsOf(member, new Map([['/app/x', { ...X, ephemeral }]]), options)
  expect(possible.map(({ path }) => path)).toEqual(paths)
})
