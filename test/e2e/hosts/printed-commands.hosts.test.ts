/* Advice without an inventory, on real hosts. The helper that runs zkops also checks every command that is printed here. */
import { expect, test } from 'vitest'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const SSH = '--connect ssh://zk1 --sudo'
const NEEDS_ALL_HOSTS = ['roll restart', 'config set snapCount=9000', 'roll upgrade --to 3.9', 'reconfig enable']
const GIVES_ADVICE = [
  'health check',
  'health certs',
  'health network',
  'config lint',
  'reconfig add server.4',
  'doctor',
]

describeInFull('without an inventory', () => {
  test('printed commands keep the address, the member and sudo, and work as printed', async () => {
    await using ensemble = await deployLayout('debian', { memberZkops: PACKAGE })
    const member = ensemble.host(1)
    const { type } = operatorShell(member)
    async function output(line: string): Promise<string> {
      const { stdout, stderr } = await member.run(line, { user: 'admin' })
      return stdout + stderr
    }

    expect(await output('zkops restart')).toMatch(/Run: zkops roll restart --here --sudo$/m)
    await type('zkops roll restart --here --sudo --dry-run')
    for (const command of NEEDS_ALL_HOSTS) expect.soft(await output(`zkops ${command}`)).toContain(SSH)
    for (const command of GIVES_ADVICE) {
      for (const line of [`zkops ${command}`, `zkops ${command} ${SSH}`]) {
        expect.soft(await output(line)).not.toMatch(/the inventory|has no exec/)
      }
    }

    await ensemble.stop(1)
    await ensemble.serving(2, 3)
    await member.must(': >/var/lib/zookeeper/version-2/currentEpoch')
    for (const line of [`zkops data doctor ${SSH}`, 'sudo zkops data doctor', 'sudo zkops doctor']) {
      const advice = await output(line)
      const [repair] = /(?<=^ *|: |\d\. )(sudo (env \S+ )?)?zkops data repair.*$/m.exec(advice) ?? expect.fail(advice)
      expect.soft(repair.startsWith('sudo '), repair).toBe(line.startsWith('sudo '))
      expect(await output(`${repair} --dry-run`)).toContain('Plan: ')
    }
  })
})
