/* The kernel's colours and decoded values in `snapshot dump` are those of the general TypeScript path. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../helpers/builders/app-trees.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { DECLINING_KERNELS } from '../../helpers/mocks/declining-kernels.ts'

const NODES = [
  ...BASE,
  node('/json', { data: '{ "größe": 1 }' }),
  node('/gzip', { data: gzipSync('ä'.repeat(20_000)) }),
  node('/quotes', { data: gzipSync('"'.repeat(400_000)) }),
  node('/binary', { data: Uint8Array.of(0xff, 1, 2) }),
  node('/ephemeral', { data: null, ephemeralOwner: 0x100004bec300001n }),
  node('/ttl', { data: '', ephemeralOwner: BigInt.asIntN(64, 0xff000000000003e8n) }),
  node('/container', { ephemeralOwner: -(1n << 63n), mtimeMs: 0n, mzxid: -1n }),
]

test.each(['40', '100000'])('with a data width of %s', async (width) => {
  const file = join(temporaryDirectory(), 'snapshot.1')
  writeFileSync(file, snapshot(NODES))
  const args = ['snapshot', 'dump', file, '--decode', '--data-width', width]
  const env = { FORCE_COLOR: '1', NO_COLOR: undefined }
  const { stdout } = await zkops(args, { env })
  expect(stdout).toContain('\x1b[33mephemeral \x1b[39m /ephemeral')
  expect(stdout).toContain('{"größe":1}')
  expect(stdout).toBe((await zkops(args, { env, ...DECLINING_KERNELS })).stdout)
})

test.each(['jsonl', 'csv'])('as %s', async (format) => {
  const file = join(temporaryDirectory(), 'snapshot.1')
  writeFileSync(file, snapshot(NODES))
  const args = ['snapshot', 'dump', file, '--decode', '--format', format]
  const { stdout } = await zkops(args)
  expect(stdout).toMatch(/kind\W+json\W+value\W+größe/)
  expect(stdout).toBe((await zkops(args, DECLINING_KERNELS)).stdout)
})
