/* `roll config` leaves a launcher's file alone if the server of another ensemble reads it too. */
import { expect, test } from 'vitest'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const HEAP = 'roll config --heap 80m --accept downtime --json'
const CONF = '/opt/zookeeper/conf'
const JAVA_ENV = `${CONF}/java.env`
const STAGING_UNIT = `[Service]
User=zk
ExecStart=/opt/zookeeper/bin/zkServer.sh --config /etc/staging start-foreground
`
const STAGING_CONFIG = 'dataDir=/data/staging\nclientPort=2182\nadmin.enableServer=false\n'

describeInFull('a java.env that another ensemble reads', () => {
  test('is not edited, whether that server runs or not', { timeout: 900_000 }, async () => {
    await using ensemble = await deployLayout('forking', { members: 1 })
    const host = ensemble.host(1)
    const roll = async (exitCode: number, mode = '--dry-run') => {
      const { stdout, stderr, ...result } = await ensemble.zkops(`${HEAP} ${mode}`)
      expect(result.exitCode, stdout + stderr).toBe(exitCode)
      return JSON.parse(stdout)
    }
    const expectRefusal = async (): Promise<void> => {
      const why = expect.stringContaining('java.env, which the server of /etc/staging/zoo.cfg also reads')
      expect((await roll(5)).refused).toMatchObject({ code: 'refused.launcher', why })
    }
    await host.write('/etc/staging/zoo.cfg', STAGING_CONFIG)
    await host.write('/etc/systemd/system/staging.service', STAGING_UNIT)
    await host.must(`install -d -o zk /data/staging; ln -s ${JAVA_ENV} /etc/staging; systemctl daemon-reload`)
    await expectRefusal()

    await host.must(`mv /etc/systemd/system/staging.service /root; systemctl daemon-reload
      runuser -u zk -- /opt/zookeeper/bin/zkServer.sh --config /etc/staging start >/dev/null 2>&1`)
    await expectRefusal()

    // Without a heap size in the shared file, a drop-in of the server's unit can set one.
    await host.must(`sed -i 's/-Xmx192m //' ${JAVA_ENV}`)
    const shared = await host.read(JAVA_ENV)
    const { files } = await roll(0, '--execute')
    expect(files.map(({ file }) => file)).toEqual(['/etc/systemd/system/zk.service.d/zkops.conf'])
    expect(await host.read(JAVA_ENV)).toBe(shared)
  })
})
