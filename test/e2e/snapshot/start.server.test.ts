/*
 * Real servers started on snapshots that were written here.
 */
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { isAtLeast } from '../../../src/sandbox/releases.ts'
import { BASE, COMPRESSIONS, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { RELEASES, runJava } from '../../helpers/oracles/zookeeper.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

const VERSIONS = FULL ? RELEASES : (['3.9.7'] as const)

describe.each(VERSIONS)('%s', (version) => {
  test('serves the content of a snapshot written for its release', { timeout: 300_000 }, async () => {
    await using ensemble = await startEnsemble({ zookeeper: version, members: 0 })
    await ensemble.kill()
    const [server] = ensemble.status.servers
    const logs = join(server!.logDir, 'version-2')
    const data = join(server!.dataDir, 'version-2')
    const nodes = [...BASE, node('/app'), node('/app/größe', { data: 'ä' }), node('/app/b', { data: '' })]
    const blocks = !isAtLeast(version, '3.6')
      ? { digest: null, lastZxid: null }
      : !isAtLeast(version, '3.9')
        ? { lastZxid: null }
        : {}
    for (const [end, pack] of COMPRESSIONS) {
      if (end !== '' && !isAtLeast(version, '3.6')) continue
      for (const place of [logs, data]) for (const name of readdirSync(place)) rmSync(join(place, name))
      writeFileSync(join(data, `snapshot.1${end}`), pack(snapshot(nodes, { blocks })))
      const { servers } = await ensemble.start()
      const srvr = await fourLetterCommand('127.0.0.1', servers[0]!.clientPort, 'srvr', { timeoutMs: 10_000 })
      // the root has a second name
      expect(srvr).toContain(`Node count: ${nodes.length + 1}\n`)
      const client = version.startsWith('3.4') ? '3.5.10' : version
      const tree = await runJava(client, 'Workload', [ensemble.connect, version, 'tree'])
      const found = tree.split('\n').filter((line) => line.startsWith('/app'))
      expect(found.sort()).toEqual(['/app\tx', '/app/b\t', '/app/größe\tä'])
      await ensemble.kill()
    }
  })
})
