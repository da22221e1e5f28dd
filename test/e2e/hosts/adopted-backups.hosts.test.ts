/* Scheduled backups and restores of an ensemble that someone else has installed. cron and systemd are real. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { shareSshConnections } from '../../helpers/hosts/containers.ts'
import { installSendmail, runCron } from '../../helpers/hosts/cron.ts'
import { deployLayout, type LayoutEnsemble } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { emptyHost, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { jobCommand } from '../../helpers/hosts/printed.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const LIMIT = { timeout: 900_000 }
const ADDRESS = '-c ssh://zk1 --sudo'
const REPO = '/srv/backups'
const REFUSED = 5

describeInFull('an ensemble with a forking unit and no inventory', () => {
  let ensemble: LayoutEnsemble
  let shell: ReturnType<typeof operatorShell>
  beforeAll(async () => {
    ensemble = await deployLayout('forking', { memberZkops: PACKAGE })
    await shareSshConnections(ensemble)
    shell = operatorShell(ensemble.operator)
    await shell.type('rm zkops.yaml')
  }, LIMIT.timeout)
  afterAll(() => ensemble[Symbol.asyncDispose]())

  const write = (line: string): Promise<string> => shell.type(`zkops ${line} -c zk1 --execute`)
  const read = async (path: string, host: string): Promise<string> =>
    (await shell.type(`zkops get ${path} -c ${host}`)).trim()
  const firstBackupIn = (steps: string): string => /Take a first backup .*?\): (.*)/.exec(steps)![1]!

  async function isRestorable(path: string, id: number): Promise<boolean> {
    const script = `d=$(mktemp -d)/data && zkops backup restore --repo ${REPO} --output $d --execute && zkops snapshot ls $d ${path}`
    const { exitCode } = await ensemble.host(id).run(script, { user: 'zk' })
    return exitCode === 0
  }

  test('gets cron jobs through an address, and keeps its configuration', LIMIT, async () => {
    const host = ensemble.host(1)
    const installation = () => host.must('pgrep java; cksum /opt/zookeeper/conf/* /etc/systemd/system/zk.service')
    const before = await installation()
    await installSendmail(host)
    await write('create /first')

    const steps = await shell.type(`zkops config generate ${ADDRESS} --with cron --repo ${REPO} --output out --execute`)
    expect(await shell.type('find out -type f ! -name "zkops-*" ! -name install-job.sh')).toBe('')
    await shell.type(firstBackupIn(steps))
    const installed = await shell.type(jobCommand(steps, 'zkops-backup'))
    expect(installed.match(/^Installed /gm)).toHaveLength(5)

    await write('create /by-cron')
    await host.must('find /etc/cron.d -name "zkops-*" ! -name zkops-backup -delete')
    expect(await runCron(host, 'zkops-backup')).toBe('')
    expect(await isRestorable('/by-cron', 1)).toBe(true)
    expect(await installation()).toBe(before)
  })

  test('gets health jobs that work from a saved inventory', LIMIT, async () => {
    await shell.type(`mkdir saved && cd saved && zkops init ${ADDRESS} --execute`)
    const jobs = await shell.type(`cd saved && zkops config generate --with cron --jobs health --output out --execute &&
      cat zkops.yaml out/1/zkops-*`)
    expect(jobs).not.toContain('bin/..')
    // The jobs of 0.8.0 have the path as zkServer.sh spells it.
    const address = 'local:///opt/zookeeper/bin/../conf/zoo.cfg'
    expect(await ensemble.host(1).must(`zkops status --connect ${address} || :`)).toContain('voters synced')
  })

  test('gets an archiver on the host of a member', LIMIT, async () => {
    const host = ensemble.host(2)
    const { type } = operatorShell(host)
    const steps = await type(
      `sudo zkops config generate --with timer --jobs backup --repo ${REPO} --output out --execute`,
    )
    await type(firstBackupIn(steps))
    await type(jobCommand(steps, 'zkops-archive.service'))

    await write('create /by-systemd')
    await until('the service has archived the write', () => isRestorable('/by-systemd', 2))
    await host.must('systemctl disable --now zkops-archive')
  })

  test('is restored to before a deletion that is newer than its backups', LIMIT, async () => {
    await write('create /app old')
    await shell.type(`zkops backup create ${ADDRESS} --repo backups`)
    await write('set /app unsaved')
    await write('rm /app')

    const restore = `zkops backup restore ${ADDRESS} --repo backups --at 'before delete /app' --install`
    const repository = () => shell.type('find backups -type f -exec cksum {} + | sort')
    const before = await repository()
    expect(await shell.type(`${restore} --dry-run`)).toMatch(/first backs up \d+ transactions/)
    expect(await repository()).toBe(before)

    expect(await shell.type(`${restore} --confirm zk1 --execute`)).not.toContain('not backed up')
    expect(await read('/app', 'zk2')).toBe('unsaved')
    expect(await shell.type('zkops log history /app --repo backups')).toContain('deleted /app')
  })

  test('is restored with a new host in place of one that is gone, and undone', LIMIT, async () => {
    await shell.type(`zkops backup create ${ADDRESS} --repo backups`)
    await ensemble.network.destroy(ensemble.host(3))
    await ensemble.addHost(4)
    await ensemble.serving(1, 2)
    await write('set /app bad')

    const refusal = await shell.type(
      `zkops backup restore ${ADDRESS} --repo backups --install --confirm zk1 --execute`,
      REFUSED,
    )
    const command = /NEW-HOST: (.*)/.exec(refusal)![1]!.replace('NEW-HOST', 'zk4')
    expect(command).not.toMatch(/--execute|--confirm/)
    const restored = await shell.type(`${command} --confirm zk1 --execute`)
    expect(restored).toContain('Fence server 3')
    expect(await read('/app', 'zk4')).toBe('unsaved')
    expect(await shell.type(`zkops status ${ADDRESS}`)).toContain('3 of 3 voters')

    await shell.undo(restored)
    await ensemble.start(1, 2)
    await ensemble.serving(1, 2)
    expect(await read('/app', 'zk1')).toBe('bad')
  })

  test('is recovered from the only member that answers', LIMIT, async () => {
    await ensemble.network.destroy(ensemble.host(2))
    await until('the quorum is lost', async () => (await ensemble.mode(1)) === undefined)
    await shell.type(`zkops recover apply ${ADDRESS} --server 1=zk1 --install --confirm zk1 --execute`)
    expect(await read('/app', 'zk1')).toBe('bad')
  })

  test('is restored on a fresh host after the last one is gone', LIMIT, async () => {
    await ensemble.writeInventory({}, [1])
    await shell.type('ssh zk1 sudo cat /opt/zookeeper/conf/zoo.cfg >zoo.cfg')
    await ensemble.network.destroy(ensemble.host(1))
    await emptyHost(ensemble.network, 5)
    await shell.type(
      'zkops backup restore --repo backups --install --server 5=zk5 --from zoo.cfg --confirm prod --execute',
    )
    expect([await read('/app', 'zk5'), await shell.servers()]).toEqual(['unsaved', ['5=zk5']])
  })
})
