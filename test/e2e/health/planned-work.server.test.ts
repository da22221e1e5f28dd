/* The znodes of planned work on one real server: who may write them, and what reads them. */
import { createHash } from 'node:crypto'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Session, withSession } from '../../../src/net/client/session.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { health, SKIP_LOAD_RULES } from '../../helpers/commands/health-check.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

const PLANNED = '/zkops/planned-work'
const OPS = { perms: 31, scheme: 'digest', id: `ops:${createHash('sha1').update('ops:secret').digest('base64')}` }

let ensemble: TestEnsemble
const anonymously = <T>(work: (session: Session) => Promise<T>) =>
  withSession({ connect: ensemble.connect, timeoutMs: 60_000 }, work)
const run = (line: string) => zkops([...line.split(' '), '-c', ensemble.connect], { env: { ZKOPS_PASSWORD: 'secret' } })
const check = (...flags: string[]) => health(['-c', ensemble.connect, ...flags, ...SKIP_LOAD_RULES])

beforeAll(async () => {
  ensemble = await startEnsemble({ members: 1 })
  await anonymously((session) => session.setAcl('/', [OPS]))
})
afterAll(() => ensemble.down())

test('a protected root protects the windows, and a check without a login reads them', async () => {
  const start = 'maintenance start --for 5m --why disks'
  const fault = ['--warn', 'open-files=0.0001']
  expect((await run(start)).stderr).toContain('access denied')
  expect((await check(...fault)).codes).toEqual([expect.stringContaining('health.open-files')])

  expect(await run(`${start} --auth-user ops`)).toMatchObject({ exitCode: 0 })
  expect(await check(...fault)).toMatchObject({ status: 'ok', result: { silence: { why: 'disks' } } })
  const denied = { code: 'server.no-auth' }
  await expect(anonymously((session) => session.set(PLANNED, null))).rejects.toMatchObject(denied)
  await expect(anonymously((session) => session.create('/zkops/lock', null))).rejects.toMatchObject(denied)
})

test('an export of the root has no window', async () => {
  const { exitCode, stdout } = await run('znode export / --auth-user ops')
  expect(exitCode).toBe(0)
  expect(stdout).not.toContain('/zkops')
})
