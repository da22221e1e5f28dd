import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startEnsemble } from '../test/helpers/servers/ensemble.ts'
import type { BenchOptions } from './main.ts'
import { type Run, runOnce } from './measure.ts'
import { headline, peakAtMost, type Row, slower } from './rows.ts'
import { SERVER_JVM_FLAGS } from './server-flags.ts'
import { fill } from './walk.ts'

/** `ensemble divergence --trees` on three members, beside one export from each. The default size is 1,000,000 znodes. */
export async function* divergence(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const count = Math.ceil(megabytes) * 1000
  await using ensemble = await startEnsemble({ members: 3, jvmFlags: SERVER_JVM_FLAGS, properties: { syncLimit: 100 } })
  const { connect } = ensemble
  const folder = mkdtempSync(join(tmpdir(), 'zkops-bench-'))
  // Exit code 0 means that every znode was compared and found equal.
  const zkops = (...args: string[]): Run =>
    runOnce([process.execPath, join(root, 'bin/run.js'), ...args, '--timeout', '60s'], [0])
  const exportAll = (path: string, name: string): Run[] =>
    connect.split(',').map((one, i) => zkops('znode', 'export', path, '-o', join(folder, name + i), '--connect', one))
  try {
    await fill(connect, '/warm', 20_000)
    exportAll('/warm', 'warm')
    await fill(connect, '/bench', count)
    const exports = exportAll('/bench', 'bench')
    const ours = zkops('ensemble', 'divergence', '--path', '/bench', '--connect', connect)
    const total = (of: 'wallMs' | 'cpuMs'): number => exports.reduce((sum, run) => sum + run[of], 0)
    const theirs = { ...exports[0]!, wallMs: total('wallMs'), cpuMs: total('cpuMs') }
    const subject = `three members with ${count.toLocaleString('en')} znodes`
    const row = slower(`--trees of ${subject} : three exports`, [ours], [theirs], 1.2)
    yield headline(row, `\`ensemble divergence --trees\`, ${subject}`, 'three runs of `znode export`')
    yield peakAtMost('--trees, peak', [ours], 300)
  } finally {
    rmSync(folder, { recursive: true })
  }
}
