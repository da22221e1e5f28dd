/* A value whose two readings select different data is a usage error, which prints a working command for each. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { shellWords } from '../../src/support/shell-words.ts'
import { create, log, writeOldFile } from '../helpers/builders/log.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { type CliResult, ROOT, zkopsProcess } from '../helpers/cli/run.ts'

/** Zxids 0x1 to 0x73, written on 2026-11-24 from 13:22:58 to 13:23:05 UTC. */
const SAMPLES = join(ROOT, 'templates/samples')
const root = mkdtempSync(join(tmpdir(), 'zkops-ambiguous-'))
afterAll(() => rmSync(root, { recursive: true }))

const run = (line: string): Promise<CliResult> => zkopsInProcess(shellWords(line.replace('@', SAMPLES)).words, root)
const runIn = (zone: string, line: string, input?: Uint8Array): Promise<CliResult> =>
  zkopsProcess(shellWords(line.replace('@', SAMPLES)).words, { cwd: root, env: { TZ: zone }, ...(input && { input }) })

/** Expects a refusal, and returns the output of the commands that it prints. */
async function outputOfReadings(line: string, runLine = run): Promise<string[]> {
  const refused = await runLine(line)
  expect(refused).toMatchObject({ exitCode: 2, stdout: '' })
  const outputs: string[] = []
  for (const [, printedLine] of refused.stderr.matchAll(/, run: zkops (.*)/g)) {
    const { exitCode, stdout, stderr } = await runLine(printedLine!)
    expect(exitCode, stderr).not.toBe(2)
    outputs.push(stdout)
  }
  expect(outputs).toHaveLength(2)
  return outputs
}

const zxidOf = (json: string): string => JSON.parse(json).zxid
const zxidsOf = (lines: string): string[] => lines.match(/(?<="zxid":")\w+/g) ?? []

beforeAll(async () => {
  expect((await run('backup create @ --repo repo')).exitCode).toBe(0)
})

describe('digits without 0x', () => {
  test.each([
    ['@ --at 69', ['0x69', '0x45']],
    ["repo '--at=before 069'", ['0x68', '0x44']],
  ])('snapshot show %s', async (input, expected) => {
    const outputs = await outputOfReadings(`snapshot show ${input} --json`, async (line) => {
      const result = await run(line)
      if (result.exitCode !== 2) return result
      return { ...result, stdout: '', stderr: JSON.parse(result.stdout).error.hint }
    })
    expect(outputs.map(zxidOf)).toEqual(expected)
  })

  test('both bounds are settled at once, and another number is left alone', async () => {
    const outputs = await outputOfReadings('log dump @ --format jsonl --from-zxid 10 --to-zxid 11 --limit 10')
    expect(outputs.map(zxidsOf)).toEqual([
      ['0x10', '0x11'],
      ['0xa', '0xb'],
    ])
  })

  test('an age that spells a zxid', async () => {
    const [zxid] = await outputOfReadings('snapshot show @ --at 4d')
    expect(zxid).toContain('0x4d')
  })

  test('a bound beyond the logs is ambiguous only if transactions are between its readings', async () => {
    writeOldFile(join(root, 'log.100000001'), log([create(0x1_0000_0001n, '/a')]))
    const outputs = await outputOfReadings('log dump log.100000001 --format jsonl --to-zxid 100000099')
    expect(outputs.map(zxidsOf)).toEqual([['0x100000001'], []])
    expect(await run('log dump @ --to-zxid 500')).toMatchObject({ exitCode: 0, stderr: '' })
    expect(await run('log dump log.100000001 --from-zxid 4294967290')).toMatchObject({ exitCode: 0, stderr: '' })
  })
})

describe('a time without a zone', () => {
  const inBerlin = (line: string): Promise<CliResult> => runIn('Europe/Berlin', line)
  const DURING = "'2026-11-24 14:23:00'"

  test.each([
    `snapshot show repo --at ${DURING}`,
    `log dump repo --since ${DURING}`,
    `snapshot find @ --older-than ${DURING}`,
    "inspect locks @ --history --since '2026-11-24 14:22:00'",
  ])('%s', async (line) => {
    const [local, utc] = await outputOfReadings(line, inBerlin)
    expect(local).not.toBe(utc)
  })

  test.each([
    `snapshot build @ --at ${DURING} --output out --execute`,
    `backup restore --repo repo --at ${DURING} --output out --execute`,
    `log history /app/config @ --since '2026-11-24 14:15' --until '2026-11-24 14:45'`,
    'log stat @ --until 2026-11-24T13:23:00',
  ])('%s is refused', async (line) => {
    expect(await inBerlin(line)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--time-zone local') })
    expect(readdirSync(root)).not.toContain('out')
  })

  test.each([
    ['Europe/Berlin', "snapshot ls repo --at '2026-11-24 15:00'"],
    ['Europe/Berlin', 'log dump @ --since 2026-11-24 --until 2026-11-24'],
    ['UTC', "snapshot ls @ --at '2026-11-24 13:23:00'"],
  ])('in %s, %s has one meaning', async (zone, line) => {
    const { exitCode, stderr } = await runIn(zone, line)
    expect(exitCode, stderr).toBe(0)
    expect(stderr).not.toContain('no zone')
  })

  test('the lines of a server log are compared too', async () => {
    const [file, inventory] = [join(root, 'zookeeper.log'), join(root, 'logs.yaml')]
    const lineAt = (time: string) => `2026-11-24T${time}.000+0000 [myid:1] - INFO  [main:QuorumPeer@1] - at ${time}\n`
    writeFileSync(file, lineAt('13:30:00') + lineAt('14:30:00'))
    writeFileSync(inventory, `ensembles: {prod: {exec: sh -c, logs: ${file}, servers: [{id: 1, host: 127.0.0.1}]}}`)
    const since = (time: string) => `ensemble logs --inventory ${inventory} --since '2026-11-24 ${time}'`

    const [local, utc] = await outputOfReadings(since('14:00'), inBerlin)
    expect([local.match(/at \S+/g), utc.match(/at \S+/g)]).toEqual([['at 13:30:00', 'at 14:30:00'], ['at 14:30:00']])
    expect((await inBerlin(since('13:00'))).stdout).toBe(local)
  })

  test('standard input is compared too', async () => {
    const input = log([create(1n, '/a', '', { timeMs: BigInt(Date.UTC(2026, 0, 1, 11, 30)) })])
    const { exitCode } = await runIn('Europe/Berlin', "log dump - --since '2026-01-01 12:00'", input)
    expect(exitCode).toBe(2)
  })
})

test.each(['snapshot cat @ /app/config', 'znode export / --from @ --output out'])(
  '%s refuses a zxid beyond the files',
  async (line) => {
    const stderr = expect.stringContaining('the files end at 0x73, before 0x99')
    expect(await run(`${line} --at 0x99`)).toMatchObject({ exitCode: 5, stdout: '', stderr })
    expect(readdirSync(root)).not.toContain('out')
  },
)
