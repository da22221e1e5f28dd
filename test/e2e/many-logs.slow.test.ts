/* No command keeps a file open for each log, and a backup needs no object for each. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { BIN, run } from '../helpers/cli/run.ts'
import { create, hex, namesOf, restored, writeMember, writes, zxid } from '../helpers/commands/backup.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

const txns = writes(1, 1, 200)
const member = (root) => writeMember(join(root, 'data'), { logs: txns.map((txn) => [txn]) })

async function expectSuccessWithFewDescriptors(root, line) {
  const limited = ['-c', 'ulimit -n 64; exec "$@"', 'sh', process.execPath, BIN, ...line.split(' ')]
  const { exitCode, stdout, stderr } = await run('sh', limited, { cwd: root })
  expect(exitCode, stdout + stderr).toBe(0)
}

test.each([
  `log chop data --to-zxid ${hex(zxid(1, 190))} --output out --execute`,
  'snapshot build data --output out --execute',
  'backup create data --repo out',
  'recover apply data --server 11=zk11 12=zk12 13=zk13 --zookeeper 3.9 --output out --execute --confirm out',
])('%s reads 200 logs with 64 descriptors', async (line) => {
  const root = scratchDirectory()
  member(root)
  await expectSuccessWithFewDescriptors(root, line)
})

test.each([
  'log patch data --from peer --output out --execute',
  'data repair data --peer peer --zookeeper 3.9 --execute',
])('%s fills a gap of 100 logs with 64 descriptors', async (line) => {
  const root = scratchDirectory()
  writeMember(join(root, 'peer'), { logs: txns.map((txn) => [txn]) })
  writeMember(join(root, 'data'), { logs: txns.toSpliced(50, 100).map((txn) => [txn]) })
  await expectSuccessWithFewDescriptors(root, line)
})

test('old small logs share an object, and each of their points is restorable', async () => {
  const root = scratchDirectory()
  const repo = join(root, 'repo')
  expect((await create(repo, member(root))).json.added).toMatchObject({ logs: 65, txns: 200 })
  expect((await create(repo, member(root))).json).toMatchObject({ timeline: 1, added: { txns: 0 } })
  expect(await restored(repo, zxid(1, 70))).toEqual(namesOf(txns.slice(0, 70)))
  expect(await restored(repo)).toEqual(namesOf(txns))
})
