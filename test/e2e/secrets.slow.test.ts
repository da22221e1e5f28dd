/* Values of known secret znodes in everything that prints values. */
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { OP } from '../../src/formats/txnlog/ops.ts'
import type { TxnBody } from '../../src/formats/txnlog/types.ts'
import { expectValid } from '../helpers/assertions/schema.ts'
import { encodeBody } from '../helpers/builders/encode.ts'
import { ledgerMetadata } from '../helpers/builders/ledger.ts'
import { create, log, text, txn, writeOldFile } from '../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../helpers/builders/snapshot.ts'
import { zkops } from '../helpers/cli/run.ts'

const cwd = mkdtempSync(join(tmpdir(), 'zkops-secrets-'))
afterAll(() => rmSync(cwd, { recursive: true }))

const [ALICE, BOB] = ['/config/users/alice', '/config/users/bob']
const SECRET = '{"SCRAM-SHA-256":"hunter2"}'
const QUOTA = '{"rate":"harmless"}'

const set = (path: string, data: string): TxnBody => ({
  kind: 'setData',
  path: text(path),
  data: text(data),
  version: 1,
})
const op = (type: number, body: TxnBody) => ({ type, body, data: encodeBody(body) })
const FAILED = op(OP.error, set(ALICE, SECRET))
const TXNS = [
  create(1n, ALICE, SECRET),
  create(2n, BOB, QUOTA),
  create(3n, '/between'),
  txn(4n, OP.multi, { kind: 'multi', ops: [op(OP.setData, set('/between', 'y')), op(OP.setData, set(ALICE, SECRET))] }),
  txn(5n, OP.multi, { kind: 'multi', ops: [FAILED] }),
  txn(6n, OP.setData, set(ALICE, QUOTA)),
  txn(7n, OP.setData, set(ALICE, SECRET)),
]
writeOldFile(join(cwd, 'log.1'), log(TXNS))
const USERS = [node('/config'), node('/config/users'), node(ALICE, { data: SECRET }), node(BOB, { data: QUOTA })]
writeFileSync(
  join(cwd, 'snapshot.1'),
  snapshot([...BASE, ...USERS, node('/z'), node('/security.json', { data: SECRET })]),
)
writeFileSync(join(cwd, 'snapshot.0'), snapshot(BASE))

const run = (line: string, input?: string) => zkops(line.split(' '), { cwd, input })
const inFormats = (line: string) => ['text', 'jsonl', 'csv'].map((format) => `${line} --format ${format}`)

test('the format of TxnLogToolkit shows secrets only on request', async () => {
  const { stdout } = await run('log dump log.1 --format toolkit')
  expect(stdout).not.toContain('hunter2')
  expect(stdout).toContain(`create ${ALICE},(redacted),`)
  expect(stdout).toContain(`create ${BOB},${QUOTA},`)
  const shown = await run('log dump log.1 --format toolkit --show-secrets')
  expect(shown.stdout.match(/hunter2/g)).toHaveLength(4)
})

test('a file that a shell creates is private', async () => {
  expect(await run('snapshot shell snapshot.1 --pipes', `cat ${BOB} > value\n`)).toMatchObject({ exitCode: 0 })
  expect(statSync(join(cwd, 'value')).mode & 0o777).toBe(0o600)
})

test.each([
  ...inFormats('log dump log.1'),
  ...inFormats('snapshot dump snapshot.1'),
  ...inFormats('log history /config log.1 --recursive --decode'),
  'log dump log.1 --decode --format jsonl',
  'log dump log.1 --decode-with cat',
  'log tail .',
  `log session 0x${TXNS[0]!.header.session.toString(16)} log.1 --json`,
  'snapshot dump snapshot.1 --decode --format csv',
  'snapshot diff snapshot.0 snapshot.1',
  'snapshot diff snapshot.0 snapshot.1 --format jsonl',
])('%s', async (line) => {
  const [redacted, shown] = [await run(line), await run(`${line} --show-secrets`)]
  expect(redacted.stdout).toContain('harmless')
  expect(redacted.stdout + redacted.stderr).not.toContain('hunter2')
  expect(redacted.stdout).not.toContain(Buffer.from(FAILED.data).toString('base64'))
  expect(shown.stdout).toContain('hunter2')
  expect(shown.stdout).not.toContain('redacted')
  expect(redacted.exitCode).toBe(shown.exitCode)
})

test.each([
  ['log dump log.1', 'log-dump', 4],
  ['snapshot dump snapshot.1', 'snapshot-dump', 2],
])('%s: a secret is replaced by its size, and all other lines are unchanged', async (line, schema, secrets) => {
  const lines = async (more: string) => (await run(`${line} --format jsonl${more}`)).stdout.trimEnd().split('\n')
  const [redacted, shown] = [await lines(''), await lines(' --show-secrets')]
  expect(redacted).toHaveLength(shown.length)
  const others = redacted.filter((one, i) => one !== shown[i]).map((one) => JSON.parse(one))
  expect(others).toHaveLength(secrets)
  expect(others[0]).toMatchObject({ path: ALICE, dataBytes: SECRET.length, redacted: true })
  for (const one of others) await expectValid(schema, one)
})

test.each([`snapshot cat snapshot.1 ${ALICE}`, 'snapshot shell snapshot.1'])('%s refuses', async (line) => {
  const input = `cat ${ALICE}\n`
  expect(await run(line, input)).toMatchObject({
    exitCode: 5,
    stdout: '',
    stderr: expect.stringContaining('--show-secrets'),
  })
  expect((await run(`${line} --show-secrets`, input)).stdout.trimEnd()).toBe(SECRET)
})

const [OPEN_LEDGER, LOCKED_LEDGER] = ['/L0000000001', '/L0000000002']
const LEDGERS: readonly (readonly [string, Buffer])[] = [
  [OPEN_LEDGER, ledgerMetadata({ managedLedger: 't/n/persistent/plain' })],
  [LOCKED_LEDGER, ledgerMetadata({ managedLedger: 't/n/persistent/locked', password: 'hunter2' })],
]
mkdirSync(join(cwd, 'bk'))
writeFileSync(join(cwd, 'bk/snapshot.2'), snapshot([...BASE, ...LEDGERS.map(([path, data]) => node(path, { data }))]))
writeOldFile(join(cwd, 'bk/log.1'), log(LEDGERS.map(([path, data], i) => create(BigInt(i + 1), path, data))))

test.each([
  ...inFormats('log dump bk/log.1 --decode --data-width 500'),
  ...inFormats('snapshot dump bk/snapshot.2 --decode --data-width 500'),
  `log history ${LOCKED_LEDGER} bk/log.1 --decode`,
  `snapshot cat bk/snapshot.2 ${LOCKED_LEDGER} --decode`,
  `snapshot cat bk/snapshot.2 ${LOCKED_LEDGER} --decode --json`,
])('%s shows a ledger without its password', async (line) => {
  const { stdout, exitCode } = await run(line)
  expect(exitCode).toBe(0)
  expect(stdout).toContain('persistent://t/n/locked')
  for (const secret of ['hunter2', LEDGERS[1]![1].toString('base64')]) expect(stdout).not.toContain(secret)
  expect((await run(`${line} --show-secrets`)).stdout).toContain('hunter2')
})

test('only a ledger with a password is refused and reported', async () => {
  expect((await run(`snapshot cat bk/snapshot.2 ${OPEN_LEDGER}`)).exitCode).toBe(0)
  expect(await run(`snapshot cat bk/snapshot.2 ${LOCKED_LEDGER}`)).toMatchObject({ exitCode: 5, stdout: '' })
  const { findings } = JSON.parse((await run('snapshot lint bk/snapshot.2 --json')).stdout)
  const secrets = findings.filter(({ code }: { code: string }) => code === 'tree.secret-readable')
  expect(secrets).toMatchObject([{ path: LOCKED_LEDGER }])
})
