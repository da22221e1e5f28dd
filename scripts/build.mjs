// Builds what ships: the kernel, the bundled scripts in dist/, oclif.manifest.json, the Grafana dashboard,
// with pages to read and manual pages in dist/.
//   node scripts/build.mjs              always
//   node scripts/build.mjs --if-needed  only when dist is missing or older than a source file
import { execFile, execFileSync } from 'node:child_process'
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { collectCatalogues } from './collect-catalogues.mjs'
import { buildSchemas } from './schemas/build.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
process.chdir(root)

const files = (dir) =>
  readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))

// The kernels and the schemas are independent, and each takes one core.
const kernels = promisify(execFile)(process.execPath, ['scripts/build-kernel.mjs', '--if-needed'])
buildSchemas()
await kernels
const sources = [...files('src'), ...files('scripts'), ...files('docs'), 'package.json']
if (process.argv.includes('--if-needed') && isBuiltFrom(sources)) process.exit(0)

// Loading Grafana's SDK takes over a second, and the dashboard depends on no other source.
if (!isBuiltFrom([...files('scripts/dashboard'), 'package.json'])) {
  execFileSync(process.execPath, ['scripts/dashboard/main.ts'], { stdio: 'inherit' })
}

// what runs meanwhile finds all it needs: files of before go at the end
const started = Date.now()
collectCatalogues()
const { bundle } = await import('./bundle.mjs')
await bundle(
  root,
  files('src').filter((file) => file.endsWith('.ts')),
)
execFileSync(process.execPath, ['scripts/build-manifest.mjs'], { stdio: 'inherit' })
// pages and manual pages that follow from all of it
execFileSync(process.execPath, ['scripts/docs/main.ts'], { stdio: 'inherit' })
for (const file of files('dist')) if (statSync(file).mtimeMs < started - 1000) rmSync(file)

function isBuiltFrom(inputs) {
  if (!existsSync('dist/start.cjs') || !existsSync('oclif.manifest.json')) return false
  const built = statSync('oclif.manifest.json').mtimeMs
  return inputs.every((file) => statSync(file).mtimeMs <= built)
}
