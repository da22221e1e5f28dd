/* The steps that use the packaged samples from a real server. They need no JVM, server or installation. */

import { cp, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { DEFAULT_RELEASE_LINE } from '../../config/release.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import type { Guide } from './steps.ts'

const DELETED = '/more/n-0000000020'
const ZXID = '0x6b'
const SCRATCH_PREFIX = 'zkops-demo-'

/** Generates the files of three members from a hardware profile, and lints them. */
export async function showGenerate({ zkops }: Guide): Promise<void> {
  await using scratch = await temporaryDirectory(SCRATCH_PREFIX)
  const output = join(scratch.directory, 'members')
  const facts = ['--profile', 'medium', '--ram', '8GiB', '--log-dir', '/ssd/zookeeper', '--log-device', 'ssd']
  const servers = ['--server', 'zk1,zk2,zk3']
  const title = 'Generate the configuration of three members with 8 GiB of memory and an SSD'
  await zkops(title, 'config', 'generate', ...facts, ...servers, '--output', output, '-y')
  await zkops('Lint the generated files', 'lint', output, '--zookeeper', DEFAULT_RELEASE_LINE)
}

/** Reads and verifies the sample log and snapshot. */
export async function showFiles({ root, zkops }: Guide): Promise<void> {
  const samples = samplesOf(root)
  await zkops('Read the transaction log of a real server', 'log', 'dump', '--limit', '12', samples)
  await zkops('Verify the log', 'log', 'verify', samples)
  await zkops('Verify that the snapshot is intact and loadable', 'snapshot', 'verify', samples)
}

/** Diagnoses an outage, and then traces and restores a deleted znode. */
export async function showIncidents({ root, zkops, exiting }: Guide): Promise<void> {
  const samples = samplesOf(root)
  const logs = relative(process.cwd(), join(root, 'templates/samples/server-logs'))
  await exiting([1], 'Find the cause of an outage in the logs of three members', 'diagnose', logs)
  const message = 'java.io.IOException: The current epoch, 1, is older than the last zxid, 8589934605'
  await zkops('Explain a pasted error message', 'explain', message)
  await zkops('Find out why a znode was deleted', 'log', 'history', '/app/members/expiring', samples)
  await zkops('Read the value of a deleted znode', 'snapshot', 'cat', samples, DELETED, '--at', ZXID)
  const diff = ['snapshot', 'diff', samples, samples, '--at-a', ZXID, '--at-b', 'latest']
  await exiting([1], 'Show what changed since that point in time', ...diff)
  await using scratch = await temporaryDirectory(SCRATCH_PREFIX)
  const build = ['snapshot', 'build', samples, '--at', `before delete ${DELETED}`]
  await zkops('Restore the state before the deletion', ...build, '--output', join(scratch.directory, 'restored'), '-y')
}

/** Corrupts a copy of the samples, for when no real ensemble is available. */
export async function corruptSamples({ root, step, zkops, exiting }: Guide): Promise<void> {
  await using scratch = await temporaryDirectory(SCRATCH_PREFIX)
  const tooShort = join(scratch.directory, 'version-2', 'log.f0')
  await step('Corrupt a copy of the data', `printf 'too short' > ${tooShort}`, async () => {
    await cp(samplesOf(root), join(scratch.directory, 'version-2'), { recursive: true })
    await writeFile(tooShort, 'too short')
    return 0
  })
  await exiting([1], 'Find out why the server cannot start', 'data', 'doctor', scratch.directory)
  await zkops('Apply the proposed remedy', 'repair', scratch.directory, '--remedy', 'log.header-short', '-y')
}

const samplesOf = (root: string): string => relative(process.cwd(), join(root, 'templates/samples/version-2'))
