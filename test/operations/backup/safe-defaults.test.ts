/* What backups, expiries and purges do without any flag, when going ahead would lose writes. */

import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { backupStatus } from '../../../src/backup/status.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { type CliResult, zkopsProcess } from '../../helpers/cli/run.ts'
import { hex, writeMember, writes, zxid } from '../../helpers/commands/backup.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { ExecMember } from '../../helpers/mocks/exec-member.ts'

/** A directory in which commands run. */
function site(): { readonly root: string; run(line: string): Promise<CliResult> } {
  const root = scratchDirectory()
  return { root, run: (line) => zkopsInProcess(line.split(' '), root) }
}

describe('writes that a rollback may have lost', () => {
  const [kept, lost, later] = [writes(1, 1, 5), writes(1, 6, 25), writes(2, 1, 5)]
  const RESTORE = `backup restore --repo repo --at ${hex(zxid(1, 25))} --accept-loss --output out --dry-run`

  /** The only member that is backed up logs 20 more writes, and then gets a snapshot without them. */
  async function rolledBack(): Promise<ReturnType<typeof site> & { unretired(): Promise<unknown> }> {
    const { root, run } = site()
    writeMember(join(root, 'zk3'), { logs: [[...kept, ...lost]] })
    await run('backup create zk3 --repo repo')
    writeMember(join(root, 'zk3'), { logs: [writes(2, 6, 8)], snapshots: [[zxid(2, 5), [...kept, ...later]]] })
    expect(await run('backup create zk3 --repo repo')).toMatchObject({ exitCode: 0 })
    return { root, run, unretired: async () => (await backupStatus({ repo: join(root, 'repo') }))?.abandoned }
  }

  test('are reported, and expire only once they are retired', async () => {
    const { run, unretired } = await rolledBack()
    expect(await unretired()).toEqual([{ timeline: 1, afterZxid: zxid(1, 5), toZxid: zxid(1, 25), undecided: true }])
    const expiry = await run('backup expire --repo repo --keep-for 1s --execute')
    expect(await run(RESTORE)).toMatchObject({ exitCode: 0 })

    const [, retire] = /"zkops (backup expire [^"]*)"/.exec(expiry.stdout + expiry.stderr)!
    expect(await run(`${retire} --execute`)).toMatchObject({ exitCode: 0 })
    expect(await unretired()).toBeUndefined()
    await run('backup create zk3 --repo repo')
    expect(await unretired()).toBeUndefined()

    await run('backup expire --repo repo --keep-for 1s --execute')
    expect(await run(RESTORE)).toMatchObject({ exitCode: 5 })
    expect(await run('snapshot ls repo')).toMatchObject({ stdout: expect.stringContaining(hex(zxid(2, 8))) })
  })

  test('stay reported if another member shows that the ensemble continued without them', async () => {
    const { root, run, unretired } = await rolledBack()
    writeMember(join(root, 'zk1'), { logs: [kept, writes(2, 1, 8)] })
    await run('backup create zk1 --repo repo')
    expect(await unretired()).toMatchObject([{ toZxid: zxid(1, 25) }])
  })

  test('are settled if another member shows that the ensemble kept them', async () => {
    const { root, run } = site()
    const repo = join(root, 'repo')
    const all = [...kept, ...lost]
    await run(`backup create ${writeMember(join(root, 'zk3'), { logs: [kept] })} --repo repo`)
    writeMember(join(root, 'zk3'), {
      logs: [writes(2, 6, 8)],
      snapshots: [[zxid(2, 5), [...kept.slice(0, 2), ...later]]],
    })
    await run('backup create zk3 --repo repo')
    expect(await backupStatus({ repo })).toHaveProperty('abandoned')
    await run(`backup create ${writeMember(join(root, 'zk1'), { logs: [all, writes(2, 1, 8)] })} --repo repo`)
    expect(await backupStatus({ repo })).not.toHaveProperty('abandoned')
  })
})

test('a backup below a volume that is not mounted is refused', async () => {
  const { root, run } = site()
  writeMember(join(root, 'zk1'), { logs: [writes(1, 1, 5)] })
  mkdirSync(join(root, 'volume'))
  writeFileSync(join(root, 'fstab'), `/dev/sdz1 ${root}/volume ext4 defaults 0 0\n`)
  const env = { LIBMOUNT_FSTAB: join(root, 'fstab') }
  const create = (...flags: string[]): Promise<CliResult> =>
    zkopsProcess(['backup', 'create', 'zk1', '--repo', 'volume/zk', ...flags], { cwd: root, env })
  const refused = { exitCode: 5, stderr: expect.stringContaining(`mount ${root}/volume`) }

  expect(await create()).toMatchObject(refused)
  expect(readdirSync(join(root, 'volume'))).toEqual([])
  // A repository that is already on the wrong disk gets no further backup.
  await run('backup create zk1 --repo volume/zk')
  expect(await create('--no-create')).toMatchObject(refused)
})

describe('a source on another host', () => {
  /** Backs up a member with this many writes. A preloaded script stands in for the name of the host. */
  function backUp(root: string, host: string, servers: string, count: number, ...flags: string[]): Promise<CliResult> {
    const directory = writeMember(join(root, 'data'), { logs: [writes(1, 1, count)] })
    const lines = servers.split(' ').map((name, i) => (name === '' ? '' : `server.${i + 1}=${name}:2888:3888\n`))
    writeFileSync(join(directory, 'myid'), '1\n')
    writeFileSync(join(root, 'zoo.cfg'), `dataDir=${directory}\nclientPort=2181\n${lines.join('')}`)
    writeFileSync(join(root, 'host.cjs'), `require('node:os').hostname = () => '${host}'`)
    const options = { cwd: root, nodeArgs: ['--require', './host.cjs'], env: { KUBERNETES_SERVICE_HOST: undefined } }
    return zkopsProcess(['backup', 'create', 'zoo.cfg', '--repo', 'repo', ...flags], options)
  }

  test.each([
    ['an ensemble', 'zk1 zk2 zk3', 'test1 test2 test3'],
    ['a standalone server', '', ''],
  ])('is refused as a clone of %s, until the move is confirmed once', async (_, servers, clonedServers) => {
    const { root, run } = site()
    await backUp(root, 'zk1', servers, 5)
    const refused = await backUp(root, 'test1', clonedServers, 7)
    expect(refused).toMatchObject({ exitCode: 5, stderr: expect.stringContaining('--timeline 1') })
    expect((await run('snapshot ls repo')).stdout).not.toContain(hex(zxid(1, 6)))

    expect(await backUp(root, 'test1', clonedServers, 7, '--timeline', '1')).toMatchObject({ exitCode: 0 })
    expect(await backUp(root, 'test1', clonedServers, 9)).toMatchObject({ exitCode: 0 })
  })

  test.each([
    ['a replaced member', 'zk1 zk2 zk3', 'zk4', 'zk4 zk2 zk3'],
    ['a qualified name', '', 'zk1.example.com', ''],
    ['a container', '', '3f2a9c81d0be', ''],
  ])('is accepted for %s', async (_, servers, host, laterServers) => {
    const { root } = site()
    await backUp(root, 'zk1', servers, 5)
    expect(await backUp(root, host, laterServers, 7)).toMatchObject({ exitCode: 0 })
  })
})

test("a purge keeps the logs that the inventory's repository has not read", async () => {
  using member = new ExecMember()
  const { root, dataDir, config, inventory } = member
  writeFileSync(config, readFileSync(config, 'utf8').replace(/^dataLogDir=.*\n/m, ''))
  appendFileSync(inventory, `    backup: {repo: ${root}/repo}\n`)
  const [first, second] = [writes(1, 1, 5), writes(1, 6, 10)]
  writeMember(dataDir, { logs: [first] })
  await zkopsInProcess(['backup', 'create', config, '--repo', 'repo'], root)
  writeMember(dataDir, { logs: [first, second, writes(1, 11, 12)], snapshots: [[zxid(1, 11), writes(1, 1, 11)]] })
  const purge = (...flags: string[]): Promise<CliResult> => member.run(['data', 'purge', '--keep', '1', ...flags])
  const unreadLog = join(dataDir, 'version-2/log.100000006')

  const refused = await purge('--execute')
  expect(refused, refused.stderr).toMatchObject({ exitCode: 5, stdout: expect.stringContaining('refused.unsaved') })
  expect(existsSync(unreadLog)).toBe(true)
  expect(await purge('--accept', 'unsaved', '--dry-run')).toMatchObject({ exitCode: 0 })

  const [, create] = /"zkops (backup create[^"]*)"/.exec(refused.stdout)!
  expect(await zkopsProcess(create!.split(' '), { cwd: root })).toMatchObject({ exitCode: 0 })
  expect(await purge('--execute')).toMatchObject({ exitCode: 0 })
  expect(existsSync(unreadLog)).toBe(false)
})
