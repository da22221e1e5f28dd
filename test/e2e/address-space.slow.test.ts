import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { expect, test } from 'vitest'
import { creates, log, writeOldFile } from '../helpers/builders/log.ts'
import { BASE, snapshot } from '../helpers/builders/snapshot.ts'
import { BIN, run, zkops } from '../helpers/cli/run.ts'
import { FIXTURES, FULL } from '../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

const SERVER = join(FIXTURES, '3.9.5/snappy')
const SNAPSHOTS = join(FIXTURES, '3.9.5/standalone/data/version-2')
const GIGABYTES = [4, 8, 12]

function limitedNode(gigabytes: number, args: readonly string[], cwd?: string) {
  const command = `ulimit -v ${gigabytes}000000 && exec "$@"`
  return run('sh', ['-c', command, 'sh', process.execPath, ...args], cwd === undefined ? {} : { cwd })
}

const limited = (gigabytes: number, args: readonly string[], cwd?: string) =>
  limitedNode(gigabytes, [BIN, ...args], cwd)

test('a kernel that could take almost all of the remaining address space leaves some', async () => {
  const script = `
    import { readFileSync } from 'node:fs'
    import { instantiate } from './src/formats/kernel/webassembly.ts'
    import { WASM_BASE64 } from './src/tree/kernel/wasm.ts'
    const usedKib = /VmSize:\\s+(\\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))[1]
    // V8 reserves whole gigabytes.
    const filler = new ArrayBuffer((12_000_000 - usedKib) * 1024 - (1300 << 20))
    const kernel = instantiate(WASM_BASE64)
    console.log([filler, kernel, new ArrayBuffer(400 << 20)].length)`
  const { stdout, stderr } = await limitedNode(12, ['--input-type=module', '--eval', script], process.cwd())
  expect(stdout, stderr).toBe('3\n')
})

/** One command for each kernel. */
const COMMANDS = [
  ['log', 'dump', join(SERVER, 'datalog')],
  ['log', 'stat', join(SERVER, 'datalog'), '--json'],
  ['snapshot', 'dump', join(SNAPSHOTS, 'snapshot.49')],
  ['snapshot', 'diff', join(SNAPSHOTS, 'snapshot.33'), join(SNAPSHOTS, 'snapshot.49')],
  ['data', 'doctor', join(SERVER, 'data'), '--json'],
]

test.each(
  COMMANDS.flatMap((args, i) => GIGABYTES.filter((_, j) => FULL || j === i % 3).map((limit) => ({ args, limit }))),
)('$args.0 $args.1 gives the same result in $limit GB of address space', async ({ args, limit }) => {
  const { exitCode, stdout } = await zkops(args)
  expect(stdout).not.toBe('')
  expect(await limited(limit, args)).toMatchObject({ exitCode, stdout })
})

test.each(FULL ? GIGABYTES : [12])('an encrypted backup is created and restored in %i GB', async (limit) => {
  const cwd = scratchDirectory()
  const identity = await generateIdentity()
  writeFileSync(join(cwd, 'identity'), identity, { mode: 0o600 })
  cpSync(SERVER, join(cwd, 'server'), { recursive: true })
  for (const args of [
    ['backup', 'create', 'server', '--repo', 'repo', '--recipient', await identityToRecipient(identity)],
    ['backup', 'restore', '--repo', 'repo', '--identity', 'identity', '--output', 'restored', '--execute'],
  ]) {
    const { exitCode, stdout, stderr } = await limited(limit, args, cwd)
    expect(exitCode, stdout + stderr).toBe(0)
  }
})

test.runIf(FULL)('files that are large enough for threads are read without them', { timeout: 900_000 }, async () => {
  const cwd = scratchDirectory()
  mkdirSync(join(cwd, 'data/version-2'), { recursive: true })
  writeOldFile(join(cwd, 'data/version-2/snapshot.0'), snapshot(BASE, { blocks: { digest: null, lastZxid: null } }))
  writeOldFile(join(cwd, 'data/version-2/log.1'), log(creates(230, 1n, 900_000)))
  for (const limit of GIGABYTES) {
    for (const args of [
      ['log', 'verify', 'data'],
      ['snapshot', 'build', 'data', '--output', `built-${limit}`, '--execute'],
      ['backup', 'create', 'data', '--repo', `repo-${limit}`],
    ]) {
      const { exitCode, stdout, stderr } = await limited(limit, args, cwd)
      expect(exitCode, `${limit} GB: ${stdout}${stderr}`).toBe(0)
    }
  }
})
