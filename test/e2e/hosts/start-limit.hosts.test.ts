/* A roll against the start limit of the generated unit. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../../helpers/cli/run.ts'
import { deployEnsemble } from '../../helpers/hosts/ensemble.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const POLICY = readFileSync(join(ROOT, 'templates/config/zookeeper.service'), 'utf8').match(
  /^(\[|StartLimit|Restart|WantedBy).*/gm,
)!

async function prepare(host: Host): Promise<void> {
  const script = 'echo "$POLICY" >>/etc/systemd/system/zookeeper.service && systemctl enable zookeeper'
  await host.must(script, { env: { POLICY: POLICY.join('\n') } })
}

describeInFull('a unit at its start limit', () => {
  test('is started by the rollback of roll config', async () => {
    await using ensemble = await deployEnsemble({ prepare })
    // Four of the five starts are used before the roll, so that the result does not depend on how fast the server fails.
    await ensemble.host(1).must('for _ in 1 2 3; do systemctl restart zookeeper; done')
    await ensemble.serving()
    const { stdout, stderr } = await ensemble.zkops(
      'roll config --set clientPortAddress=192.0.2.77 --member 1 --wait 40s --execute',
    )
    expect(stdout + stderr).toMatch(/Rolled\s+back/)
    expect(await ensemble.log(1)).toContain('Start request repeated too quickly')
    expect(await ensemble.mode(1)).toBeDefined()
    expect(await ensemble.host(1).read('/etc/zookeeper/zoo.cfg')).not.toContain('192.0.2.77')
  })
})
