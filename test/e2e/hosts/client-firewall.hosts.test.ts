/* A check through ssh passes every firewall, so it also tries the client ports from its own machine. */
import { expect, test } from 'vitest'
import { deployEnsemble } from '../../helpers/hosts/ensemble.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

describeInFull('a firewall that drops the packets to the client port', () => {
  test('is a fault with evidence of a route, and otherwise not checked', { timeout: 600_000 }, async () => {
    await using ensemble = await deployEnsemble({ inventory: { via: 'exec', timeout: '3s' } })
    const check = async (state: string): Promise<string> =>
      (await ensemble.zkops(`health check --only client-port --state ${state}.json`)).stdout
    const block = (id: number) => ensemble.host(id).block({ from: ensemble.operator, ports: [2181] })
    expect(await check('old')).toContain(': OK: ')

    await block(1)
    expect(await check('partial')).toMatch(/WARNING.*zk1:2181 replies on its own host, but does not answer/s)

    await block(2)
    await block(3)
    expect(await check('new')).toMatch(/UNKNOWN.*^not checked: client ports$/ms)
    for (const _ of ['first', 'second']) expect(await check('old')).toMatch(/CRITICAL.*has reached it before/s)

    await ensemble.network.heal()
    expect(await check('old')).toContain(': OK: ')
  })
})
