/* The probes against real members with quorum TLS and an observer master. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { deploy, loadCertificate } from '../../faults/deployment.ts'
import { createOpensslCa, type OpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import type { HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

describeInFull('probes', () => {
  describe('with quorum TLS and an observer master', () => {
    let ensemble: HostEnsemble
    let authority: OpensslCa
    beforeAll(async () => {
      authority = createOpensslCa()
      const properties = { 'server.4': 'zk4:2888:3888:observer', observerMasterPort: 2191 }
      const servers = [1, 2, 3, 4].map((id) => ({ id, host: `zk${id}`, role: id === 4 ? 'observer' : 'participant' }))
      ensemble = await deploy({ members: 4, properties, inventory: { servers, timeout: '8s' } }, authority)
    })
    afterEach(() => ensemble.network.heal())
    afterAll(async () => {
      await ensemble?.[Symbol.asyncDispose]()
      authority[Symbol.dispose]()
    })

    async function run(args: string, exitCode: number): Promise<string> {
      const result = await ensemble.zkops(args)
      expect(result.exitCode, result.stdout + result.stderr).toBe(exitCode)
      return result.stdout
    }

    test('diagnose does not warn about them', async () => {
      const before = await Promise.all(ensemble.ids.map(ensemble.log))
      for (const args of ['roll restart --dry-run', 'health network', 'health certs --ensemble prod'])
        await run(args, 0)
      for (const [i, id] of ensemble.ids.entries()) {
        const log = (await ensemble.log(id)).slice(before[i]!.length)
        expect(log).toContain('Blocked insecure connection attempt')
        await ensemble.operator.write(`logs/zk${id}.log`, log, 'admin')
      }
      expect(await run('diagnose logs', 0)).not.toMatch(/^\W*(warning|error) /m)
    })

    test('the observer needs the observer master port, and no quorum port', async () => {
      const block = (port: number) =>
        Promise.all([1, 2, 3].map((id) => ensemble.host(id).block({ from: ensemble.host(4), ports: [port] })))
      await block(2888)
      await run('health network', 0)
      await run('roll restart --member 4 --settle 1ms --execute', 0)
      await block(2191)
      expect(await run('health network', 1)).toContain('server 4 cannot reach the observer-master port zk1:2191')
    })

    test('a member relays the handshake if the operator cannot reach the election ports', async () => {
      for (const id of ensemble.ids) await ensemble.host(id).block({ from: ensemble.operator, ports: [2888, 3888] })
      await loadCertificate(ensemble.host(3), authority, 'no serverAuth')
      expect(await run('roll restart --member 1 --dry-run', 5)).toContain(
        'server 3 presents a certificate that lacks the key usage serverAuth',
      )
    })
  })
})
