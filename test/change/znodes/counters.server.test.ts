/* Sequence counters after an undo, import or restore. The Java client judges them by creating a sequential znode. */
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { MAX_PAIRS } from '../../../src/change/znodes/counter-plan.ts'
import { withSession } from '../../../src/net/client/session.ts'
import { isAtLeast } from '../../../src/sandbox/releases.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { type JavaClient, javaClient, OPEN_ACL } from '../../helpers/clients/java-client.ts'
import { AS_APP, type Outcome, removal, writeProxy, znodeCli } from '../../helpers/commands/znode.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

const DONE = { exitCode: 0, outcome: 'done' }
const REFUSED = { exitCode: 5, refused: { code: 'refused.sequence-counter' } }
const ACCEPT = ['--accept', 'sequence-counter']
const READ_ONLY = 'world:anyone:1'
const NO_DELETE = 'world:anyone:5'
const codes = ({ findings }: Outcome): string[] => findings.map(({ code }) => code)

describe.each(FULL ? ['3.4.14', '3.6.4', '3.9.7'] : ['3.9.7'])('ZooKeeper %s', (zookeeper) => {
  let ensemble: TestEnsemble
  let java: JavaClient
  let directory: string
  let cli: ReturnType<typeof znodeCli>
  let root: string
  let config: string
  let ports: number[]
  let serial = 0

  beforeAll(async () => {
    const jvmFlags = ['-Dzookeeper.extendedTypesEnabled=true', '-Dzookeeper.enforceQuota=true']
    ensemble = await startEnsemble({ zookeeper, members: 0, jvmFlags })
    java = await javaClient(ensemble)
    config = ensemble.status.servers[0]!.config
    ports = ensemble.status.servers.map(({ clientPort }) => clientPort)
    await java.create('/witness')
  })
  afterAll(async () => {
    await java?.close()
    await ensemble?.down()
  })
  beforeEach(() => {
    directory = scratchDirectory()
    cli = znodeCli(directory, ensemble.connect)
    root = `/t${++serial}`
  })

  /** Rewrites the lines of the export, and gives it a matching checksum. */
  function rewriteExport(change: (text: string) => string): void {
    const file = join(directory, 'e.jsonl')
    const lines = readFileSync(file, 'utf8').trimEnd().split('\n')
    const trailer = JSON.parse(lines.pop()!)
    const text = change(`${lines.join('\n')}\n`)
    const sha256 = createHash('sha256').update(text).digest('hex')
    writeFileSync(file, `${text}${JSON.stringify({ ...trailer, sha256 })}\n`)
  }

  async function exportAndDelete(...flags: string[]): Promise<void> {
    expect(await cli.json(['export', root, '--output', 'e.jsonl', ...flags])).toMatchObject({ exitCode: 0 })
    await java.delete(root)
  }

  /** Creates the root with this counter and no children. */
  async function parentAt(counter: number, acl = OPEN_ACL): Promise<void> {
    await java.create(root, '', acl)
    await java.sequence(root, counter)
  }

  describe('data versions', () => {
    const METADATA = 'metadata format version: 1\nprimary key: n\n'
    const VERIFIED = { check: 'data versions', ok: true }
    const versionOf = (path: string): Promise<number | undefined> =>
      withSession(
        { connect: ensemble.connect, timeoutMs: 30_000 },
        async (session) => (await session.exists(path))?.version,
      )

    /** Writes what that many ALTERs of a ClickHouse table leave. */
    const alter = (times: number, version: number, value = METADATA): Promise<unknown> =>
      withSession({ connect: ensemble.connect, timeoutMs: 30_000 }, (session) => {
        const set = (path: string, text: string) =>
          ({ type: 'setData', path: root + path, data: Buffer.from(text), version: -1 }) as const
        return session.multi([
          ...Array(times).fill(set('/metadata', value)),
          set('/replicas/r/metadata_version', `${version}`),
        ])
      })

    async function table(version: number): Promise<void> {
      for (const path of ['', '/replicas', '/replicas/r', '/replicas/r/metadata_version'])
        await java.create(root + path, '')
      await java.create(`${root}/metadata`, METADATA)
      await alter(version, version)
    }

    test('an undo restores the version of a ClickHouse table, and can be undone', async () => {
      await table(1203)
      await cli.execute(...removal(root))
      const undone = await cli.execute('undo')
      expect(undone).toMatchObject({ ...DONE, findings: [] })
      expect(undone.verified).toContainEqual(expect.objectContaining(VERIFIED))
      expect(await versionOf(`${root}/metadata`)).toBe(1203)
      expect(await cli.execute('undo', undone.id!)).toMatchObject(DONE)
      expect(await versionOf(root)).toBeUndefined()
    })

    test.runIf(FULL)('an import and a restore raise a version, and refuse to lower it', async () => {
      await table(3)
      await exportAndDelete()
      expect(await cli.execute('import', 'e.jsonl')).toMatchObject({ ...DONE, findings: [] })
      expect(await versionOf(`${root}/metadata`)).toBe(3)
      await alter(1, 4, `${METADATA}ttl: d\n`)
      const overwrite = ['import', 'e.jsonl', '--on-conflict', 'overwrite']
      expect(await cli.execute(...overwrite)).toMatchObject({ exitCode: 5, refused: { code: 'refused.data-version' } })
      expect(codes(await cli.execute(...overwrite, '--accept', 'data-version'))).toEqual([
        'znode.newer-value',
        'znode.data-version',
      ])
      await java.delete(root)
      expect(await cli.execute('restore', root, '--from', config, '--at', `before delete ${root}`)).toMatchObject(DONE)
      expect(await versionOf(`${root}/metadata`)).toBe(5)
    })

    test.runIf(FULL)('an import repairs a version, also after a lost reply', async () => {
      await table(700)
      await exportAndDelete()
      await table(0)
      await using proxy = await writeProxy(ports, (n) => (n === 1 ? 'drop-reply' : undefined))
      const repaired = await cli.execute('import', 'e.jsonl', '--on-conflict', 'overwrite', '--connect', proxy.address)
      expect(repaired).toMatchObject(DONE)
      expect(await versionOf(`${root}/metadata`)).toBe(700)
    })

    test.runIf(FULL)(
      'without a saved version, uses the version in the replicas, even under a read-only ACL',
      async () => {
        await table(3)
        await cli.execute('setacl', `${root}/metadata`, 'world:anyone:ra')
        await exportAndDelete()
        rewriteExport((text) => text.replaceAll(/"version":\d+,/g, ''))
        expect(await cli.execute('import', 'e.jsonl')).toMatchObject({ ...DONE, findings: [] })
        expect(await versionOf(`${root}/metadata`)).toBe(3)
      },
    )

    test.runIf(FULL)("an undo restores Kafka's broker id sequence", async () => {
      for (const path of ['', '/brokers', '/brokers/seqid']) await java.create(root + path, '')
      for (const value of ['a', 'b']) await cli.execute('set', `${root}/brokers/seqid`, value)
      await cli.execute(...removal(root))
      expect(await cli.execute('undo')).toMatchObject(DONE)
      expect(await versionOf(`${root}/brokers/seqid`)).toBe(2)
    })
  })

  const oldExport = async (...flags: string[]): Promise<Outcome> => {
    await exportAndDelete(...flags)
    rewriteExport((text) => text.replaceAll(/,"numChildren":\d+/g, ''))
    return cli.execute('import', 'e.jsonl', ...AS_APP)
  }
  // Filling a read-only znode needs a login.
  const WAYS: Readonly<Record<string, () => Promise<Outcome>>> = {
    undo: () => cli.execute(...removal(root)).then(() => cli.execute('undo')),
    import: () => exportAndDelete().then(() => cli.execute('import', 'e.jsonl', ...AS_APP)),
    'import of a file without child counts': () => oldExport(),
    'import of such a file from a data directory': () => oldExport('--from', config),
    restore: () =>
      java
        .delete(root)
        .then(() => cli.execute('restore', root, '--from', config, '--at', `before delete ${root}`, ...AS_APP)),
  }

  test.each(Object.keys(WAYS).map((way, seed) => [way, seed] as const))(
    'every parent of a generated tree continues at its counter after %s',
    async (way, seed) => {
      // An undo follows an rm, which needs permission to delete.
      const acls = way === 'undo' ? [OPEN_ACL] : [OPEN_ACL, OPEN_ACL, READ_ONLY, NO_DELETE]
      const step = fc.record({
        parent: fc.nat(),
        kind: fc.constantFrom('name', 'name', 'hash', 'sequential', 'ephemeral', 'deleted'),
        count: fc.integer({ min: 1, max: 5 }),
        acl: fc.constantFrom(...acls),
      })
      // The model counts the creates under each znode.
      const counters = new Map([[root, 0]])
      await java.create(root)
      for (const [i, { parent, kind, count, acl }] of (
        await fc.sample(step, { seed, numRuns: FULL ? 300 : 40 })
      ).entries()) {
        const above = [...counters.keys()][parent % counters.size]!
        const counter = counters.get(above)!
        counters.set(above, counter + (kind === 'deleted' ? count : 1))
        if (kind === 'deleted') await java.sequence(above, count)
        else if (kind === 'ephemeral') await java.create(`${above}/e-`, '', acl, 'EPHEMERAL_SEQUENTIAL')
        else if (kind === 'sequential') await java.create(`${above}/q-`, '', acl, 'PERSISTENT_SEQUENTIAL')
        else {
          const path = `${above}/${kind === 'hash' ? `all_${i}_0234567890` : `n${i}`}`
          await java.create(path, String(i), acl)
          counters.set(path, 0)
        }
      }
      const before = Object.entries(await java.dump(root)).filter(([, { ephemeral }]) => !ephemeral)
      const { exitCode, ...result } = await WAYS[way]!()
      expect({ exitCode, ...result }).toMatchObject(DONE)
      await expectValid(`znode-${way.split(' ')[0]}`, result)
      expect(result.verified).toContainEqual(expect.objectContaining({ check: 'sequence counters', ok: true }))
      expect(result.findings.filter(({ code }) => code.includes('sequence'))).toEqual([])
      expect(await java.dump(root)).toEqual(Object.fromEntries(before))
      for (const [path, counter] of counters) expect(await java.sequence(path), path).toBe(counter)
    },
  )

  test('an existing parent is advanced under a chroot, and a higher counter is left alone', async () => {
    await java.create(root)
    await java.create(`${root}/ids`)
    await java.sequence(`${root}/ids`, 40)
    const chrooted = ['--connect', `${ensemble.connect}${root}`]
    await cli.json(['export', '/ids', '--output', 'e.jsonl', ...chrooted])
    await java.delete(`${root}/ids`)
    await java.create(`${root}/ids`)
    await java.sequence(`${root}/ids`, 3)
    const result = await cli.execute('import', 'e.jsonl', ...chrooted)
    expect(result).toMatchObject({
      ...DONE,
      counters: { pairs: 37, first: [{ path: '/ids', counter: 3, wanted: 40 }] },
    })
    expect(result.plan.steps).toMatchObject([{ action: 'advance', reversible: false }])
    expect(await java.sequence(`${root}/ids`)).toBe(40)
    expect(await cli.execute('import', 'e.jsonl', ...chrooted)).toMatchObject({ exitCode: 0, outcome: 'nothing' })
  })

  test('an existing parent whose ACL forbids the advance is refused, unless that is accepted', async () => {
    await parentAt(5, NO_DELETE)
    await exportAndDelete()
    await java.create(root, '', NO_DELETE)
    expect(await cli.execute('import', 'e.jsonl')).toMatchObject(REFUSED)
    expect(codes(await cli.execute('import', 'e.jsonl', ...ACCEPT))).toEqual(['znode.sequence-counter'])
    expect(await java.dump(root)).toEqual({ '/': { data: '', acl: NO_DELETE } })
    const env = { ZKOPS_PASSWORD: (await ensemble.password()).trim() }
    expect(await cli.json(['import', 'e.jsonl', '--auth-user', 'super', '--execute'], { env })).toMatchObject(DONE)
    expect(await java.sequence(root)).toBe(5)
  })

  test('a counter above the limit is refused, and accepting that skips the advance', async () => {
    await parentAt(1)
    await exportAndDelete()
    rewriteExport((text) => text.replace('"cversion":2', `"cversion":${2 * (MAX_PAIRS + 1)}`))
    const refused = await cli.execute('import', 'e.jsonl')
    expect(refused).toMatchObject(REFUSED)
    expect(refused.refused!.why).toContain('zkops help restore')
    expect(await java.dump(root)).toEqual({})
    const accepted = await cli.execute('import', 'e.jsonl', ...ACCEPT)
    expect(accepted).toMatchObject({
      ...DONE,
      findings: [{ path: root, evidence: { counter: 0, wanted: MAX_PAIRS + 1 } }],
    })
    expect(accepted.verified).toContainEqual(expect.objectContaining({ check: 'sequence counters', ok: null }))
    expect(await java.sequence(root)).toBe(0)
  })

  test('an undo file without counters gives a warning, and new names still follow the old ones', async () => {
    await parentAt(7)
    await java.create(`${root}/q-`, '', OPEN_ACL, 'PERSISTENT_SEQUENTIAL')
    await java.create(`${root}/e-`, '', OPEN_ACL, 'EPHEMERAL_SEQUENTIAL')
    await java.create(`${root}/all_5_1234567890`)
    const file = (await cli.execute(...removal(root))).journal!.replace(/jsonl$/, 'undo')
    // The journal records the size of the file.
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replaceAll(/,"counter":\d+/g, (field) => ' '.repeat(field.length)),
    )
    const undone = await cli.execute('undo')
    expect(undone).toMatchObject(DONE)
    expect(codes(undone)).toEqual(['znode.ephemeral', 'znode.sequence-unknown'])
    expect(await java.sequence(root)).toBe(9)
  })

  test.each([
    ['undo', 'missing', 2],
    ['undo', 'recreated', 2],
    ['import', 'missing', 2],
    ['import', 'recreated with the child', 2],
    ['restore', 'recreated', 3],
  ])('%s of one sequential znode advances a parent that is %s', async (way, state, next) => {
    const child = `${root}/s-0000000001`
    await java.create(root)
    for (let i = 0; i < 3; i++) await java.create(`${root}/s-`, '', OPEN_ACL, 'PERSISTENT_SEQUENTIAL')
    if (way === 'import') await cli.json(['export', child, '--output', 'e.jsonl'])
    if (way === 'undo') await cli.execute('rm', child)
    await java.delete(root)
    if (state !== 'missing') await java.create(root)
    if (state.endsWith('child')) await java.create(child)
    const source = ['--from', config, '--at', `before delete ${child}`]
    const args = way === 'undo' ? ['--parents'] : way === 'import' ? ['e.jsonl'] : [child, ...source]
    const result = await cli.execute(way, ...args)
    expect(result).toMatchObject(DONE)
    const warnings = codes(result).filter((code) => code.includes('sequence'))
    expect(warnings).toEqual(way === 'restore' ? [] : ['znode.sequence-unknown'])
    expect(await java.sequence(root)).toBe(next)
  })

  test('a hash, or a name that the user chooses, advances no parent', async () => {
    await java.create(root)
    await java.create(`${root}/all_1_0234567890`)
    await cli.execute('rm', `${root}/all_1_0234567890`)
    await java.delete(root)
    expect(await cli.execute('undo', '--parents')).toMatchObject(DONE)
    expect(await cli.execute('create', `${root}/s-0000000050`)).toMatchObject(DONE)
    expect(await java.sequence(root)).toBe(2)
  })

  test('lost replies, a concurrent writer and a stop leave no child, and the resumed run completes', async () => {
    await parentAt(300)
    await java.create(`${root}/child`)
    await java.setAcl(root, READ_ONLY)
    const before = await java.dump(root)
    await java.delete(root)
    // The root is restored as a missing ancestor, in batches of 50 pairs.
    const source = ['--from', config, '--at', `before delete ${root}`]
    const args = ['restore', `${root}/child`, ...source, '--rate', '1000', ...AS_APP]
    await using proxy = await writeProxy(ports, async (n) => {
      if (n > 1) expect(Object.keys(await java.dump(root))).toEqual(['/', '/child'])
      if (n === 3) await java.sequence(root, 2)
      return n === 2 ? 'drop-reply' : n > 4 ? 'drop-request' : 'forward'
    })
    const stopped = await cli.execute(...args, '--connect', proxy.address)
    expect(stopped).toMatchObject({ exitCode: 6, stopped: { step: 2 } })
    expect(await cli.execute(...args)).toMatchObject({ ...DONE, id: stopped.id, counters: { pairs: 148 } })
    expect(await java.dump(root)).toEqual(before)
    expect(await java.sequence(root)).toBe(301)
  })

  test('a tree that needs no advance costs no further write, even under an ACL without DELETE', async () => {
    await java.create(root, '', NO_DELETE)
    for (let i = 0; i < 3; i++) await java.create(`${root}/q-`, '', OPEN_ACL, 'PERSISTENT_SEQUENTIAL')
    await exportAndDelete()
    let writes = 0
    await using proxy = await writeProxy(ports, (n) => {
      writes = n
      return 'forward'
    })
    const result = await cli.execute('import', 'e.jsonl', '--connect', proxy.address)
    expect(result).toMatchObject({ ...DONE, findings: [], plan: { steps: [{ action: 'create' }] } })
    expect([writes, await java.sequence(root)]).toEqual([1, 3])
  })

  test.runIf(isAtLeast(zookeeper, '3.6'))(
    'containers and TTL znodes keep their counters, and the digests match',
    async () => {
      await java.create(root)
      await java.create(`${root}/container`, '', OPEN_ACL, 'CONTAINER')
      await cli.execute('create', `${root}/ttl`, '--ttl', '1h')
      for (const name of ['container', 'ttl']) {
        await java.create(`${root}/${name}/child`)
        await java.sequence(`${root}/${name}`, 4)
      }
      expect(await WAYS.restore!()).toMatchObject(DONE)
      expect([await java.sequence(`${root}/container`), await java.sequence(`${root}/ttl`)]).toEqual([5, 5])
      const { proof, kinds } = JSON.parse((await zkops(['snapshot', 'show', config, '--json'])).stdout)
      expect([proof.firstMismatch, kinds.container, kinds.ttl]).toEqual([null, 1, 1])
    },
  )

  test.runIf(isAtLeast(zookeeper, '3.7'))(
    'the plan names a hard quota, and a full subtree stops the advance',
    async () => {
      await parentAt(3)
      await java.create(`${root}/child`)
      await exportAndDelete()
      await java.create(root)
      const quota = `/zookeeper/quota${root}`
      const limits = (count: number): string => `count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=${count}`
      await java.create(quota)
      await java.create(`${quota}/zookeeper_limits`, limits(2))
      await java.create(`${quota}/zookeeper_stats`, 'count=0,bytes=0')
      const stopped = await cli.execute('import', 'e.jsonl')
      expect(stopped).toMatchObject({ exitCode: 6, stopped: { code: 'stopped.quota-exceeded' } })
      expect(stopped.findings).toMatchObject([{ code: 'znode.quota', path: root, evidence: { limit: 2, usage: 2 } }])
      await java.set(`${quota}/zookeeper_limits`, limits(3))
      expect(await cli.execute('import', 'e.jsonl')).toMatchObject({ ...DONE, id: stopped.id, findings: [] })
      expect(await java.sequence(root)).toBe(4)
    },
  )

  test('an import names the missing parent of its chroot, with a command that creates it', async () => {
    await java.create(root)
    await exportAndDelete()
    const args = ['import', 'e.jsonl', '--connect', `${ensemble.connect}${root}a/b/c`]
    const { exitCode, refused } = await cli.execute(...args)
    expect(exitCode).toBe(5)
    expect(await cli.execute(...refused!.why.split('run: zkops znode ')[1]!.split(' '))).toMatchObject(DONE)
    expect(await cli.execute(...args)).toMatchObject(DONE)
    expect(Object.keys(await java.dump(`${root}a/b/c`))).toEqual(['/', root])
  })
})
