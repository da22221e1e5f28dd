/* Runs the doctor's printed remedy on each volume, then checks that a real server serves what was written before. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import type { Role } from '../../../src/datadir/startup/settings.ts'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { type Session, withSession } from '../../../src/net/client/session.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import { BIN, run, zkops } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { createVolume, FAULTS, LAYOUTS, MATRIX, type MatrixCase, type Volume } from '../../helpers/fixtures/volumes.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'
import { startServer } from '../../helpers/servers/server.ts'

const SAMPLE: readonly string[] = [
  'official image, standalone, no snapshot',
  'Bitnami, quorum, wrong epoch',
  'Kafka, standalone, torn log',
]
const VERSIONS: readonly string[] = FULL ? ['3.8.6', '3.9.7', '3.6.4'] : ['3.8.6']
const NAMES: readonly string[] = Array.from({ length: 50 }, (_, i) => `n${100 + i}`)

const home = mkdtempSync(join(tmpdir(), 'zkops-matrix-'))
const sources = new Map<string, string>()
afterAll(() => rmSync(home, { recursive: true }))

type Work = (session: Session, srvr: string) => Promise<void>

/** A member runs as the only voter, so it serves its own files and nothing from a leader. */
async function serve(version: string, role: Role, { dataDir, dataLogDir }: Volume, work: Work): Promise<void> {
  const [clientPort, quorum, election] = (await reservePorts(3)) as [number, number, number]
  const config = join(mkdtempSync(join(home, 'conf-')), 'zoo.cfg')
  const member = ['standaloneEnabled=false', 'initLimit=20', 'syncLimit=10', `server.1=127.0.0.1:${quorum}:${election}`]
  const lines = [
    ...[`dataDir=${dataDir}`, `dataLogDir=${dataLogDir}`, `clientPort=${clientPort}`, 'clientPortAddress=127.0.0.1'],
    ...['admin.enableServer=false', 'snapCount=40', 'preAllocSize=64', ...(role === 'quorum' ? member : [])],
  ]
  writeFileSync(config, `${lines.join('\n')}\n`)
  // This replaces Debian's link, which resolves only on the server's own machine.
  rmSync(join(dataDir, 'myid'), { force: true })
  writeFileSync(join(dataDir, 'myid'), '1\n')
  await using server = await startServer({ version, config, clientPort })
  await server.reach('standalone', 'leader')
  const srvr = await fourLetterCommand('127.0.0.1', clientPort, 'srvr', { timeoutMs: 30_000 })
  await withSession({ connect: `127.0.0.1:${clientPort}`, timeoutMs: 30_000 }, (session) => work(session, srvr))
}

async function writtenBy(version: string, role: Role): Promise<string> {
  const known = sources.get(`${version} ${role}`)
  if (known !== undefined) return known
  const root = mkdtempSync(join(home, 'source-'))
  mkdirSync(join(root, 'data'))
  await serve(
    version,
    role,
    { root, dataDir: join(root, 'data'), dataLogDir: join(root, 'datalog') },
    async (session) => {
      await session.create('/app', null)
      for (const name of NAMES) await session.create(`/app/${name}`, Buffer.from(name))
      // A torn log drops the last transaction, so the last one must not be among those that are checked.
      await session.set('/app', Buffer.from('last'))
    },
  )
  sources.set(`${version} ${role}`, root)
  return root
}

const CASES = MATRIX.map((one): [string, MatrixCase] => [`${one.layout.name}, ${one.role}, ${one.fault}`, one])

test.each(CASES.filter(([title]) => FULL || SAMPLE.includes(title)))(
  '%s',
  async (_title, { layout, fault, role }) => {
    const version = VERSIONS[LAYOUTS.indexOf(layout) % VERSIONS.length]!
    const volume = createVolume(layout, await writtenBy(version, role), role)
    FAULTS[fault](volume)
    let doctor = await zkops(['data', 'doctor', volume.root, '--json'])
    const { remedies } = JSON.parse(doctor.stdout)
    if (fault === 'healthy') expect(remedies).toEqual([])
    if (remedies.length > 0) {
      const script = `zkops() { ${quoted(process.execPath)} ${quoted(BIN)} "$@"; }; ${remedies[0].command} --execute`
      const repair = await run('sh', ['-c', script])
      expect(repair.exitCode, repair.stdout + repair.stderr).toBe(0)
      doctor = await zkops(['data', 'doctor', volume.root, '--json'])
    }
    expect(doctor.exitCode, doctor.stdout).toBe(0)
    const { prediction } = JSON.parse(doctor.stdout)
    expect(prediction.role).toBe(role)
    await serve(version, role, volume, async (session, srvr) => {
      if (role === 'standalone') {
        expect(srvr).toContain(`Zxid: ${prediction.lastZxid}\n`)
        expect(srvr).toContain(`Node count: ${prediction.nodes}\n`)
      }
      expect((await session.children('/app')).names.toSorted()).toEqual(NAMES)
      for (const name of NAMES) expect(String(await session.get(`/app/${name}`))).toBe(name)
    })
  },
  180_000,
)
