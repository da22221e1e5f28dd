/* `roll config` edits the target of a linked java.env only if the owner of the link could. */
import { expect, test } from 'vitest'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'

const HEAP = 'roll config --heap 80m --accept downtime --settle 100ms --execute --json'
const JAVA_ENV = '/opt/zookeeper/conf/java.env'
const TARGET = '/etc/settings/flags'

describeOnHosts('a java.env that is a link to a file of root', () => {
  test("is refused if the link is the server's user's, and edited after the printed chown", async () => {
    await using ensemble = await deployLayout('forking', { members: 1 })
    const host = ensemble.host(1)
    await host.must(`install -D -m 644 ${JAVA_ENV} ${TARGET}; ln -sf ${TARGET} ${JAVA_ENV}; chown -h zk ${JAVA_ENV}`)
    const original = await host.read(TARGET)

    const { refused } = JSON.parse((await ensemble.zkops(HEAP)).stdout)
    expect(refused).toMatchObject({ code: 'refused.not-writable' })
    expect(await host.read(TARGET)).toBe(original)

    await host.must(/sudo (chown -h root \S+)/.exec(refused.why)![1]!)
    const { exitCode, stdout, stderr } = await ensemble.zkops(HEAP)
    expect(exitCode, stdout + stderr).toBe(0)
    expect(await host.read(TARGET)).toContain('-Xmx80m')
    expect(await host.must(`readlink ${JAVA_ENV}`)).toContain(TARGET)
  })
})
