import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT, run } from '../helpers/cli/run.ts'

const SCRIPT = `
  const { freePorts } = await import('./src/sandbox/new-servers.ts')
  console.log(JSON.stringify(await freePorts(150, new Set())))`

async function portsOf(worker: string): Promise<number[]> {
  const preload = ['--require', join(ROOT, 'test/helpers/runner/sandbox-ports.cjs')]
  const args = [...preload, '--input-type=module', '--eval', SCRIPT]
  const { stdout } = await run(process.execPath, args, { cwd: ROOT, env: { VITEST_POOL_ID: worker } })
  return JSON.parse(stdout)
}

test('the sandboxes of different test workers choose from disjoint ports', async () => {
  const shares = await Promise.all(['1', '2', '3'].map(portsOf))
  expect(shares.map((ports) => [...new Set(ports.map((port) => port % 8))])).toEqual([[1], [2], [3]])
})
