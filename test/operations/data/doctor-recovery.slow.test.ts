/*
 * Applies the doctor's remedies to randomly damaged directories until it proposes no more. If a remedy is refused, the
 * next one is tried. In the end, the doctor must predict that the server serves, or name another zkops command.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { diagnose } from '../../../src/operations/data/doctor/doctor.ts'
import { planRepair, type RepairOptions } from '../../../src/operations/data/repair/repair.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { fixtureSources, randomStart } from '../../helpers/damage/random-start.ts'
import { FULL, seeded } from '../../helpers/fixtures/fixtures.ts'

const root = mkdtempSync(join(tmpdir(), 'zkops-recovery-'))
afterAll(() => rmSync(root, { recursive: true }))

const MAX_STEPS = 8
/**
 * In 204 and 575, the only log is compressed, and in 867 it is truncated. In 879, the newest snapshot is a dangling
 * link. In 979, release 3.5 ignores all snapshots.
 */
const REGRESSION_SEEDS = [204, 575, 867, 879, 979]
/** The standalone servers of these seeds have the two combinations of faults for which docs/doctor.md promises no remedy. */
const DEAD_ENDS = [59, 325]
const SERVERS = ['3.5.10', '3.8.6', '3.9.5']

/** The seeds are divided among the releases, except for those with a known result. */
function seedsOf(server: string): readonly number[] {
  const share = [...Array(FULL ? 1000 : 20).keys()].filter((seed) => SERVERS[seed % SERVERS.length] === server)
  return [...new Set([...share, ...REGRESSION_SEEDS, ...(FULL ? DEAD_ENDS : [])])].sort((a, b) => a - b)
}

/** Returns undefined if the remedies succeed, and otherwise the steps that were tried. */
async function applyRemedies(options: RepairOptions): Promise<readonly string[] | undefined> {
  const steps: string[] = []
  for (let step = 0; step < MAX_STEPS; step++) {
    const { prediction, remedies, loss } = await diagnose(options)
    // The check of the mount changes nothing.
    const first = remedies.find(({ command }) => command !== 'df -h')
    const at = `${prediction.outcome} ${prediction.reason ?? ''} ${prediction.lastZxid} loss ${loss.length}`
    if (first === undefined) return prediction.outcome === 'serves' ? undefined : [...steps, at]
    steps.push(`${at}: ${first.code ?? first.command}`)
    // A damaged archive cannot be decompressed, so the next remedy is tried.
    const unpacks = first.command.startsWith('gunzip ')
    if (unpacks && spawnSync('sh', ['-c', first.command]).status === 0) continue
    // The doctor advises a backup where a server starts and no repair is proven.
    if (first.command.startsWith('tar ') && prediction.outcome === 'serves')
      return spawnSync('sh', ['-c', first.command]).status === 0 ? undefined : steps
    if (first.code === null && !unpacks) {
      const made = /^mkdir -p (\S+)$/.exec(first.command)
      // Another zkops command writes its result elsewhere, so the sequence ends here.
      if (made === null) return first.command.startsWith('zkops ') ? undefined : steps
      mkdirSync(made[1]!, { recursive: true })
      continue
    }
    let done = false
    for (const { code } of remedies) {
      if (done || code === null) continue
      const { change } = await planRepair({ ...options, remedy: code, acceptLoss: true })
      if (change.refused !== null) {
        steps.push(`${code} ${change.refused.code}: ${change.refused.why}`)
        continue
      }
      try {
        await change.apply()
        done = true
      } catch (error) {
        steps.push(`${code} ${(error as Error).message}`)
      }
    }
    if (!done) return steps.at(-1)!.includes('zkops snapshot build') ? undefined : steps
  }
  return steps
}

test.each(FULL ? SERVERS : ['3.9.5'])('random damage: %s', { timeout: 3_600_000 }, async (server) => {
  const sources = fixtureSources(server)
  const failures = []
  for (const seed of seedsOf(server)) {
    const { name, role, dataDir, logDir, flags } = randomStart(
      join(root, `${server} ${seed}`),
      sources,
      seeded(seed + 50_000),
    )
    // The original effect of a well-formed record with wrong content cannot be recovered.
    if (/\b(zxid|record) /.test(name)) continue
    const steps = await applyRemedies({
      dir: dataDir,
      logDir: logDir === dataDir ? undefined : logDir,
      server,
      role,
      jvmFlags: flags.map((flag) => `-D${flag}`),
      peers: [],
      acceptLoss: true,
      signal: new AbortController().signal,
      progress: noProgress,
    }).catch((error: Error) => [error.stack])
    if (steps !== undefined) failures.push([seed, name, ...steps])
    rmSync(join(root, `${server} ${seed}`), { recursive: true })
  }
  const expected = DEAD_ENDS.filter((seed) => seedsOf(server).includes(seed))
  expect(
    failures.map(([seed]) => seed),
    JSON.stringify(failures, null, 2),
  ).toEqual(expected)
})
