import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import type { ObservedMember } from '../../../src/net/observe/model.ts'
import { surveyHosts } from '../../../src/operations/health/local.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { useFakeClock } from '../../helpers/runner/fake-clock.ts'

const folder = mkdtempSync(join(tmpdir(), "zkops machine's "))
afterAll(() => rmSync(folder, { recursive: true }))

test('hung mounts delay the check once, and are reported', async () => {
  const bin = join(folder, 'bin')
  const calls = join(folder, 'calls')
  mkdirSync(bin)
  writeFileSync(calls, '')
  // The command outlasts the test, so the check must not wait for it.
  writeFileSync(join(bin, 'df'), '#!/bin/sh\ntrap "" TERM\necho >>"$DF_CALLS"\nsleep 70\n')
  chmodSync(join(bin, 'df'), 0o755)
  const settings = new Map([['dataDir', folder]])
  const members = [1, 2, 3].map((id) => {
    const address = { id, host: 'localhost', clientPort: 2180 + id, securePort: null, admin: null, role: null }
    return { address, answer: { settings, version: null, id }, failures: [] } as unknown as ObservedMember
  })
  const { target } = await findTarget({ connect: 'localhost:2181', timeoutMs: 100_000 })
  vi.stubEnv('PATH', `${bin}:${process.env.PATH}`).stubEnv('DF_CALLS', calls)
  onTestFinished(() => void vi.unstubAllEnvs())
  useFakeClock()
  const looking = surveyHosts(members, target, { includeLocal: true, signal: new AbortController().signal })
  // The clock stands still until all hosts hang. It then advances by their limit, which is twice the timeout.
  while (readFileSync(calls).length < members.length) await sleep(10)
  await vi.advanceTimersByTimeAsync(200_000)
  const look = await looking
  const failure = {
    why: expect.stringMatching(/did not finish within 200 s/),
    timedOut: true,
  }
  expect([...look.unseen]).toMatchObject(['1', '2', '3'].map((key) => [key, failure]))
  expect(look.facts.size).toBe(0)
})

test('the disks of a server that does not name its directories are found in its zoo.cfg', async () => {
  const [dataDir, logDir, config, inventory] = ['data', 'logs', 'zoo.cfg', 'zkops.yaml'].map((name) =>
    join(folder, name),
  )
  for (const directory of [dataDir, logDir]) mkdirSync(directory)
  writeFileSync(config, `dataDir=${dataDir}\ndataLogDir=${logDir}\nclientPort=2181\n`)
  const servers = [{ id: 1, host: 'localhost', config }]
  writeFileSync(inventory, JSON.stringify({ ensembles: { prod: { servers } } }))
  const { target } = await findTarget({ inventory, timeoutMs: 30_000 })
  const address = { id: 1, host: 'localhost', clientPort: 2181, securePort: null, admin: null, role: null }
  const member = { address, answer: { settings: new Map(), version: null, id: 1 }, failures: [] }
  const { facts } = await surveyHosts([member], target, { includeLocal: true, signal: new AbortController().signal })
  expect(facts.get('1').disks.map(({ directory }) => directory)).toEqual([dataDir, logDir])
})
