/* "znode watch" and the other reading commands when their server goes away, goes back in time or loses its quorum. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { type Session, withSession } from '../../src/net/client/session.ts'
import { BIN, zkops } from '../helpers/cli/run.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { startEnsemble } from '../helpers/servers/ensemble.ts'

const WAIT = { timeout: 90_000, interval: 100 }
const folder = mkdtempSync(join(tmpdir(), 'zkops-outage-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const open = <T>(connect: string, work: (session: Session) => Promise<T>) =>
  withSession({ connect, timeoutMs: 60_000 }, work)

function watch(connect: string, timeout: string) {
  const child = spawn(process.execPath, [BIN, 'znode', 'watch', '/a', '--timeout', timeout, '--connect', connect])
  const seen = { stdout: '', stderr: '', exit: once(child, 'close').then(([code]) => code as number) }
  child.stdout.on('data', (chunk) => (seen.stdout += chunk))
  child.stderr.on('data', (chunk) => (seen.stderr += chunk))
  onTestFinished(() => void child.kill())
  return seen
}

test('a watch follows a server that returns with older data, and ends if none returns', {
  timeout: 240_000,
}, async () => {
  await using server = await startEnsemble({ members: 0, properties: { maxSessionTimeout: 4000, forceSync: 'no' } })
  await open(server.connect, async (session) => {
    await session.create('/a', Buffer.from('new'))
    await Promise.all(Array.from({ length: 100 }, () => session.set('/', null)))
  })
  const [patient, hasty] = [watch(server.connect, '30s'), watch(server.connect, '1s')]
  for (const seen of [patient, hasty]) await expect.poll(() => seen.stdout, WAIT).toMatch(/exists +\/a .*new/)
  await server.kill()
  expect(await hasty.exit).toBe(4)
  expect(hasty.stderr).toMatch(/was lost.*\n.*\/a is not being watched.*\n(.*\n)*error: cannot connect/)
  const { dataDir, logDir } = server.status.servers[0]!
  for (const directory of [dataDir, logDir]) rmSync(join(directory, 'version-2'), { recursive: true, force: true })
  await server.start()
  await expect.poll(() => patient.stdout, WAIT).toMatch(/deleted +\/a/)
  await open(server.connect, (session) => session.create('/a', Buffer.from('restored')))
  await expect.poll(() => patient.stdout, WAIT).toMatch(/created +\/a .*restored/)
  expect(patient.stderr).toContain('opened a new session')
})

test.runIf(FULL)(
  'a read-only member is watched, exported and compared, and refuses changes',
  { timeout: 240_000 },
  async () => {
    await using ensemble = await startEnsemble({
      members: 2,
      properties: { localSessionsEnabled: 'true', localSessionsUpgradingEnabled: 'true' },
      jvmFlags: ['-Dreadonlymode.enabled=true'],
    })
    const { connect } = ensemble
    const znode = (...args: string[]) =>
      zkops(['znode', ...args, '--connect', connect], { env: { XDG_STATE_HOME: folder } })
    await open(connect, (session) => session.create('/a', Buffer.from('old')))
    const seen = watch(connect, '30s')
    await expect.poll(() => seen.stdout, WAIT).toContain('old')
    await ensemble.kill(2)
    await expect.poll(() => seen.stderr, WAIT).toMatch(/was lost[\s\S]*may be stale/)
    const file = join(folder, 'stale.jsonl')
    for (const args of [
      ['export', '/a', '--output', file],
      ['diff', file, 'live'],
    ]) {
      const { exitCode, stdout } = await znode(...args, '--json', '--timeout', '30s')
      expect({ exitCode, ...JSON.parse(stdout) }).toMatchObject({
        exitCode: 0,
        findings: [{ code: 'znode.read-only' }],
      })
    }
    for (const args of [
      ['rm', '/a', '--execute'],
      ['get', '/a', '--sync'],
    ]) {
      expect(await znode(...args, '--timeout', '2s')).toMatchObject({
        exitCode: 4,
        stderr: expect.stringContaining('is in read-only mode'),
      })
    }
  },
)
