/*
 * Records the repositories that a zkops release writes when real servers are rolled back, as fixtures for
 * test/operations/backup/stored-rollbacks.slow.test.ts. Needs Java.
 *
 *     node scripts/stored-fixtures/rollbacks.ts RELEASE/bin/run.js test/fixtures/stored
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { decodeDocument, encodeDocument } from '../../src/backup/format.ts'
import { bigintAsHex } from '../../src/support/bigint.ts'
import { startEnsemble, type TestEnsemble } from '../../test/helpers/servers/ensemble.ts'
import { copyVolumes, writeZnodes } from '../../test/helpers/servers/volume-rollback.ts'

const [bin, output] = process.argv.slice(-2).map((path) => resolve(path)) as [string, string]

type Scenario = (ensemble: TestEnsemble, repo: string, rollBack: () => Promise<void>) => Promise<object>

const source = ({ status }: TestEnsemble, repo: string): string[] => [status.servers[0]!.config, '--repo', repo]
const create = (ensemble: TestEnsemble, repo: string): Buffer =>
  execFileSync(process.execPath, [bin, 'backup', 'create', ...source(ensemble, repo)])

/** The next epoch continues from before the confirmed writes. */
const lostWrites: Scenario = async (ensemble, repo, rollBack) => {
  const old = await writeZnodes(ensemble.connect, '/old', 60)
  create(ensemble, repo)
  await rollBack()
  const current = await writeZnodes(ensemble.connect, '/new', 1)
  create(ensemble, repo)
  return { old, current }
}

/** An archiver attaches before the first client, and the server then passes the stored zxids. */
const reusedZxids: Scenario = async (ensemble, repo, rollBack) => {
  const old = await writeZnodes(ensemble.connect, '/old', 30)
  create(ensemble, repo)
  await rollBack()
  const archiver = spawn(process.execPath, [bin, 'backup', 'archive', ...source(ensemble, repo), '--interval', '200ms'])
  while (!readdirSync(join(repo, 'status')).some((name) => name.startsWith('archive'))) await sleep(200)
  await writeZnodes(ensemble.connect, '/new', 10)
  const current = await writeZnodes(ensemble.connect, '/more', 40)
  archiver.kill()
  await once(archiver, 'close')
  return { old, current }
}

/** Replaces the host and path of the recording machine. */
function anonymize(repo: string): void {
  for (const folder of ['manifests', 'status']) {
    for (const file of readdirSync(join(repo, folder)).map((name) => join(repo, folder, name))) {
      const { sha256: _, ...document } = decodeDocument<Record<string, unknown>>(readFileSync(file), file)
      writeFileSync(file, encodeDocument({ ...document, source: 'zk1:/var/lib/zookeeper' }))
    }
  }
}

for (const [name, zookeeper, members, scenario] of [
  ['lost-writes', '3.8.6', 3, lostWrites],
  ['reused-zxids', '3.5.10', 0, reusedZxids],
  ['reused-zxids', '3.8.6', 0, reusedZxids],
] as const) {
  const root = mkdtempSync(join(tmpdir(), 'zkops-stored-'))
  const repo = join(root, 'repo')
  const properties = { preAllocSize: 16, snapCount: members === 0 ? 100_000 : 20 }
  const ensemble = await startEnsemble({ zookeeper, members, properties })
  try {
    await writeZnodes(ensemble.connect, '/base', 1)
    const facts = await scenario(ensemble, repo, copyVolumes(ensemble, join(root, 'copies')))
    anonymize(repo)
    const target = join(output, `backup-1-${name}-${zookeeper}`)
    rmSync(target, { recursive: true, force: true })
    cpSync(repo, target, { recursive: true })
    writeFileSync(`${target}.json`, `${JSON.stringify(facts, bigintAsHex)}\n`)
  } finally {
    await ensemble.down()
    rmSync(root, { recursive: true })
  }
}
