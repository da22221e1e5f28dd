/* The member and its AdminServer are mocks. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { zkops } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { fakeMember } from '../../helpers/mocks/fake-member.ts'

const SRVR =
  'Zookeeper version: 3.9.5-0, built on 2026-01-01\nLatency min/avg/max: 0/0.0/0\nReceived: 1\nSent: 1\nConnections: 1\nOutstanding: 0\nZxid: 0x5\nMode: standalone\nNode count: 5\n'

test.runIf(FULL).each(['health check', 'ensemble connections', 'ensemble sessions', 'ensemble metrics'])(
  '%s advises a longer timeout if the AdminServer is slow',
  { tags: ['slow'] },
  async (command) => {
    await using client = await fakeMember({ kind: 'words', words: { srvr: SRVR } })
    await using admin = await fakeMember({ kind: 'silent' })
    const inventory = join(scratchDirectory(), 'zkops.yaml')
    const servers = [{ id: 1, host: '127.0.0.1', ports: { client: client.port, admin: admin.port } }]
    writeFileSync(inventory, JSON.stringify({ ensembles: { prod: { servers } } }))
    const { stdout, stderr } = await zkops([...command.split(' '), '--inventory', inventory, '--verbose'])
    expect(stdout + stderr).toContain('Raise --timeout')
    expect(stdout + stderr).not.toMatch(/enable the AdminServer|4lw\.commands\.whitelist/i)
  },
)
