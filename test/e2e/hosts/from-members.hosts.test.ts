/* `config generate --detect` and `backup verify --drill` take the hardware, the release and the jars from real members. */
import { expect, test } from 'vitest'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { SITE_FLAG } from '../../helpers/hosts/deployments/layouts.ts'
import { deployDocker } from '../../helpers/hosts/docker.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'

const LIMIT = { timeout: 600_000 }
const GENERATE = 'zkops config generate --profile small --detect --output gen --execute'
const BACKUP = 'zkops create /app --execute && zkops backup create --repo backups --member 1'
/** Nothing is in this cache, so a download would show. */
const DRILL = 'ZKOPS_CACHE=$PWD/cache zkops backup verify --repo backups --drill'

const versionOf = async (type) => JSON.parse(await type('zkops status --json')).members[0].version.split('-')[0]

describeOnHosts('a member with an older release than the default', () => {
  test('decides the generated files and the drill', LIMIT, async () => {
    await using ensemble = await deployLayout('manual', { members: 1 })
    const { type } = operatorShell(ensemble.operator)
    const { detected } = JSON.parse(await type(`${GENERATE} -c ssh://zk1 --sudo --json`))
    expect(detected).toMatchObject([{ id: 1, logDevice: 'shared', java: expect.any(String), zookeeper: '3.8.6' }])
    expect(await type('ls gen/*')).toBe('java.env\nmyid\nzoo.cfg\n')
    expect(await type('cat gen/1/*')).toContain('# ZooKeeper 3.8,')

    await type(BACKUP)
    // The missing confirmation is reported before the repository is opened.
    expect(await type('zkops backup restore --repo absent --ensemble prod --install --execute', 2)).toContain(
      '--confirm prod',
    )
    expect(await type(DRILL)).toContain('ZooKeeper 3.8.6 (the jars of server 1) started')
    expect(await type('ls -d cache/zookeeper /tmp/zkops-jars-* /var/tmp/zkops-jars-* 2>/dev/null || true')).toBe('')
  })
})

describeInFull('the real members', () => {
  test('are sized for the smallest, and start with the files', LIMIT, async () => {
    await using ensemble = await deployLayout('forking', { memberZkops: PACKAGE })
    const { type } = operatorShell(ensemble.operator)
    await ensemble.host(2).write('/etc/systemd/system/zk.service.d/limit.conf', '[Service]\nMemoryMax=1G\n')
    await ensemble.host(2).must('systemctl daemon-reload')
    const output = await type(GENERATE)
    await type('zkops config lint gen')
    expect(output).toMatch(/^ +2 +zk2 +1(\.0)? GiB/m)
    expect(await type('grep -h -- -Xmx gen/*/java.env | uniq')).toMatch(/^[^\n]*-Xmx256m"\n$/)

    for (const id of ensemble.ids) {
      for (const name of ['zoo.cfg', 'java.env']) {
        await ensemble.host(id).write(`/opt/zookeeper/conf/${name}`, await type(`cat gen/${id}/${name}`))
      }
    }
    await type('zkops roll restart --settle 100ms --execute')
    const words = (await ensemble.host(1).must("tr '\\0' '\\n' </proc/$(pgrep -x java)/cmdline")).split('\n')
    expect(words).toContain(SITE_FLAG)
    expect(words.findLast((word) => word.startsWith('-Xmx'))).toBe('-Xmx256m')
    expect(JSON.parse(await type(`${GENERATE} --json`)).outcome).toBe('nothing')

    // On a member, the server's user owns the jars.
    const onMember = (user) =>
      ensemble.host(1).run(`cd $(mktemp -d) && zkops backup create --repo backups && ${DRILL}`, { user })
    await type('zkops create /app --execute')
    expect((await onMember('zk')).stdout).toContain('(the jars of server 1) started')
    expect((await onMember('root')).stderr).toMatch(/root does not run .*--zookeeper-home/s)

    await type('zkops backup create --repo backups --member 1')
    await ensemble.stop(1)
    expect(await type(DRILL)).toContain('(the jars of server 2) started')
    await ensemble.writeInventory({ exec: undefined })
    expect(await type(DRILL, 2)).toMatch(/Pass --zookeeper 3\.9\.\d+ to download/)
  })

  test.each(['debian', 'confluent', 'docker'] as const)('of %s give their release and jars', LIMIT, async (name) => {
    await using ensemble = await (name === 'docker' ? deployDocker({ members: 1 }) : deployLayout(name, { members: 1 }))
    const { type } = operatorShell(ensemble.operator)
    const version = await versionOf(type)
    const { detected } = JSON.parse(await type(`${GENERATE} --json`))
    expect(detected).toMatchObject([{ zookeeper: version, cores: expect.any(Number) }])
    await type(BACKUP)
    expect(await type(DRILL)).toContain(`ZooKeeper ${version} (the jars of server 1) started`)
  })
})
