/* The verbs of zkCli.sh, typed into both programs on one real server. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { locate } from '../../../src/sandbox/locate.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { BIN, run } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

/** `@` is the root that each program changes. */
const CHANGES = [
  ...['create @', 'create @/a one', 'create @/a again', 'create @/no/parent', 'create @/empty ""'],
  ...['create -s @/seq- v', 'create -e @/eph v', 'create -t 600000 @/ttl v', 'create -c @/box'],
  ...['create @/acl v world:anyone:cdra', 'set @/a two', 'set -v 1 @/a three', 'set -v 1 @/a stale', 'set @/missing v'],
  ...['create @/t', 'create @/t/u', 'delete @/t', 'setAcl @/t world:anyone:cdrwa,ip:127.0.0.1:r'],
  ...['create @/r', 'create @/r/s', 'setAcl -R @/r world:anyone:ra', 'delete @/missing'],
  ...['create @/gone', 'delete @/gone', 'create @/v0', 'delete -v 0 @/v0', 'create @/v1', 'delete -v 1 @/v1'],
  ...['create @/all', 'create @/all/b', 'create @/all/b/c', 'deleteall @/all'],
  ...['addauth digest bob:pw', 'create @/own v auth::cdrwa,world:anyone:ra', 'quit', 'create @/late'],
]

const sorted = (pattern: RegExp) => (text: string) => (text.match(pattern) ?? []).toSorted()
const statFields = (text: string) =>
  [...text.matchAll(/^ *([cmp]Zxid|\w+ersion|dataLength|numChildren)[ =]+(\w+)/gm)]
    .map((field) => field.slice(1))
    .sort()

/** The layouts differ, so each line has the facts that must be equal. */
const READS: Readonly<Record<string, (output: string) => unknown[]>> = {
  'ls /read': sorted(/\bn\d\b/g),
  // Only zkCli.sh lists the znode itself.
  'ls -R /read': sorted(/^\/read\/\S*/gm),
  'ls -s /read': (text) => [...sorted(/\bn\d\b/g)(text), ...statFields(text)],
  'get /read/n1': (text) => [text.trim()],
  'get -s /read/n1': (text) => [text.trim().split('\n')[0], ...statFields(text)],
  'stat /read': statFields,
  'getAcl /read/n2': sorted(/world|anyone|\bip\b|127\.0\.0\.1|\b[cdrwa]+$/gm),
  'getAcl -s /read/n2': statFields,
  'getAllChildrenNumber /read': sorted(/^\d+$/gm),
  'getAllChildrenNumber /': sorted(/^\d+$/gm),
  'listquota /read': sorted(/count=\d+/g),
  'getEphemerals /': sorted(/\/eph\b/g),
  whoami: sorted(/\bip\b|127\.0\.0\.1/g),
}
const SEPARATOR = 'get /separator'
const LOG_LINE = /^\d\d:\d\d:\d\d\.\d+ \[.*\n/gm

describe.runIf(FULL)('the verbs of zkCli.sh', () => {
  let server: TestEnsemble
  let zkCli: (lines: readonly string[]) => Promise<string>
  const typed = async (program: string, args: readonly string[], lines: readonly string[]) =>
    (await run(program, args, { input: `${lines.join('\n')}\n` })).stdout
  const zkops = (lines: readonly string[]) => typed(BIN, ['shell', '-y', '-c', server.connect, '--timeout=30s'], lines)

  beforeAll(async () => {
    server = await startEnsemble({ members: 0, jvmFlags: ['-Dzookeeper.extendedTypesEnabled=true'] })
    const { classPath } = await locate({ version: '3.9', progress: noProgress })
    const jars = classPath.join(':')
    const args = ['-cp', jars, 'org.apache.zookeeper.ZooKeeperMain', '-waitforconnection', '-server', server.connect]
    zkCli = async (lines) => (await typed('java', args, lines)).replace(LOG_LINE, '')
  })
  afterAll(() => server?.down())

  function treeAt(root: string) {
    const walk = async (client, path) => {
      const { acl, stat } = await client.acl(path)
      const { names } = await client.children(path)
      const children = await Promise.all(names.toSorted().map((name) => walk(client, `${path}/${name}`)))
      const versions = [stat.version, stat.cversion, stat.aversion]
      return [{ path: path.slice(root.length), data: await client.get(path), acl, versions }, ...children.flat()]
    }
    return withSession({ connect: server.connect, timeoutMs: 30_000 }, (client) => walk(client, root))
  }

  test('leave the same tree, also where they fail', async () => {
    const below = (root: string) => CHANGES.map((line) => line.replace('@', root))
    await zkCli(below('/theirs'))
    await zkops(below('/ours').map((line) => line.replace(/^deleteall (.*)/, '$& --confirm $1')))
    const theirs = await treeAt('/theirs')
    expect(theirs.length).toBeGreaterThan(10)
    expect(await treeAt('/ours')).toEqual(theirs)
  })

  test('read the same facts', async () => {
    await zkCli([
      ...['create /separator =====', 'create /read', 'create /read/n1 "a value"', 'create /read/n1/n3'],
      ...['create /read/n2 v world:anyone:cdra,ip:127.0.0.1:r', 'setquota -n 50 /read', 'quit'],
    ])
    const lines = Object.keys(READS)
    const factsOf = async (client: typeof zkops) => {
      const script = ['create -e /eph', SEPARATOR, ...lines.flatMap((line) => [line, SEPARATOR]), 'quit']
      const outputs = (await client(script)).split('=====').slice(1)
      return Object.fromEntries(lines.map((line, i) => [line, READS[line](outputs[i])]))
    }
    const theirs = await factsOf(zkCli)
    expect(lines.filter((line) => theirs[line].length === 0)).toEqual([])
    expect(await factsOf(zkops)).toEqual(theirs)
  })
})
