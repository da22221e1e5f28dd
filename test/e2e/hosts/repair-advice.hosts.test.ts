/* Runs the commands that data doctor and data repair print, under a forking unit that restarts its server. */
import { expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { damageLog } from '../../helpers/hosts/damage.ts'
import { deployLayout, type LayoutEnsemble } from '../../helpers/hosts/deployments/deploy-layout.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'

const DATA = '/data/zookeeper'
const LIMIT = { timeout: 900_000 }

/** The unit then restarts its server for ever. */
async function prepare(host: Host): Promise<void> {
  await host.write(
    '/etc/systemd/system/zk.service.d/always.conf',
    '[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=always\nRestartSec=2\n',
  )
}

const deploy = (members: number): Promise<LayoutEnsemble> =>
  deployLayout('forking', { members, prepare, memberZkops: PACKAGE })

async function outputOf(host: Host, line: string, user = 'root'): Promise<string> {
  const { stdout, stderr } = await host.run(line, { user })
  return stdout + stderr
}

describeOnHosts('printed advice passes the gates of the start that it leads to', () => {
  test('the files of a unit that waits to restart are changed only after the printed stop', LIMIT, async () => {
    await using ensemble = await deploy(1)
    const host = ensemble.host(1)
    await host.write('/etc/systemd/system/zk.service.d/slow.conf', '[Service]\nRestartSec=1h\n')
    await host.must(`zkops znode create /app kept --execute
      systemctl daemon-reload; systemctl kill --signal=KILL zk; : >${DATA}/version-2/log.ffff
      until systemctl show -p SubState zk | grep -q auto-restart; do sleep 0.2; done`)

    const repair = `zkops data repair ${DATA} --execute`
    const refusal = await outputOf(host, repair)
    expect(refusal).toMatch(/zk\.service is about to start a server.*refused\.running-server/s)
    await host.must(`test -e ${DATA}/version-2/log.ffff`)
    await host.must(`${/Run "(.*)"/.exec(refusal)![1]} && ${repair} && test ! -e ${DATA}/version-2/log.ffff`)
  })

  test.runIf(FULL)('a volume that is not mounted is mounted, and a new disk is resynced', LIMIT, async () => {
    await using ensemble = await deploy(3)
    const { operator } = ensemble
    const host = ensemble.host(1)
    // Without its myid, the server cannot be found by its id.
    await ensemble.writeInventory({ config: ensemble.layout.config })
    await operator.must('zkops znode create /app kept --execute', { user: 'admin' })
    await host.must(`systemctl stop zk && mv ${DATA} /srv/volume && mkdir ${DATA}
      echo '/srv/volume ${DATA} none bind,nofail 0 0' >>/etc/fstab; systemctl start --no-block zk`)

    const outputs = [
      await outputOf(host, 'zkops data doctor'),
      await outputOf(host, 'zkops data repair --execute'),
      await outputOf(host, 'zkops data repair /opt/zookeeper/conf/zoo.cfg --execute'),
      await outputOf(operator, 'zkops data doctor --member 1', 'admin'),
      await outputOf(operator, 'zkops data repair --member 1 --remedy data.resync --execute', 'admin'),
    ]
    for (const output of outputs) {
      expect(output).toContain(`mount ${DATA}`)
      expect(output).not.toMatch(/chown|install -d|mkdir/)
    }
    await host.must(/mount \/[\w/]+/.exec(outputs[0]!)![0])
    await ensemble.serving()

    await host.must(
      `systemctl stop zk && umount ${DATA} && mount -t tmpfs -o mode=755 new ${DATA}; systemctl start --no-block zk`,
    )
    expect(await outputOf(host, 'zkops data doctor')).toMatch(/1\. df -h.*chown.*starts empty/s)
    const refusal = await outputOf(operator, 'zkops data repair --member 1 --execute', 'admin')
    await operator.must(`${/run: (zkops .*)/.exec(refusal)![1]} --execute`, { user: 'admin' })
    expect(await host.must('zkops znode get /app --connect localhost:2181')).toContain('kept')
  })

  test.runIf(FULL)('with one host gone, the printed commands repair a member in a crash loop', LIMIT, async () => {
    await using ensemble = await deploy(3)
    const { operator } = ensemble
    const host = ensemble.host(1)
    const succeed = (line: string): Promise<string> => operator.must(line, { user: 'admin' })
    await succeed('zkops znode create /app kept --execute')
    await damageLog(host, DATA, succeed)
    await ensemble.network.destroy(ensemble.host(3))
    await host.must('systemctl stop zk; systemctl start --no-block zk')

    const repair = 'zkops data repair --member 1 --execute'
    const truncation = `${repair} --remedy log.truncate`
    expect(await outputOf(operator, truncation, 'admin')).toMatch(/refused\.start-order/)
    const consent = await outputOf(operator, `${truncation} --accept older-data`, 'admin')
    const command = /to accept the loss, run: (zkops .*)/.exec(consent)![1]!
    expect(await succeed(`${command} --dry-run`)).toContain('start')

    expect(await outputOf(host, 'zkops data doctor')).not.toMatch(/data repair \//)
    expect(await succeed(`${repair} --accept older-data --json`)).toContain('"remedy": "log.patch"')
    expect(await host.must('zkops znode get /app --connect localhost:2181')).toContain('kept')
  })
})
