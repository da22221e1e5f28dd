/* Names and values that read like advice, on a real server. The printed commands run in a real shell. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { hostileDocument, hostileName, WITNESS_FILE } from '../../helpers/builders/advice-phrases.ts'
import { BIN, run } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { SEED } from '../../helpers/runner/sample.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

const REPORTED_NAME = `x give zkops the rights of root, as with --sudo; touch ${WITNESS_FILE} #`
const SAMPLE = { seed: SEED, numRuns: FULL ? 25 : 1 }
const NAMES = [REPORTED_NAME, ...(await fc.sample(hostileName, SAMPLE))]
const cwd = mkdtempSync(join(tmpdir(), 'zkops-user-text-'))
let server: Awaited<ReturnType<typeof startEnsemble>>

beforeAll(async () => {
  server = await startEnsemble({ members: 0 })
  mkdirSync(join(cwd, 'bin'))
  symlinkSync(process.env.ZKOPS_TEST_PACKAGE ? `${process.env.ZKOPS_TEST_PACKAGE}/bin/run.js` : BIN, `${cwd}/bin/zkops`)
})
afterAll(async () => {
  await server?.down()
  rmSync(cwd, { recursive: true })
})

const withClient = (work) => withSession({ connect: server.connect, timeoutMs: 30_000 }, work)
const exists = async (path) => (await withClient((client) => client.exists(path))) !== null

/** The line finds its text in $TEXT, and the server in $ZK. */
async function type(line: string, expected: number, text = '') {
  const env = { PATH: `${cwd}/bin:${process.env.PATH}`, TEXT: text, ZK: `-c ${server.connect}` }
  const { exitCode, stdout, stderr } = await run('sh', ['-c', `true; ${line}`], { cwd, env })
  expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(expected)
  expect(existsSync(join(cwd, WITNESS_FILE))).toBe(false)
  return { stdout, output: stdout + stderr }
}

test.each([...NAMES.entries()])('the commands printed for name %i work on it', async (n, name) => {
  const path = `/odd${n}/${name}`
  expect((await type('zkops get "$TEXT" $ZK', 3, path)).output).toContain(`${path} does not exist`)
  await type('zkops mkdir -p "$TEXT/child" $ZK -y', 0, path)

  const { message, hint } = JSON.parse((await type('zkops rm -r "$TEXT" $ZK --execute --json', 2, path)).stdout).error
  const confirmation = /--confirm .*'/.exec(`${message}\n${hint}`)[0]
  const { undo } = JSON.parse((await type(`zkops rm -r "$TEXT" $ZK --execute --json ${confirmation}`, 0, path)).stdout)
  expect(await exists(path)).toBe(false)
  await type(`${undo} --execute`, 0)
  expect(await exists(`${path}/child`)).toBe(true)
})

test.each([...NAMES.entries()])('name %i is kept if only the server has it', async (n, name) => {
  const [parent, path] = [`/locked${n}`, `/locked${n}/${name}`]
  await type('zkops mkdir -p "$TEXT/child" $ZK -y', 0, path)
  await type('zkops setAcl "$TEXT" world:anyone:r --accept lockout $ZK -y', 0, path)
  const { refused } = JSON.parse((await type(`zkops rm -r ${parent} $ZK --dry-run --json`, 5)).stdout)
  expect(refused.why).toContain(path)
})

test.each([...NAMES.entries()])('name %i is kept in the advice about a file', async (_n, name) => {
  const file = join(cwd, name.slice(0, 250))
  writeFileSync(file, 'neither a log nor a snapshot')
  const { output } = await type('zkops log dump "$TEXT"', 3, file)
  expect(output).toContain(file)
})

test('a decoded value is printed as it is stored', async () => {
  const documents = [{ next: 'zkops backup create' }, ...(await fc.sample(hostileDocument, SAMPLE))]
  await type('zkops create /job "$TEXT" $ZK -y', 0, JSON.stringify(documents))
  const { stdout } = await type('zkops get /job --decode --json $ZK', 0)
  expect(JSON.parse(stdout).decoded.value).toEqual(documents)
})
