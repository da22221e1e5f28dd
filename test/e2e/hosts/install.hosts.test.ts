/* The life of an ensemble with --install, from the packed tarball. The servers, systemd, ssh and sudo are real. */

import { expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { shareSshConnections } from '../../helpers/hosts/containers.ts'
import { emptyHost, LAYOUTS, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { modeOf, serving } from '../../helpers/hosts/server.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { installTarball } from '../../helpers/hosts/tarball.ts'
import { until } from '../../helpers/hosts/until.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'
import { GUIDE_INSTALL } from '../../helpers/servers/add-member-guide.ts'

const INVENTORY = `ensembles:
  prod:
    exec: ssh {host} sudo -n sh -c {command}
    backup: {repo: backups}
    servers: [{id: 1, host: zk1}, {id: 2, host: zk2}, {id: 3, host: zk3}]
`
const GENERATE =
  'zkops config generate --profile small --inventory zkops.yaml --password-file super.password --jute-maxbuffer 4MiB --install --execute'

describeOnHosts.each(Object.entries(LAYOUTS).slice(FULL ? 0 : 1))('--install on %s', (_, install) => {
  test('creates and grows an ensemble, and in the full tier repairs it', { timeout: 1_800_000 }, async () => {
    using tarball = FULL ? await installTarball() : undefined
    await using network = await startNetwork()
    const operator = await network.start('operator', { zkops: tarball?.directory })
    const zk: Host[] = []
    const boot = async (...ids: number[]) => {
      for (const id of ids) zk[id] = await emptyHost(network, id, install)
      await shareSshConnections({ operator, ids })
    }
    const { type, undo, servers } = operatorShell(operator)
    await boot(1, 2, 3, 4)
    await operator.write('zkops.yaml', INVENTORY, 'admin')
    await type(`(umask 077; echo secret >super.password); ${GENERATE}`)
    for (const id of [1, 2, 3]) {
      expect(await zk[id].must('systemctl is-enabled zookeeper; ps -o user:20,args -C java')).toMatch(
        /^enabled.*\nzookeeper .*-Djute.maxbuffer=4194304/s,
      )
    }
    expect(await type(GENERATE, 5)).toContain('zkops roll config')

    const witness = await startWitness(network, [1, 2])
    const expectMembers = async (voters: number[]) => {
      expect(await witness.writes(120_000)).toBe(true)
      for (const id of voters) expect(await witness.read(id)).toEqual({ lost: [], voters })
      expect(await servers()).toEqual(voters.map((id) => `${id}=zk${id}`))
    }
    await type(`${GUIDE_INSTALL} --execute`)
    await expectMembers([1, 2, 3, 4])
    if (!FULL) return

    await boot(5)
    await type('ssh -O exit zk3')
    await network.destroy(zk[3])
    await until('a new leader serves', () => witness.writes(5000))
    await serving([zk[1], zk[2], zk[4]])
    await type("zkops reconfig replace 3 --with 'server.5=zk5:2888:3888;2181' --install --execute")
    await expectMembers([1, 2, 4, 5])

    const valueOn = async (id: number) => (await type(`zkops znode get /app --connect zk${id}:2181`)).trim()
    const time = (await type('zkops znode create /app good --execute >/dev/null && date -u +%FT%T.%3NZ')).trim()
    await type('zkops znode set /app bad --execute && zkops backup create --ensemble prod')
    await network.destroy(witness.host)
    const restored = await type(`zkops backup restore --ensemble prod --at ${time} --install --execute --confirm prod`)
    expect(restored).toMatch(/replaces the data in dataDir .*downtime: .*taken from server .*loses: \d+ transactions/s)
    expect(restored).not.toContain('not checked')
    expect(await valueOn(5)).toBe('good')
    await undo(restored, '--execute')
    expect(await valueOn(4)).toBe('bad')
    await type('zkops backup create --ensemble prod && zkops backup restore --repo backups --output latest --execute')
    expect(await type('zkops snapshot cat latest /app')).toContain('bad')

    await type('ssh -O exit zk4; ssh -O exit zk5')
    for (const id of [4, 5]) await network.destroy(zk[id])
    await boot(6)
    await until('the quorum is lost', async () => !(await modeOf(zk[1])) && !(await modeOf(zk[2])))
    const flags = '$(find /etc/zookeeper -name java.env -user zookeeper)'
    await zk[1].must(`chmod 644 ${flags}`)
    await type('zkops recover apply --member 1,2 --server 11=zk1 12=zk2 16=zk6 --install --execute --confirm prod')
    expect(await servers()).toEqual(['11=zk1', '12=zk2', '16=zk6'])
    expect(await valueOn(6)).toBe('bad')
    for (const id of [1, 6]) expect(await zk[id].must(`stat -c %a ${flags}`)).toContain('644')
    expect(await type('zkops health check || :')).toContain('3 of 3 voters synced')
    for (const id of [1, 6])
      expect(await zk[id].must('find /var/lib/zookeeper* ! -type l ! -user zookeeper ! -path "*/zkops-undo/*"')).toBe(
        '',
      )
  })
})
