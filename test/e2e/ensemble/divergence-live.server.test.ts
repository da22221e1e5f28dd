import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { OPEN_ACL } from '../../../src/formats/snapshot/acls.ts'
import { closeSession, log } from '../../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { divergence, loseTransactions, resync, session, underWrites } from '../../helpers/commands/data-compare.ts'
import { health } from '../../helpers/commands/health-check.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

vi.setConfig({ testTimeout: 400_000 })

const SAME = { exitCode: 0, verdict: 'same', codes: [] }
const text = (value: string) => Buffer.from(value)

const write = (connect: string, times: number) =>
  session(connect, (client) => Promise.all(Array.from({ length: times }, (_, i) => client.set('/busy', text(`${i}`)))))

test.each(scenarioReleases(['3.6', '3.7', '3.8', '3.9', '3.10'], ['3.9']))(
  '%s: only the member that lost a write is named, and the advised resync repairs it',
  async (zookeeper) => {
    await using ensemble = await startEnsemble({ zookeeper, members: 3 })
    const { connect } = ensemble
    const one = connect.split(',')[0]!
    const early = await divergence(one)
    expect(early).toMatchObject({ ...SAME, result: { compared: 0, aclsCompared: true, trees: { complete: true } } })
    await session(connect, (client) => client.create('/busy', null))
    await write(connect, 135)
    await session(connect, async (client) => {
      await client.create('/cfg', text('old'))
      await client.set('/cfg', text('NEW'))
    })
    await write(connect, 5)
    const healthy = await divergence(one)
    expect(healthy).toMatchObject({ ...SAME, result: { compared: 1, firstDifference: null } })
    const check = ['--connect', connect, '--only', 'digest-mismatches', 'znodes-differ']
    expect((await health(check)).codes).toEqual([])

    // The write is lost after the last recorded digest.
    const [victim, other] = healthy.result.members.filter(({ state }) => state === 'following').map(({ id }) => id!)
    await loseTransactions(ensemble, victim!, 'setData /cfg')
    const lost = await divergence(one)
    expect(lost).toMatchObject({ exitCode: 1, verdict: 'diverged', codes: [`divergence.znodes ${victim}`] })
    const { path, parts, copies } = lost.result.trees!.differences[0]!
    expect({ path, parts, differing: lost.result.trees!.differing }).toEqual({
      path: '/cfg',
      parts: ['data'],
      differing: 1,
    })
    for (const { member, data } of copies) expect(data?.value).toBe(member === `${victim}` ? 'old' : 'NEW')
    expect(await health(check)).toMatchObject({ status: 'critical', codes: [`health.digest-mismatches ${victim}`] })

    // A resync leaves only the leader and the diverged member with the older digests.
    await write(connect, 300)
    await resync(ensemble, other!)
    await write(connect, 140)
    const busy = await underWrites(connect, () => divergence(one, '--trees'))
    expect(busy).toMatchObject({
      exitCode: 1,
      codes: [`divergence.digest ${victim}`],
      result: { trees: { differing: 1 } },
    })
    expect(busy.result.firstDifference?.digests.length).toBeGreaterThan(1)
    expect(busy.result.findings[0]!.remedy).toMatch(`Resync server ${victim}, which has no write that the others lack`)
    expect((await health(check)).codes).toEqual([`health.digest-mismatches ${victim}`])

    await resync(ensemble, victim!)
    expect(await underWrites(connect, () => divergence(one, '--trees'))).toMatchObject(SAME)
    expect((await health(check)).codes).toEqual([])
  },
)

test('ACLs, which digests omit, are compared in a small tree, and named as not compared in a large one', async () => {
  await using ensemble = await startEnsemble({ zookeeper: '3.8', members: 3 })
  const { connect } = ensemble
  await ensemble.stop()
  // Server 1 has lost the ACL of /lost, and server 2 has another one for /other.
  const acls = [[1n, OPEN_ACL] as const, [2n, [{ ...OPEN_ACL![0]!, perms: 1 }]] as const]
  for (const { id, dataDir, logDir } of ensemble.status.servers) {
    for (const directory of [dataDir, logDir].map((one) => join(one, 'version-2')))
      for (const name of readdirSync(directory)) if (!name.endsWith('Epoch')) rmSync(join(directory, name))
    const own = [node('/lost', { aclRef: id === 1 ? 7n : 1n }), node('/other', { aclRef: id === 2 ? 2n : 1n })]
    const nodes = [...BASE, node('/zookeeper/config', { aclRef: -1n }), node('/busy'), ...own]
    const blocks = { digest: { zxid: 0n, version: 2, value: 0n }, lastZxid: null }
    writeFileSync(join(dataDir, 'version-2/snapshot.100000001'), snapshot(nodes, { acls, blocks }))
    // A leader without a logged transaction would replace the tree of a member that joins late.
    writeFileSync(join(logDir, 'version-2/log.100000002'), log([closeSession(0x100000002n, [])]))
  }
  await ensemble.start(2, 3)
  await ensemble.start(1)
  await write(connect, 135)
  const small = await divergence(connect)
  expect(small).toMatchObject({ exitCode: 1, codes: expect.arrayContaining(['divergence.unservable 1']) })
  expect(small.result.trees!.differences).toMatchObject([
    { path: '/lost', copies: [{ error: 'server.marshalling-error' }, { state: 'found' }, { state: 'found' }] },
    { path: '/other', parts: ['acl'] },
  ])
  if (!FULL) return

  // If server 2 led, server 1 would fetch its ACL.
  await ensemble.stop(2)
  for (const id of [1, 2]) await resync(ensemble, id)
  await session(connect, (client) =>
    Promise.all(Array.from({ length: 10_001 }, (_, i) => client.create(`/busy/${i}`, null))),
  )
  const large = await divergence(connect)
  expect(large).toMatchObject({ exitCode: 0, codes: ['divergence.acls-not-compared'], result: { aclsCompared: false } })
  const { stdout } = await zkops(['ensemble', 'divergence', '--connect', connect])
  expect(stdout).toMatch(/have the same data up to \w+, but ACLs were not compared/)
})

const TREE_RELEASES = scenarioReleases(['3.4', '3.5', '3.9', '3.10'], [])

test.each(TREE_RELEASES)('%s: --trees with default settings', async (zookeeper) => {
  const defaults: Record<string, string> =
    zookeeper === '3.4' ? {} : { '4lw.commands.whitelist': 'srvr', 'admin.enableServer': 'false' }
  await using ensemble = await startEnsemble({ zookeeper, members: 3, properties: { ...defaults, snapCount: 500 } })
  const { connect } = ensemble
  const trees = (...args: string[]) => divergence(connect, '--trees', ...args)
  expect(await trees()).toMatchObject(SAME)
  await session(connect, async (client) => {
    for (const path of ['/busy', '/app', '/config', '/config/users', '/wide']) await client.create(path, null)
    await Promise.all(Array.from({ length: 1500 }, (_, i) => client.create(`/wide/é${i}`, text(`${i}`))))
  })
  const quiet = await trees()
  expect(quiet).toMatchObject({ ...SAME, result: { trees: { complete: true, znodes: 1508 } } })
  const [victim, other] = quiet.result.members.flatMap(({ state }, i) => (state === 'following' ? [i + 1] : []))
  const leader = quiet.result.members.findIndex(({ state }) => state === 'leading') + 1

  // Restarts over fuzzy snapshots and a member that lags are not differences.
  await underWrites(connect.split(',')[leader - 1]!, async () => {
    for (let i = 0; i < 4; i++) expect(await trees()).toMatchObject(SAME)
    await ensemble.kill(other!)
    expect(await trees()).toMatchObject({ exitCode: 4, verdict: 'unknown' })
    await ensemble.start(other!)
    const stall = async () => {
      for (let i = 0; i < 5; i++) {
        await ensemble.pause(victim!)
        await new Promise((resolve) => setTimeout(resolve, 300))
        await ensemble.resume(victim!)
        await new Promise((resolve) => setTimeout(resolve, 200))
      }
    }
    expect((await Promise.all([trees('--rate', '1000'), stall()]))[0]).toMatchObject(SAME)
    for (let i = 0; i < 4; i++) expect(await trees()).toMatchObject(SAME)
  })

  // The lost transactions must be after the member's last snapshot, and a resync takes one.
  await resync(ensemble, victim!)
  const secret = (password: string) =>
    text(JSON.stringify({ version: 1, config: { 'SCRAM-SHA-256': `salt=${password}` } }))
  await session(connect, async (client) => {
    await client.create('/config/users/ann', secret('hunter1'))
    await client.set('/config/users/ann', secret('hunter2'))
    await client.create('/app/kept', text('only here'))
    await client.delete('/app/kept')
    await client.create('/app/new', text('only there'))
  })
  await write(connect, 5)
  await loseTransactions(ensemble, victim!, 'setData /config/users/ann', 'delete /app/kept', 'create /app/new')
  const split = await underWrites(connect, () => trees())
  expect(split).toMatchObject({ exitCode: 1, verdict: 'diverged' })
  const paths = split.result.trees!.differences.map(({ path }) => path)
  expect(paths).toEqual(['/app', '/app/kept', '/app/new', '/config/users/ann'])
  const { stdout } = await zkops(['ensemble', 'divergence', '--trees', '--connect', connect])
  expect(stdout).toMatch(/~ \/app\/kept {2}existence\n(.*\n)?.*"only here"/)
  expect(stdout + split.stdout).not.toMatch(/hunter|resync/i)
  const saved = []
  for (const { remedy } of split.result.findings.filter(({ code }) => code === 'divergence.exclusive')) {
    const args = remedy!.split(' zkops ')[1]!.split(' ')
    expect((await zkops(args, { cwd: ensemble.status.dir })).exitCode).toBe(0)
    saved.push(readFileSync(join(ensemble.status.dir, args[args.indexOf('--output') + 1]!), 'utf8'))
  }
  expect(saved.map((file) => /only t?here/.exec(file)?.[0]).sort()).toEqual(['only here', 'only there'])
  expect(await trees('--path', '/wide')).toMatchObject({ ...SAME, result: { trees: { znodes: 1501 } } })
  const part = await divergence(`${connect}/config`, '--path', '/users')
  expect(part).toMatchObject({ exitCode: 1, result: { trees: { path: '/config/users', differing: 1 } } })
  expect(part.stdout).not.toMatch(/resync/i)
  expect((await zkops(['ensemble', 'divergence', '--path', '/none', '--connect', connect])).exitCode).toBe(3)

  await resync(ensemble, victim!)
  expect(await trees()).toMatchObject(SAME)
  await session(connect, (client) => client.setAcl('/app', [{ perms: 31, scheme: 'ip', id: '192.0.2.1' }]))
  const hidden = await trees()
  expect(hidden).toMatchObject({
    exitCode: 4,
    codes: ['divergence.unreadable'],
    result: { trees: { notCompared: 1 } },
  })
})
