/* Records test/fixtures/systemd from real systemd in an emulated guest. It needs root, debootstrap and qemu-system-x86. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { cacheDirectory } from '../../src/sandbox/directories.ts'
import { installRelease } from '../../src/sandbox/install.ts'
import { DEFAULT_RELEASE } from '../../src/sandbox/releases.ts'
import { noProgress } from '../../src/support/progress.ts'
import { ROOT } from '../../test/helpers/cli/run.ts'
import { debianPackages } from '../../test/helpers/hosts/packages.ts'

const GENERATE =
  'config generate --profile small --server 1=zk1 --log-dir /var/lib/zookeeper-log/txn --with timer --execute'
const LAYOUTS: Readonly<Record<string, readonly string[]>> = {
  apache: [],
  debian: ['--zookeeper', '3.8', '--zookeeper-home', '/usr/share/zookeeper'],
}
const INSTALL_TARBALL = `node scripts/build.mjs --if-needed && npm pack --ignore-scripts --silent --pack-destination "$0/tmp" &&
  npm install -g --ignore-scripts --prefix "$0/usr/local" --prefer-offline --no-audit "$0"/tmp/zkops-*.tgz`

const script = (name: string): string => join(ROOT, 'scripts/systemd-journals', name)

function run(program: string, ...args: readonly string[]): void {
  execFileSync(program, args, { cwd: ROOT, stdio: 'inherit' })
}

export async function recordSystemdJournals(): Promise<void> {
  const root = join(cacheDirectory(), 'systemd-guest')
  if (!existsSync(root)) run('bash', script('make-root.sh'), root)
  const files = mkdtempSync(join(tmpdir(), 'zkops-guest-'))
  try {
    await assemble(files)
    run('unshare', '--mount', '--net', 'bash', script('run-guest.sh'), root, files, join(ROOT, 'test/fixtures/systemd'))
  } finally {
    rmSync(files, { recursive: true })
  }
}

/** Collects what the guest needs in addition to Debian: Node, zkops, ZooKeeper in both layouts, and the generated files. */
async function assemble(files: string): Promise<void> {
  const copy = (source: string, target: string): void => cpSync(source, join(files, target), { recursive: true })
  mkdirSync(join(files, 'tmp'))
  run('sh', '-c', INSTALL_TARBALL, files)
  copy(process.execPath, 'usr/local/bin/node')
  copy(debianPackages(), 'opt/test/packages')
  copy(join(debianPackages(), 'bin'), 'opt/zookeeper/bin')
  copy(join(await installRelease(DEFAULT_RELEASE, { progress: noProgress }), 'lib'), 'opt/zookeeper/lib')
  for (const [name, flags] of Object.entries(LAYOUTS)) {
    run(join(files, 'usr/local/bin/zkops'), ...GENERATE.split(' '), ...flags, '--output', join(files, 'opt/test', name))
  }
  run('chmod', '-R', 'a+rX', files)
}
