/*
 * Records test/fixtures/incident-pairs on the test hosts, which needs root.
 *
 * A seed orders all incidents. Each is provoked after the previous one has recovered, and its bundle covers both.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import * as fc from 'fast-check'
import { ROOT } from '../../test/helpers/cli/run.ts'
import { deployEnsemble } from '../../test/helpers/hosts/ensemble.ts'
import { HOST_INCIDENTS, type IncidentName, provoke } from '../../test/helpers/hosts/incidents.ts'

const PAIRS = join(ROOT, 'test/fixtures/incident-pairs')
/** A member counts as recovered when it has kept its role for a second. */
const SETTLE_MS = 3000

export async function recordIncidentPairs(seed: number): Promise<void> {
  const names = Object.keys(HOST_INCIDENTS) as IncidentName[]
  const [order] = await fc.sample(fc.shuffledSubarray(names, { minLength: names.length }), { seed, numRuns: 1 })
  mkdirSync(PAIRS, { recursive: true })
  await using ensemble = await deployEnsemble()
  let earlier: { readonly name: IncidentName; readonly since: string } | undefined
  for (const name of order!) {
    const since = new Date(Date.now() - 1000).toISOString()
    const { expected, repair } = await provoke(ensemble, name)
    if (earlier !== undefined) {
      const pair = `${earlier.name}.${name}`
      console.log(pair)
      await ensemble.zkops(
        `diagnose --ensemble prod --collect --since ${earlier.since} --timeout 15s --save ${pair}.tar.gz`,
      )
      const bundle = await ensemble.operator.must(`base64 /home/admin/${pair}.tar.gz`)
      writeFileSync(join(PAIRS, `${pair}.tar.gz`), Buffer.from(bundle, 'base64'))
      writeFileSync(join(PAIRS, `${pair}.json`), `${JSON.stringify(expected)}\n`)
    }
    await repair()
    await ensemble.serving()
    await sleep(SETTLE_MS)
    earlier = { name, since }
  }
}
