/*
 * Records the files that a zkops release stores, as fixtures for test/contract/stored-formats.test.ts. Needs Java.
 *
 *     node scripts/stored-fixtures/main.ts RELEASE/bin/run.js test/fixtures/stored/NAME.json
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { STORED_ROOT, type StoredFile } from '../../test/helpers/fixtures/stored.ts'

const [bin, output] = process.argv.slice(-2).map((path) => resolve(path)) as [string, string]
const root = mkdtempSync(join(tmpdir(), 'zkops-stored-'))
const cache = process.env.ZKOPS_CACHE ?? join(homedir(), '.cache/zkops')
const env = { ...process.env, XDG_STATE_HOME: join(root, 'state'), XDG_CONFIG_HOME: join(root, 'config') }
const files: Record<string, StoredFile> = {}

function zkops(command: string, accepted: readonly number[] = [0]): void {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, ...command.split(' ')], {
    cwd: root,
    env,
    encoding: 'utf8',
  })
  if (!accepted.includes(status ?? -1)) throw new Error(`zkops ${command} exited with ${status}: ${stdout}${stderr}`)
}

/** Replaces the paths and names of the recording machine. */
function anonymous(text: string): string {
  return text
    .replaceAll(root, STORED_ROOT)
    .replaceAll(cache, `${STORED_ROOT}/cache`)
    .replaceAll(dirname(dirname(bin)), '/opt/zkops')
    .replaceAll(process.execPath, '/usr/bin/node')
    .replaceAll(/"user":"[^"]*","host":"[^"]*"/g, '"user":"operator","host":"admin.example.org"')
    .replaceAll(/"by": "[^"]*"/g, '"by": "operator"')
}

function record(path: string): void {
  const stat = statSync(path)
  if (stat.isDirectory()) {
    for (const name of readdirSync(path).sort()) record(join(path, name))
    return
  }
  const bytes = readFileSync(path)
  const content = bytes.includes(0)
    ? { base64: bytes.toString('base64') }
    : { lines: anonymous(bytes.toString()).split('\n') }
  files[relative(root, path)] = { mtimeMs: stat.mtimeMs, ...content }
}

function dataDirectory(name: string, fixture: string, parts: readonly string[]): string {
  const directory = join(root, 'data', name, 'version-2')
  for (const part of parts) cpSync(join('test/fixtures', fixture, part, 'version-2'), directory, { recursive: true })
  return directory
}

function recordOffline(): void {
  writeFileSync(join(dataDirectory('repair', '3.8.6/standalone', ['data', 'datalog']), 'log.74'), '')
  zkops('data repair data/repair --server 3.8 --execute')
  dataDirectory('seed', '3.8.6/standalone', ['datalog'])
  zkops('data seed data/seed --zookeeper 3.8 --execute')
  writeFileSync(join(dataDirectory('epoch', '3.8.6/ensemble/server.3', ['data', 'datalog']), 'currentEpoch'), '1')
  zkops('epoch repair data/epoch --execute')
  zkops('config templates --eject config/zkops/templates --execute')
  zkops('config generate --profile small --server 1=zk1 2=zk2 3=zk3 --output members --execute')
  zkops('config inventory init --config members --ensemble prod --inventory inventory/zkops.yaml --execute')
  cpSync(join(dirname(dirname(bin)), 'templates/profiles'), join(root, 'profiles'), { recursive: true })
  for (const name of ['data', 'config', 'inventory', 'profiles']) record(join(root, name))
}

function recordLive(): void {
  try {
    zkops(`sandbox up --name stored --members 3 --observers 1 --timeout 120s --dir ${join(root, 'sandbox')}`)
    const target = '--ensemble stored'
    for (let run = 0; run < 2; run++) zkops(`health check ${target} --state state/health.json`, [0, 1])
    zkops(`maintenance start ${target} --for 1h --why upgrade`)
    zkops(`reconfig remove 4 ${target} --output state/plan.json --dry-run`)
    zkops(`reconfig apply ${target} --plan state/plan.json --execute`)
    zkops('sandbox stop stored 4')
    zkops(`roll config ${target} --set snapCount=50000 --settle 1s --execute`)
    record(join(root, 'state'))
  } finally {
    zkops('sandbox down stored', [0, 3])
  }
}

try {
  recordOffline()
  recordLive()
  mkdirSync(dirname(output), { recursive: true })
  writeFileSync(output, `${JSON.stringify(files, null, 1)}\n`)
} finally {
  rmSync(root, { recursive: true })
}
