/* Debian's ZooKeeper packages, and the real launcher scripts, which the Maven artifacts lack. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../../../src/sandbox/directories.ts'
import { ROOT } from '../cli/run.ts'

/** Returns a directory with zookeeper.deb, zookeeperd.deb and Apache's bin/. The first call downloads them with apt. */
export function debianPackages(): string {
  const directory = join(cacheDirectory(), 'debian-zookeeper')
  if (existsSync(directory)) return directory
  mkdirSync(cacheDirectory(), { recursive: true })
  const download = mkdtempSync(`${directory}.`)
  try {
    execFileSync('bash', [join(ROOT, 'test/helpers/hosts/files/fetch-packages.sh')], { cwd: download })
    renameSync(download, directory)
  } catch (error) {
    // Another worker may have finished first.
    if (!existsSync(directory)) throw error
  } finally {
    rmSync(download, { recursive: true, force: true })
  }
  return directory
}
