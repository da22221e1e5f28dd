import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { runningConfig } from '../../src/ensemble/running-config.ts'
import { findTarget } from '../helpers/cli/target.ts'
import { fakeMember, fakeResponses } from '../helpers/mocks/fake-member.ts'

test('the settings come from an AdminServer that answers later than srvr (mocks)', { tags: ['slow'] }, async () => {
  let hasAskedClientPort = false
  const { srvr } = fakeResponses({ id: 1, mode: 'standalone', zxid: '0x1' })
  const conf = 'conf is not executed because it is not in the whitelist.\n'
  const hold = async () => void (hasAskedClientPort = true)
  await using member = await fakeMember({ kind: 'words', words: { srvr: srvr!, conf }, hold })
  const body = { error: null, server_id: 1, client_port: member.port, data_dir: '/data/version-2' }
  const admin = createServer(({ url }, response) => {
    if (hasAskedClientPort) response.end(JSON.stringify({ ...body, command: url!.split('/').at(-1) }))
  })
  await once(admin.listen(0, '127.0.0.1'), 'listening')
  const directory = mkdtempSync(join(tmpdir(), 'zkops-running-'))
  onTestFinished(() => {
    admin.close().closeAllConnections()
    rmSync(directory, { recursive: true })
  })
  const ports = { client: member.port, admin: (admin.address() as AddressInfo).port }
  const inventory = join(directory, 'zkops.yaml')
  writeFileSync(inventory, JSON.stringify({ ensembles: { a: { servers: [{ id: 1, host: '127.0.0.1', ports }] } } }))
  const { members } = await runningConfig(await findTarget({ inventory }), new AbortController().signal)
  expect(members.map(({ settings }) => settings.get('dataDir'))).toEqual(['/data/version-2'])
})
