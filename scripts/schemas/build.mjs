// Writes src/schemas/generated/ unless it is current: node scripts/schemas/build.mjs
// With ZKOPS_REUSE_SCHEMAS=1, existing output is used even if it is out of date.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))
const OUTPUT = join(root, 'src/schemas/generated')
const HASH = join(OUTPUT, 'hash')

export function buildSchemas() {
  if (existsSync(HASH) && (process.env.ZKOPS_REUSE_SCHEMAS === '1' || readFileSync(HASH, 'utf8') === hash())) return
  rmSync(HASH, { force: true })
  execFileSync(process.execPath, ['scripts/schemas/main.ts'], { cwd: root, stdio: 'inherit' })
  writeFileSync(HASH, hash())
}

/** Covers the generator, its libraries, the commands, and the source files that the last run read types from. */
function hash() {
  const below = (directory) => readdirSync(join(root, directory), { recursive: true }).map((f) => join(directory, f))
  const files = [...below('scripts/schemas'), ...below('src/commands')].filter((file) => /\.(ts|mjs)$/.test(file))
  const sources = JSON.parse(readFileSync(join(OUTPUT, 'sources.json'), 'utf8'))
  const digest = createHash('sha256')
  for (const file of ['package-lock.json', ...files.sort(), ...sources]) {
    digest.update(`\0${file}\0`).update(existsSync(join(root, file)) ? readFileSync(join(root, file)) : '')
  }
  return digest.digest('hex')
}

if (process.argv[1] === fileURLToPath(import.meta.url)) buildSchemas()
