import { expect, test } from 'vitest'
import { ROOT, run } from '../helpers/cli/run.ts'

const MOST_PACKED_BYTES = 5_400_000
const TOP = ['LICENSE', 'README.md', 'bin', 'dist', 'oclif.manifest.json', 'package.json', 'templates']
/** In dist/. */
const BUILT = /^dist\/([^.]+\.c?js|docs\/.+\.md|man\/.+\.\d|THIRD-PARTY-LICENSES)$/

test('the tarball contains only runtime files and documentation', async () => {
  const packed = await run('npm', ['pack', '--json', '--ignore-scripts', '--dry-run'], { cwd: ROOT })
  expect(packed.exitCode, packed.stderr).toBe(0)
  const [tarball] = JSON.parse(packed.stdout) as { size: number; files: { path: string }[] }[]
  const files = tarball!.files.map(({ path }) => path)
  expect([...new Set(files.map((file) => file.split('/', 1)[0]!))].sort()).toEqual(TOP)
  expect(files.filter((file) => file.startsWith('bin/'))).toEqual(['bin/package.json', 'bin/run.js'])
  expect(files.filter((file) => file.startsWith('dist/') && !BUILT.test(file))).toEqual([])
  expect(tarball!.size).toBeLessThan(MOST_PACKED_BYTES)
})
