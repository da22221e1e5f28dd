import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { create, creates, log, writeOldFile } from '../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../helpers/builders/snapshot.ts'
import { type CliResult, ROOT, zkops } from '../helpers/cli/run.ts'
import { fakeMember, fakeResponses } from '../helpers/mocks/fake-member.ts'

/** Zxids 0x1 to 0x73, written on 2026-11-24 from 13:22:58 to 13:23:05 UTC. */
const SAMPLES = join(ROOT, 'templates/samples')
const member = mkdtempSync(join(tmpdir(), 'zkops-member-'))
const scratch = mkdtempSync(join(tmpdir(), 'zkops-values-'))
const output = join(scratch, 'output')
const owned = join(scratch, 'snapshot.1')
writeOldFile(join(member, 'log.100000001'), log(creates(22, 0x1_0000_0001n)))
writeOldFile(owned, snapshot([...BASE, node('/lock', { ephemeralOwner: 0x100008036690000n })]))
afterAll(() => {
  for (const directory of [member, scratch]) rmSync(directory, { recursive: true })
})

const run = (args: readonly string[], TZ = 'UTC'): Promise<CliResult> => zkops(args, { env: { TZ } })
const dump = (...flags: string[]): Promise<CliResult> => run(['log', 'dump', SAMPLES, '--format', 'jsonl', ...flags])
const zxids = ({ stdout }: CliResult): readonly string[] => stdout.match(/(?<="zxid":")\w+/g) ?? []

describe('ids without 0x', () => {
  test.each([
    ['snapshot', 'build', member, '--output', output, '--execute', '--at', '100000010'],
    ['snapshot', 'ls', member, '--at', '10000000d'],
    ['snapshot', 'ls', member, '--at', '100000000'],
    ['log', 'chop', member, '--output', output, '--execute', '--to-zxid', '100000010'],
    ['log', 'stat', member, '--from-zxid', '100000010'],
    ['log', 'history', '/n', member, '--to-zxid', '100000010'],
    ['log', 'dump', SAMPLES, '--format', 'csv', '--session', '100008036690000'],
    ['log', 'tail', SAMPLES, '--session', '100008036690000'],
    ['log', 'session', '--log-dir', SAMPLES, '100008036690000'],
    ['snapshot', 'dump', owned, '--owner', '100008036690000'],
    ['snapshot', 'find', owned, '--owner', '100008036690000'],
  ])('%s %s stops if only the hexadecimal reading exists', async (...args) => {
    const stderr = expect.stringContaining(`0x${args.at(-1)}`)
    expect(await run(args)).toMatchObject({ exitCode: 2, stdout: '', stderr })
    expect(existsSync(output)).toBe(false)
  })

  test('decimal is used if only that reading exists', async () => {
    const decimal = await dump('--from-zxid', '115')
    expect([zxids(decimal), decimal.stderr]).toEqual([['0x73'], ''])
  })

  test('a session id is checked against the connections of a server', async () => {
    const cons = ' /127.0.0.1:50000[1](queued=0,recved=1,sent=1,sid=0x100008036690000,lop=PING,est=1,to=30000)\n\n'
    const words = { ...fakeResponses({ id: 1, mode: 'standalone', zxid: '0x1' }), cons }
    await using server = await fakeMember({ kind: 'words', words })
    const inventory = join(scratch, 'zkops.yaml')
    const servers = [{ id: 1, host: '127.0.0.1', ports: { client: server.port, admin: null } }]
    writeFileSync(inventory, JSON.stringify({ ensembles: { test: { servers } } }))
    const result = await run(['ensemble', 'sessions', `--inventory=${inventory}`, '--session=100008036690000'])
    expect(result).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('0x100008036690000') })
  })

  test('standard input is not consumed by the check', async () => {
    const result = await zkops(['log', 'dump', '-', '--format=jsonl', '--from-zxid=12'], { input: log(creates(12)) })
    expect([zxids(result), result.stderr]).toEqual([['0xc'], ''])
  })

  test('a signed session id selects its transactions', async () => {
    const input = log([create(1n, '/a'), create(2n, '/b', '', { session: -72057043369590784n })])
    const result = await zkops(['log', 'dump', '-', '--format=jsonl', '--session=-72057043369590784'], { input })
    expect(zxids(result)).toEqual(['0x2'])
  })
})

describe('the time of a restore', () => {
  const build = (...at: string[]): Promise<CliResult> =>
    run(['snapshot', 'build', SAMPLES, '--output', output, '--dry-run', '--at', ...at], 'Asia/Shanghai')

  test.each([
    [['2026-11-24 21:22:58,843', '--time-zone', 'local'], /^$/],
    [['2026-11-24 08:22:58,843', '--time-zone=-05:00'], /^$/],
    [['2026-11-24 13:22:58,843', '--time-zone', 'UTC'], /^$/],
    [['1795526578843'], /read as a Unix time/],
  ])('%j is shown as it was interpreted', async (at, warning) => {
    const { exitCode, stdout, stderr } = await build(...at)
    expect(exitCode).toBe(0)
    expect(stdout).toContain('2026-11-24T13:22:58.843Z')
    expect(/^warning.*/m.exec(stderr)?.[0] ?? '').toMatch(warning)
  })
})

describe('filters', () => {
  test.each([
    ['log dump --path app/config', 'must start with'],
    ['log dump --from-zxid 0x20 --to-zxid 0x10', 'is after --to-zxid'],
    ['log dump --since 1h --until 2h', 'is after --until'],
    ['log dump --since 2026-02-30', 'does not exist'],
    ['snapshot ls --at 2026-11-31', 'does not exist'],
    ['snapshot find --min-bytes 2k --max-bytes 1k', 'exceeds --max-bytes'],
    ['snapshot find --newer-than 1h --older-than 2h', 'is after --older-than'],
  ])('%s is a usage error', async (line, cause) => {
    const stderr = expect.stringContaining(cause)
    expect(await run([...line.split(' '), SAMPLES])).toMatchObject({ exitCode: 2, stdout: '', stderr })
  })

  test('the same date as both bounds selects that day', async () => {
    expect(zxids(await dump('--since', '2026-11-24', '--until', '2026-11-24'))).toHaveLength(0x73)
  })

  test.each([
    ['log', 'dump', SAMPLES, '--path', '/app/config/'],
    ['log', 'history', '/app/config/', SAMPLES],
    ['snapshot', 'stat', SAMPLES, '/app/config/'],
  ])('%s %s drops a trailing slash', async (...args) => {
    expect(await run(args)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('/app/config') })
  })

  test.each(['dump', 'tail'])('an empty log %s reports what was searched', async (command) => {
    const stderr = expect.stringMatching(/0x1 to 0x73, 2026-11-24T13:22:58.* to 2026-11-24T13:23:05/)
    expect(await run(['log', command, SAMPLES, '--path', '/none'])).toMatchObject({ exitCode: 0, stdout: '', stderr })
  })
})
