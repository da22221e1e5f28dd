import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT, zkopsProcess } from '../helpers/cli/run.ts'

const RECORDING = join(ROOT, 'test/fixtures/3.9.5/gzip')

test('purge --all purges every member, and reports one that is refused', async () => {
  const root = mkdtempSync(join(tmpdir(), 'zkops-purge-all-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const servers = [1, 2, 3].map((id) => {
    const dataDir = join(root, String(id))
    // Server 2 has no logs.
    const parts = id === 2 ? ['data'] : ['data', 'datalog']
    for (const part of parts) cpSync(join(RECORDING, part), dataDir, { recursive: true })
    writeFileSync(join(dataDir, 'myid'), `${id}\n`)
    const ports = { client: 10 + id, quorum: 20 + id, election: 30 + id }
    return { id, host: '127.0.0.1', ports, dataDir, exec: 'sh -c' }
  })
  const inventory = join(root, 'zkops.yaml')
  writeFileSync(inventory, JSON.stringify({ version: 1, ensembles: { test: { servers } } }))
  const line = ['purge', '--all', '--keep', '1', '--execute', '--inventory', inventory]
  const snapshotCount = ({ dataDir }) =>
    readdirSync(join(dataDir, 'version-2')).filter((name) => name.startsWith('snapshot.')).length

  expect(await zkopsProcess(line)).toMatchObject({ exitCode: 5 })
  expect(servers.map(snapshotCount)).toEqual([1, 3, 1])
})
