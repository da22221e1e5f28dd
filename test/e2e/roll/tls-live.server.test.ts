import { spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { journalsDirectory } from '../../../src/change/ensemble/journal.ts'
import { createCertificates, type TestCertificates } from '../../helpers/certificates/client-tls.ts'
import { BIN } from '../../helpers/cli/run.ts'
import { startLoad } from '../../helpers/clients/load.ts'
import { type RollRun, roll } from '../../helpers/commands/roll.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { evenlySpaced } from '../../helpers/runner/sample.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

vi.setConfig({ testTimeout: 900_000 })

const folder = mkdtempSync(join(tmpdir(), 'zkops-roll-tls-'))
let certificates: TestCertificates
beforeAll(async () => {
  certificates = await createCertificates(folder)
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const stores = () => ['--key-store', certificates.server, '--trust-store', certificates.ca]
const QUICK = ['--settle', '50ms', '--execute']

function expectDone({ exitCode, result, text }: RollRun): void {
  expect([exitCode, result.outcome], text).toEqual([0, 'done'])
  expect(
    result.verified!.filter(({ ok }) => ok !== true),
    text,
  ).toEqual([])
}

/** Those of rolls; other tests write theirs into the same folder. */
function journals(): readonly string[] {
  const place = journalsDirectory()
  const names = existsSync(place) ? readdirSync(place) : []
  return names.filter((name) => name.includes('-roll-') && name.endsWith('.jsonl')).map((name) => join(place, name))
}

/** Ends zkops with SIGKILL as soon as this many members are done. */
async function killedAfter(done: number, { connect }: TestEnsemble, args: readonly string[]): Promise<void> {
  const known = new Set(journals())
  const member = connect.split(',')[0]!
  const env = { ...process.env, NODE_ENV: undefined }
  const child = spawn(process.execPath, [BIN, 'roll', 'tls', '--connect', connect, ...args, ...QUICK], {
    env,
    stdio: 'ignore',
  })
  const ended = new Promise((resolve) => child.once('close', (_, signal) => resolve(signal)))
  const isDone = () =>
    journals()
      .filter((file) => !known.has(file))
      .map((file) => readFileSync(file, 'utf8'))
      .some((text) => text.includes(member) && (text.match(/"event":"done"/g) ?? []).length >= done)
  while (child.exitCode === null && !isDone()) await sleep(20)
  child.kill('SIGKILL')
  expect(await ended).toBe('SIGKILL')
}

const full = test.skipIf(!FULL)

full.each(['3.5.10', '3.9.7'])('%s: enables TLS and loses no write when killed halfway', async (zookeeper) => {
  await using ensemble = await startEnsemble({ members: 3, zookeeper })
  const unnamed = await roll(ensemble, ['tls', '--execute'])
  expect([unnamed.exitCode, unnamed.result.refused?.code], unnamed.text).toEqual([5, 'refused.stores'])
  const strange = await roll(ensemble, [
    'tls',
    '--key-store',
    certificates.server,
    '--trust-store',
    certificates.otherCa,
  ])
  expect([strange.exitCode, strange.result.refused?.code], strange.text).toEqual([5, 'refused.stores'])

  const load = await startLoad(ensemble.connect)
  await killedAfter(4, ensemble, stores())
  const resumed = await roll(ensemble, ['resume', '--execute'])
  expectDone(resumed)
  expect(resumed.result.verified!.map(({ check }) => check)).toContain('quorum traffic uses TLS only')
  expect((await roll(ensemble, ['tls', '--execute'])).result.outcome).toBe('nothing')
  expectDone(await roll(ensemble, ['tls', '--off', ...QUICK]))
  expect(await load.lost()).toBe(0)
  console.log(`${zookeeper}: ${load.acknowledged} writes, longest gap ${Math.round(load.longestGapMs)} ms`)
})

full.each([
  ['true', 'true', 6],
  ['false', 'true', 6],
  ['true', 'false', 0],
])('resumes a migration: sslQuorum=%s, portUnification=%s', async (sslQuorum, portUnification, steps) => {
  const named = {
    'ssl.quorum.keyStore.location': certificates.server,
    'ssl.quorum.trustStore.location': certificates.ca,
  }
  await using ensemble = await startEnsemble({ members: 3, properties: { sslQuorum, portUnification, ...named } })
  const load = await startLoad(ensemble.connect)
  const on = await roll(ensemble, ['tls', ...QUICK])
  expect(on.result.plan.steps.length).toBe(steps)
  // All three cases have now reached the same settings, so only the one that began with them turns TLS off.
  expectDone(steps > 0 ? on : await roll(ensemble, ['tls', '--off', ...QUICK]))
  expect(await load.lost()).toBe(0)
})

// Each roll has nine restarts, and the seed selects four of the eight points between them.
full('resumes after a kill between two restarts', async () => {
  await using ensemble = await startEnsemble({ members: 3 })
  const load = await startLoad(ensemble.connect)
  for (const [i, done] of evenlySpaced([1, 2, 3, 4, 5, 6, 7, 8], 4).entries()) {
    await killedAfter(done, ensemble, i % 2 === 0 ? stores() : ['--off'])
    expectDone(await roll(ensemble, ['resume', '--execute']))
  }
  expect(await load.lost()).toBe(0)
})
