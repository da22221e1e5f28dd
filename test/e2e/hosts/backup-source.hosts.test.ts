/* The choice of the member to back up, with one member stopped on a host that still answers. */
import { expect, test } from 'vitest'
import { deployEnsemble } from '../../helpers/hosts/ensemble.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'

describeOnHosts('a backup of an ensemble', () => {
  test('has every acknowledged write, or says that it may not', async () => {
    await using ensemble = await deployEnsemble()
    const zkops = (args) => ensemble.operator.must(`zkops ${args} 2>&1`, { user: 'admin' })
    await zkops('znode create /early --execute')
    await ensemble.stop(1)
    await ensemble.leader(2, 3)
    await ensemble.serving(2, 3)
    await zkops('znode create /late --execute')

    expect(await zkops('backup create --repo any')).not.toContain('not serving')
    expect(await zkops('snapshot ls any /')).toContain('late')
    expect(await zkops('backup create --repo first --member 1')).toContain('server 1 is not serving')
  })
})
