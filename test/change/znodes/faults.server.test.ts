/* Changes to znodes under kills, lost replies, elections and concurrent writers. A proxy times each fault. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { ROOT } from '../../helpers/cli/run.ts'
import { base64, type Dump, type JavaClient, javaClient, OPEN_ACL } from '../../helpers/clients/java-client.ts'
import { AS_APP, createSample, createWide, removal, writeProxy, znodeCli } from '../../helpers/commands/znode.ts'
import { FIXTURES, FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

const DONE = { exitCode: 0, outcome: 'done' }
/** Batches of 100 writes. */
const BATCHED = ['--rate', '1000']
const COMMANDS = ['rm', 'import', 'restore', 'undo'] as const

describe.each(FULL ? ['3.4.14', '3.9.7'] : ['3.9.7'])('ZooKeeper %s', (zookeeper) => {
  let ensemble: TestEnsemble
  let java: JavaClient
  let directory: string
  let cli: ReturnType<typeof znodeCli>
  let root: string
  let ports: number[]
  let serial = 0

  beforeAll(async () => {
    ensemble = await startEnsemble({ zookeeper, members: 3 })
    java = await javaClient(ensemble)
    ports = ensemble.status.servers.map(({ clientPort }) => clientPort)
    // Lets zkops recognize the ensemble behind the address of a proxy.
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

  /** Prepares a command that takes the subtree from `before` to `after` in several batches. */
  async function stage(command: (typeof COMMANDS)[number]): Promise<{ args: string[]; before: Dump; after: Dump }> {
    root += 'x'
    await createWide(java, root, 220)
    await createSample(java, `${root}/sample`)
    const full = await java.dump(root)
    const common = [...BATCHED, ...AS_APP, '--execute']
    if (command === 'rm') return { args: [...removal(root), ...common], before: full, after: {} }
    const file = `${root.slice(1)}.jsonl`
    if (command === 'import') await cli.json(['export', root, '--output', file, ...AS_APP])
    await java.create(`${root}m`)
    await java.delete(`${root}m`)
    await (command === 'undo' ? cli.execute(...removal(root), ...AS_APP) : java.delete(root))
    const leader = async () => (await ensemble.observe()).servers.find(({ state }) => state === 'leading')!.config
    const args =
      command === 'restore'
        ? ['restore', root, '--from', await leader(), '--at', `before delete ${root}m`]
        : command === 'import'
          ? ['import', file]
          : ['undo']
    return { args: [...args, ...common], before: {}, after: full }
  }

  test.each(FULL ? COMMANDS : (['import'] as const))(
    '%s completes after a lost request and a lost reply',
    async (command) => {
      const { args, before, after } = await stage(command)
      await using proxy = await writeProxy(ports, (n) =>
        n === 1 ? 'drop-reply' : n === 3 ? 'drop-request' : 'forward',
      )
      const result = await cli.json([...args, '--connect', proxy.address])
      expect(result).toMatchObject({ ...DONE, conflictCount: 0 })
      expect(await java.dump(root)).toEqual(after)
      expect(await cli.execute('undo', result.id!, ...AS_APP)).toMatchObject(DONE)
      expect(await java.dump(root)).toEqual(before)
    },
  )

  // Outside the full tier, the test above covers a lost connection.
  test.runIf(FULL).each(COMMANDS)('%s completes across a leader change', async (command) => {
    const { args, before, after } = await stage(command)
    const { id } = (await ensemble.observe()).servers.find(({ state }) => state === 'leading')!
    await using proxy = await writeProxy(ports, async (n) => void (n === 2 && (await ensemble.kill(id))))
    const result = await cli.json([...args, '--connect', proxy.address])
    await ensemble.start(id)
    expect(result).toMatchObject({ ...DONE, conflictCount: 0 })
    expect(await java.dump(root)).toEqual(after)
    expect(await cli.execute('undo', result.id!, ...AS_APP)).toMatchObject(DONE)
    expect(await java.dump(root)).toEqual(before)
  })

  test.each(FULL ? COMMANDS : (['rm'] as const))(
    '%s survives kill -9, by resuming or by an undo',
    async (command) => {
      const nodeArgs = ['--import', join(ROOT, 'test/helpers/cli/inject-faults.mjs')]
      const counted = join(directory, 'steps')
      await cli.text((await stage(command)).args, { nodeArgs, env: { ZKOPS_FAULT_COUNT: counted } })
      const steps = Number(readFileSync(counted, 'utf8'))
      // The last steps write, sync and close batches. The earlier ones create the lock, the journal and the undo file.
      const points = [...(FULL ? [4, steps - 2] : []), steps - 13, steps - 12]
      for (const at of points) {
        rmSync(join(directory, 'state'), { recursive: true })
        const { args, before, after } = await stage(command)
        const killed = await cli.text(args, { nodeArgs, env: { ZKOPS_FAULT: 'KILL', ZKOPS_FAULT_AT: String(at) } })
        expect(killed.signal, `step ${at}`).toBe('SIGKILL')
        if (at % 2 === 0 || command === 'undo') {
          // A removal that was complete finds no znode the second time.
          expect([0, 3], `step ${at}`).toContain((await cli.json(args)).exitCode)
          expect(await java.dump(root), `step ${at}`).toEqual(after)
        }
        if (command === 'undo') continue
        expect([0, 3], `step ${at}`).toContain((await cli.execute('undo', ...AS_APP)).exitCode)
        expect(await java.dump(root), `step ${at}`).toEqual(before)
      }
    },
    600_000,
  )

  test('rm keeps what a concurrent writer changes, adds or recreates', async () => {
    await createWide(java, root, 220)
    const before = await java.dump(root)
    await using proxy = await writeProxy(ports, async (n) => {
      if (n !== 1) return 'forward'
      // The first three are in the batch that is on its way, and the others in later ones.
      await java.set(`${root}/n0001`, 'theirs')
      await java.create(`${root}/n0002/child`, 'theirs')
      await java.delete(`${root}/n0003`)
      await java.delete(`${root}/n0150`)
      await java.create(`${root}/n0150`, 'theirs')
      await java.setAcl(`${root}/n0151`, 'world:anyone:17')
      await java.create(`${root}/new`, 'theirs')
      return 'forward'
    })
    const result = await cli.execute(...removal(root), ...BATCHED, '--connect', proxy.address)
    expect(result).toMatchObject({ exitCode: 6, stopped: { code: 'stopped.conflict' }, conflictCount: 5 })
    const theirs = { data: base64('theirs'), acl: OPEN_ACL }
    const written = {
      '/n0001': theirs,
      '/n0002/child': theirs,
      '/n0150': theirs,
      '/new': theirs,
      '/n0151': { data: base64('value 151'), acl: 'world:anyone:17' },
    }
    expect(await java.dump(root)).toEqual({ '/': before['/'], '/n0002': before['/n0002'], ...written })
    expect(await cli.execute('undo')).toMatchObject(DONE)
    expect(await java.dump(root)).toEqual({ ...before, '/n0003': undefined, ...written })
  })

  test.each(FULL ? (['import', 'restore', 'undo'] as const) : (['import'] as const))(
    '%s keeps what a concurrent writer creates',
    async (command) => {
      const { args, after } = await stage(command)
      await using proxy = await writeProxy(
        ports,
        async (n) => void (n === 2 && (await java.create(`${root}/n0150`, 'theirs'))),
      )
      const result = await cli.json([...args, '--connect', proxy.address])
      expect(result).toMatchObject({ exitCode: 6, conflicts: [{ path: `${root}/n0150` }] })
      expect(await java.dump(root)).toEqual({ ...after, '/n0150': { data: base64('theirs'), acl: OPEN_ACL } })
      expect(await cli.execute('undo', result.id!, ...AS_APP)).toMatchObject({ exitCode: 1 })
      expect(Object.keys(await java.dump(root))).toEqual(['/', '/n0150'])
    },
  )

  test('set is refused if another client writes first, and records nothing', async () => {
    await java.create(root, 'old')
    await using proxy = await writeProxy(ports, async () => void (await java.set(root, 'theirs')))
    const result = await cli.execute('set', root, 'ours', '--connect', proxy.address)
    expect(result).toMatchObject({ exitCode: 5, error: { code: 'refused.conflict' } })
    expect((await java.dump(root))['/']?.data).toBe(base64('theirs'))
    expect(await cli.execute('undo')).toMatchObject({ exitCode: 3, error: { code: 'input.no-change' } })
  })

  test('a stopped import resumes and removes its temporary ACL entries', async () => {
    await java.create(root, 'r', 'world:anyone:1')
    await java.create(`${root}/child`, 'c')
    const before = await java.dump(root)
    await cli.json(['export', root, '--output', 'e.jsonl'])
    await java.delete(root)
    await using proxy = await writeProxy(ports, (n) => (n === 1 ? 'forward' : 'drop-request'))
    const stopped = await cli.execute('import', 'e.jsonl', ...AS_APP, '--connect', proxy.address)
    expect(stopped).toMatchObject({ exitCode: 6, outcome: 'stopped' })
    expect(await cli.execute('import', 'e.jsonl', ...AS_APP)).toMatchObject({ ...DONE, id: stopped.id })
    expect(await java.dump(root)).toEqual(before)
  })

  test.runIf(FULL)('a stopped setacl that locks out the caller resumes and reaches every znode', async () => {
    await createWide(java, root, 3)
    const args = ['setacl', root, 'ip:10.1.2.3:r', '--recursive', '--accept', 'lockout', '--rate', '10']
    // The first write is the request that validates the ACL.
    await using proxy = await writeProxy(ports, (n) => (n <= 2 ? 'forward' : 'drop-request'))
    expect(await cli.execute(...args, '--connect', proxy.address)).toMatchObject({ exitCode: 6 })
    expect(await cli.execute(...args)).toMatchObject({ ...DONE, counts: { setacl: 3 } })
    expect(Object.values(await java.dump(root)).map(({ acl }) => acl)).toEqual(Array(4).fill('ip:10.1.2.3:1'))
  })

  test.runIf(zookeeper !== '3.4.14')('restore refuses the tree of another ensemble', async () => {
    const refusalOf = async (...from: string[]) =>
      (await cli.json(['restore', '/', '--from', ...from, '--dry-run'])).refused?.code
    const other = join(FIXTURES, '3.9.5/ensemble/server.1')
    expect(await refusalOf(`${other}/data`, '--log-dir', `${other}/datalog`)).toBe('refused.wrong-ensemble')
    expect(await refusalOf(ensemble.status.servers[0]!.config)).not.toBe('refused.wrong-ensemble')
  })

  test('undo refuses a change that was made on another ensemble', async () => {
    await java.create(root, 'r')
    const { id } = await cli.execute('rm', root)
    await using other = await startEnsemble({ zookeeper, members: 0 })
    expect(await cli.execute('undo', '--connect', other.connect)).toMatchObject({ exitCode: 3 })
    expect(await cli.execute('undo', id!, '--connect', other.connect)).toMatchObject({
      refused: { code: 'refused.wrong-ensemble' },
    })
  })
})
