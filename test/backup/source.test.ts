/* A repository as the input of other commands gives the same answers as the directory that was backed up. */
import { cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { leftovers, zkops } from '../helpers/cli/run.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'

const DIRECTORY = join(FIXTURES, 'examples')
const folder = mkdtempSync(join(tmpdir(), 'zkops-source-'))
const repo = join(folder, 'repo')
const temporary = mkdtempSync(join(folder, 'tmp-'))
const run = (...args) => zkops(args, { env: { TMPDIR: temporary } })

beforeAll(async () => expect((await run('backup', 'create', DIRECTORY, '--repo', repo)).exitCode).toBe(0))
afterAll(() => rmSync(folder, { recursive: true }))

async function transactions(...args) {
  const { exitCode, stdout, stderr } = await run('log', 'dump', '--format', 'jsonl', ...args)
  expect(exitCode, stderr).toBe(0)
  return stdout.split('\n').filter(Boolean).map(JSON.parse)
}
const withoutPlace = ({ file, offset, ...transaction }) => transaction

test('log dump prints the same transactions, and names the repository', { tags: ['slow'] }, async () => {
  const [stored, original] = await Promise.all([transactions('--repo', repo), transactions(DIRECTORY)])
  expect(stored.length).toBeGreaterThan(100)
  expect(stored.map(withoutPlace)).toEqual(original.map(withoutPlace))
  expect(stored[0].file).toBe(`${repo}@timeline-1/version-2/log.1`)
  expect(leftovers(temporary)).toEqual([])
})

test('a range does not need the other objects, and an empty range is not an error', { tags: ['slow'] }, async () => {
  const partial = join(folder, 'partial')
  cpSync(repo, partial, { recursive: true })
  const logs = join(partial, 'timelines/1/logs')
  rmSync(
    join(
      logs,
      readdirSync(logs).find((name) => name.startsWith('log.1.')),
    ),
  )
  const range = await transactions('--repo', partial, '--from-zxid', '0x188', '--to-zxid', '0x18a')
  expect(range.map(({ zxid }) => zxid)).toEqual(['0x188', '0x189', '0x18a'])
  expect(await transactions('--repo', partial, '--since', '2100-01-01T00:00Z')).toEqual([])
  expect((await run('log', 'dump', '--repo', partial)).exitCode).toBe(3)
})

test('log history shows the same events', { tags: ['slow'] }, async () => {
  const events = async (...source) => {
    const { stdout } = await run('log', 'history', '/app/queue/item-0000000001', ...source, '--json')
    return JSON.parse(stdout).events.map(withoutPlace)
  }
  const [stored, original] = await Promise.all([events('--repo', repo), events(DIRECTORY)])
  expect(stored.length).toBeGreaterThan(1)
  expect(stored).toEqual(original)
})

test.each([[[]], [['--at', '0x20']], [['--at', '0x42']], [['--at', '0x190', '--history']]])(
  'inspect %j gives the same result for a repository as for the directory',
  { tags: ['slow'] },
  async (flags) => {
    const inspect = async (...source) => {
      const { exitCode, stdout } = await run('inspect', ...source, ...flags, '--json')
      const { findings, ...result } = JSON.parse(stdout)
      return { exitCode, ...result, codes: findings.map(({ code }) => code).filter((code) => code !== 'backup.gap') }
    }
    const [stored, original] = await Promise.all([inspect('--repo', repo), inspect(DIRECTORY)])
    expect(stored.zxid).toMatch(/^0x/)
    expect(stored).toEqual(original)
  },
)

test.each([
  [['log', 'dump', DIRECTORY, '--repo', repo], 2],
  [['log', 'dump', DIRECTORY, '--timeline', '1'], 2],
  [['inspect', '--repo', repo, '--connect', '127.0.0.1:1'], 2],
  [['inspect', '--repo', repo, '--at', '0x9999'], 5],
  [['log', 'dump', '--repo', temporary], 3],
])('invalid --repo usage exits with an error and no output (case %#)', async (args, exitCode) => {
  expect(await run(...args)).toMatchObject({ exitCode, stdout: '' })
})
