import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { ROOT, run, zkops } from '../helpers/cli/run.ts'
import { RECORDINGS } from '../helpers/incidents/index.ts'
import { FakeEnsemble } from '../helpers/mocks/fake-ensemble.ts'

const scratch = mkdtempSync(join(tmpdir(), 'zkops-diagnose-'))
afterAll(() => rmSync(scratch, { recursive: true }))

test('a pasted fragment without times gives the cause and its line', async () => {
  const input =
    'ERROR QuorumPeer - Unable to load database on disk\njava.io.IOException: The current epoch, 1, is older than the last zxid, 8589934605\x1b[2J\x07'
  const { exitCode, stdout } = await zkops(['diagnose', '-'], { input })
  expect(exitCode).toBe(1)
  expect(stdout).toMatch(/^Likely cause\nerror data\.epoch-behind: .*\n +evidence: \(standard input\):2: /)
  expect(stdout).not.toMatch(/[\x1b\x07]/)
})

test('a healthy history exits with 0 and says that there is no cause', async () => {
  const { exitCode, stdout } = await zkops(['diagnose', join(RECORDINGS, '3.8.6/rolling-restart')])
  expect([exitCode, stdout.split('\n', 1)[0]]).toEqual([0, 'The evidence shows no cause (3 server logs).'])
  expect(stdout).toContain('UTC is assumed')
})

test.each([
  ['nothing', [], '', 2],
  ['a missing file', ['missing.log'], '', 3],
  ['empty input', ['-'], '', 3],
  [
    'the log of another program',
    ['-'],
    '[2026-01-01 00:00:00,000] ERROR failed (kafka.Kafka)\njava.lang.OutOfMemoryError\n',
    3,
  ],
])('%s is an error', async (_, args, input, exitCode) => {
  expect(await zkops(['diagnose', ...args], { input, cwd: scratch })).toMatchObject({ exitCode, stdout: '' })
})

test('files in an archive are named by the archive, also on the page', async () => {
  await run('tar', ['czf', join(scratch, 'logs.tgz'), '-C', join(ROOT, 'templates/samples'), 'server-logs'])
  const { stdout } = await zkops(['diagnose', 'logs.tgz', '--json', '--html', 'page.html'], { cwd: scratch })
  expect(JSON.parse(stdout).findings[0].file).toMatch(/^logs\.tgz\/server-logs\/zk\d\.log$/)
  const page = readFileSync(join(scratch, 'page.html'), 'utf8')
  expect([page.includes('zkops-archive-'), page.match(/class="lane"/g)?.length]).toEqual([false, 3])
})

/** Three members on one host, each with its configuration in a directory of its own. */
function writeMembers(name: string, dataDir: string): void {
  const servers = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:288${id}:388${id}`)
  for (const id of [1, 2, 3]) {
    const directory = join(scratch, name, String(id))
    const settings = ['tickTime=2000', 'initLimit=10', 'syncLimit=5', `dataDir=${dataDir}`, `clientPort=218${id}`]
    mkdirSync(directory, { recursive: true })
    writeFileSync(join(directory, 'zoo.cfg'), [...settings, ...servers, ''].join('\n'))
    writeFileSync(join(directory, 'myid'), `${id}\n`)
  }
}

test('a relative dataDir is not known to be shared, and equal advice is printed once', async () => {
  writeMembers('relative', 'data')
  const { stdout } = await zkops(['diagnose', 'relative'], { cwd: scratch })
  expect(stdout).toMatch(/^The evidence shows no cause/)
  expect(stdout).toMatch(/warning config\.shared-port: .*if both servers have the same working directory/)
  expect(stdout.match(/config\.no-autopurge.*/g)).toEqual([expect.stringContaining('also in 2 other files')])
  const all = await zkops(['diagnose', 'relative', '--all'], { cwd: scratch })
  expect(all.stdout.match(/config\.no-autopurge/g)).toHaveLength(3)
})

test('the next command for configurations in an archive works as printed', async () => {
  writeMembers('absolute', join(scratch, 'shared'))
  await run('tar', ['czf', join(scratch, 'conf.tgz'), '-C', scratch, 'absolute'])
  const { cause, findings } = JSON.parse((await zkops(['diagnose', 'conf.tgz', '--json'], { cwd: scratch })).stdout)
  expect(cause).toBe('config.shared-port')
  const lint = await zkops([...findings[0].next.split(' ').slice(1), '--json'], { cwd: scratch })
  expect(JSON.parse(lint.stdout).findings).toContainEqual(
    expect.objectContaining({ code: cause, file: 'conf.tgz/absolute/2/zoo.cfg' }),
  )
})

test('config diff and config explain read configurations in an archive', async () => {
  writeMembers('members', '/data')
  await run('tar', ['czf', join(scratch, 'members.tgz'), '-C', scratch, 'members'])
  const [first, second] = ['members.tgz/members/1/zoo.cfg', 'members.tgz/members/2/zoo.cfg']
  expect((await zkops(['config', 'diff', first, second], { cwd: scratch })).stdout).toMatch(/clientPort.*2181.*2182/s)
  expect((await zkops(['config', 'explain', second], { cwd: scratch })).stdout).toMatch(/clientPort +2182/)
})

test('--ensemble adds the health check and writes no state', async () => {
  await using ensemble = await FakeEnsemble.start('timeout: 2s')
  const state = join(scratch, 'state')
  const options = { cwd: dirname(ensemble.inventory), env: { XDG_STATE_HOME: state } }
  const { stdout } = await zkops(['diagnose', '--ensemble', 'prod', '--json'], options)
  expect(JSON.parse(stdout)).toMatchObject({ health: { ensemble: 'prod', status: 'ok' }, cause: null })
  expect(existsSync(state)).toBe(false)
  await zkops(['health', 'check', '--ensemble', 'prod'], options)
  expect(existsSync(state)).toBe(true)
})
