import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BIN, ROOT } from './run.ts'

/**
 * Creates the working directory for the commands' examples, with real logs and snapshots, members, backups,
 * configurations and damaged files. Its `bin/zkops` starts Node with `nodeArgs`.
 */
export function createExampleDirectory(nodeArgs = ''): string {
  const root = mkdtempSync(join(tmpdir(), 'zkops-examples-'))
  mkdirSync(join(root, 'bin'))
  writeFileSync(join(root, 'bin/zkops'), `#!/bin/sh\nexec "${process.execPath}" ${nodeArgs} "${BIN}" "$@"\n`)
  chmodSync(join(root, 'bin/zkops'), 0o755)
  mkdirSync(join(root, 'version-2'))
  cpSync(join(ROOT, 'test/fixtures/examples/log.1'), join(root, 'version-2/log.1'))
  cpSync(join(ROOT, 'test/fixtures/examples/log.185'), join(root, 'version-2/log.185'))
  const audited = [
    'session=0x100004bec300000',
    'user=127.0.0.1',
    'ip=127.0.0.1',
    'operation=delete',
    'znode=/app/queue/item-0000000001',
  ]
  writeFileSync(
    join(root, 'zookeeper_audit.log'),
    `2026-11-23 13:36:34,520 INFO audit.Slf4jAuditLogger: ${audited.join('\t')}\tresult=success\n`,
  )
  cpSync(join(ROOT, 'test/fixtures/examples/snapshot.184'), join(root, 'version-2/snapshot.184'))
  cpSync(join(ROOT, 'templates/samples/server-logs'), join(root, 'server-logs'), { recursive: true })
  mkdirSync(join(root, 'backup'))
  cpSync(join(ROOT, 'test/fixtures/3.9.5/standalone/data/version-2/snapshot.49'), join(root, 'backup/snapshot.49'))
  cpSync(join(ROOT, 'test/fixtures/stored/backup-1'), join(root, 'backups'), { recursive: true })
  mkdirSync(join(root, 'damaged'))
  const damaged = readFileSync(join(ROOT, 'test/fixtures/examples/log.1'))
  damaged[2000]! ^= 1
  writeFileSync(join(root, 'damaged/log.1'), damaged)
  writeFileSync(join(root, 'grow.plan'), 'now 1,2,3\nreconfig 1,2,3,4\nreconfig 1,2,3,4,5\n')
  const snapshot = readFileSync(join(ROOT, 'test/fixtures/examples/snapshot.184'))
  snapshot.fill(0, 2000, 2100)
  writeFileSync(join(root, 'damaged/snapshot.184'), snapshot)
  for (const [id, current] of [
    ['1', '1'],
    ['2', '2'],
  ] as const)
    writeMember(join(root, 'members', id), current)
  writeFileSync(
    join(root, 'zkops.yaml'),
    'ensembles:\n  prod:\n    servers: [{id: 1, host: zk1}, {id: 2, host: zk2}]\n',
  )
  for (const directory of ['conf', 'members/1', 'members/2', 'members/3']) writeConfig(join(root, directory))
  return root
}

/** Writes a member's directory whose currentEpoch may be behind its data, as after a crash. */
function writeMember(directory: string, currentEpoch: string): void {
  const server = join(ROOT, 'test/fixtures/3.8.6/ensemble/server.1')
  cpSync(join(server, 'data'), directory, { recursive: true })
  cpSync(join(server, 'datalog/version-2'), join(directory, 'version-2'), { recursive: true })
  writeFileSync(join(directory, 'version-2/currentEpoch'), currentEpoch)
}

/** Writes zoo.cfg and myid. The id is the last digit of the directory's name (default: 1). */
function writeConfig(directory: string): void {
  mkdirSync(directory, { recursive: true })
  const members = [1, 2, 3].map((id) => `server.${id}=zk${id}.example.org:2888:3888;2181`)
  const lines = ['tickTime = 2000', 'dataDir=/var/lib/zookeeper', 'initLimit=10', 'syncLimit=5', ...members]
  writeFileSync(join(directory, 'zoo.cfg'), `${lines.join('\n')}\n`)
  writeFileSync(join(directory, 'myid'), `${/\d$/.exec(directory)?.[0] ?? '1'}\n`)
}

/** Removes what the examples create, and restores the damage that they repair. */
export function resetExampleDirectory(root: string): void {
  const outputs = [
    'chopped',
    'salvaged',
    'patched',
    'restored',
    'converted',
    'generated',
    'joiner',
    'joiners',
    'recovered',
    'earlier.jsonl',
  ]
  for (const name of [...outputs, 'broken', 'unseeded']) rmSync(join(root, name), { recursive: true, force: true })
  rmSync(join(root, 'backups'), { recursive: true, force: true })
  cpSync(join(ROOT, 'test/fixtures/stored/backup-1'), join(root, 'backups'), { recursive: true })
  const standalone = join(ROOT, 'test/fixtures/3.8.6/standalone')
  for (const directory of ['broken', 'unseeded']) {
    cpSync(join(standalone, 'datalog/version-2'), join(root, directory, 'version-2'), { recursive: true })
  }
  cpSync(join(standalone, 'data/version-2'), join(root, 'broken/version-2'), { recursive: true })
  writeFileSync(join(root, 'broken/version-2/log.f0'), 'too short')
}
