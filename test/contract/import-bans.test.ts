import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../helpers/cli/run.ts'

/** Packages and built-in modules that the linter must refuse. import-order.test.ts covers imports between our folders. */
const FORBIDDEN: readonly (readonly [file: string, imported: string])[] = [
  ['src/support/x.ts', 'chalk'],
  ['src/formats/txnlog/x.ts', 'node:fs'],
  ['src/tree/kernel/x.ts', 'node:fs'],
  ['src/datadir/x.ts', 'node:net'],
  ['src/quorum/x.ts', 'zookeeper'],
  ['src/net/admin/x.ts', 'execa'],
  ['src/net/client/x.ts', 'execa'],
  ['src/net/remote/x.ts', 'zookeeper'],
  ['src/sandbox/x.ts', 'zookeeper'],
  ['src/operations/x.ts', '@oclif/core/flags'],
  ['src/render/x.ts', 'node:fs'],
  ['src/cli/x.ts', 'zookeeper'],
  ['src/commands/x.ts', 'node:fs'],
  ['src/commands/x.ts', 'chalk'],
]

const ALLOWED: readonly (readonly [file: string, imported: string])[] = [
  ['src/datadir/x.ts', 'node:fs'],
  ['src/operations/x.ts', 'node:fs/promises'],
  ['src/net/client/x.ts', 'zookeeper'],
  ['src/net/remote/x.ts', 'execa'],
]

/** One tree of offending files, linted once with the project's own rules: file and import → the linter's sentence. */
function lintAll(cases: readonly (readonly [file: string, imported: string])[]): Map<string, string> {
  const tree = mkdtempSync(join(tmpdir(), 'zkops-layers-'))
  for (const path of ['biome.json', 'scripts/lint']) cpSync(join(ROOT, path), join(tree, path), { recursive: true })
  const names = cases.map(([file, imported], i) => {
    const name = join(dirname(file), `case${i}-${basename(file)}`)
    mkdirSync(dirname(join(tree, name)), { recursive: true })
    writeFileSync(join(tree, name), `import { x } from '${imported}'\n\nexport const y = x\n`)
    return name
  })
  const { stdout } = spawnSync(
    join(ROOT, 'node_modules/.bin/biome'),
    ['lint', '--vcs-enabled=false', '--reporter=json', '--max-diagnostics=none', '.'],
    { cwd: tree, encoding: 'utf8' },
  )
  rmSync(tree, { recursive: true })
  const { diagnostics } = JSON.parse(stdout) as {
    diagnostics: readonly { category: string; message: string; location: { path: string | { file: string } } }[]
  }
  const found = new Map<string, string>()
  for (const { category, message, location } of diagnostics) {
    const path = typeof location.path === 'string' ? location.path : location.path.file
    const i = names.findIndex((name) => path.endsWith(name))
    if (i >= 0 && category === 'lint/style/noRestrictedImports') found.set(cases[i]!.join(' '), message)
  }
  return found
}

test('the linter rejects every banned package with a reason', () => {
  const found = lintAll(FORBIDDEN)
  expect([...found.keys()].sort()).toEqual(FORBIDDEN.map((one) => one.join(' ')).sort())
  for (const sentence of found.values()) expect(sentence).toMatch(/[a-z]{3}.*\.$/)
})

test('the linter accepts restricted packages in their allowed locations', () => {
  expect([...lintAll(ALLOWED).keys()]).toEqual([])
})
