import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import type { CompareLogsResult } from '../../../src/operations/log/diff/compare.ts'
import type { SandboxServer } from '../../../src/sandbox/observe.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { follow } from '../../helpers/commands/log-tail.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { RELEASES, runJava } from '../../helpers/oracles/zookeeper.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

type Diff = Omit<CompareLogsResult, 'common'> & { readonly exitCode: number | null }

async function diff(a: SandboxServer, b: SandboxServer): Promise<Diff> {
  const data = ['--data-a', a.dataDir, '--data-b', b.dataDir]
  const { exitCode, stdout, stderr } = await zkops(['log', 'diff', '--json', a.logDir, b.logDir, ...data])
  expect(stderr).toBe('')
  return { ...(JSON.parse(stdout) as CompareLogsResult), exitCode }
}

/** A session may expire between the readings of the two. */
async function settled(a: SandboxServer, b: SandboxServer): Promise<Diff> {
  for (let i = 0; ; i++) {
    const result = await diff(a, b)
    if (i === 5 || result.only.every(({ kind }) => kind !== 'behind')) return result
  }
}

const codes = ({ findings }: Pick<Diff, 'findings'>) => findings.map(({ code }) => code)

/** Asks for a session, which is a proposal: 44 bytes of a ConnectRequest. */
function openSession(port: number): Socket {
  const request = Buffer.alloc(48)
  request.writeInt32BE(44, 0)
  request.writeInt32BE(30_000, 16)
  request.writeInt32BE(16, 28)
  const socket = connect(port, '127.0.0.1', () => socket.write(request))
  socket.on('error', () => {})
  return socket
}

/** Its id. */
async function leaderOf(ensemble: TestEnsemble): Promise<number> {
  for (;;) {
    const leader = (await ensemble.observe()).servers.find(({ state }) => state === 'leading')
    if (leader !== undefined) return leader.id
    await sleep(300)
  }
}

describe.each(scenarioReleases(RELEASES))('%s', (version) => {
  // the client of 3.4 does not connect under Java 14 and later
  const client = version.startsWith('3.4') ? '3.5.10' : version
  const write = (connect: string, ...what: string[]) => runJava(client, 'Workload', [connect, version, ...what])

  test.runIf(FULL)(
    'compares members: identical, with an uncommitted tail, with a dead branch, after a SNAP sync',
    async () => {
      await using ensemble = await startEnsemble({
        zookeeper: version,
        members: 3,
        properties: { extendedTypesEnabled: 'true', snapshotSizeFactor: '-1' },
        jvmFlags: ['-Dznode.container.checkIntervalMs=300', '-Dzookeeper.snapshotSizeFactor=-1'],
      })
      const server = (id: number) => ensemble.status.servers.find((one) => one.id === id)!
      const first = await leaderOf(ensemble)
      const [one, two] = [1, 2, 3].filter((id) => id !== first) as [number, number]
      // fed later by DIFF, from what the leader has in memory: there failed multis look otherwise
      await write(ensemble.connect, 'some', '3')
      await ensemble.kill(two)
      await write(ensemble.connect, 'all')
      await ensemble.start(two)
      await write(ensemble.connect, 'some', '20')
      await sleep(500)
      const same = await settled(server(first), server(one))
      expect(same, JSON.stringify(same)).toMatchObject({ exitCode: 0, verdict: 'identical', firstDifference: null })
      expect(same.compared.records).toBeGreaterThan(70)
      expect(same.wouldWin).toBe(null)
      const fed = await settled(server(one), server(two))
      expect(fed.firstDifference, JSON.stringify(fed)).toBe(null)
      expect(fed.only).toEqual([])
      expect([[], ['diff.form-failed-multi']]).toContainEqual(codes(fed))
      if (!version.startsWith('3.4')) expect(codes(fed)).toEqual(['diff.form-failed-multi'])

      // a leader that nobody acknowledges logs a proposal and dies
      await ensemble.pause(one, two)
      const records = async () => (await zkops(['log', 'dump', '--format', 'jsonl', server(first).logDir])).stdout
      const before = await records()
      const stranger = openSession(server(first).clientPort)
      for (let i = 0; i < 40 && (await records()) === before; i++) await sleep(100)
      stranger.destroy()
      // resumed, the others would find the proposal in their sockets
      await ensemble.kill(first, one, two)
      await ensemble.start(one, two)
      await leaderOf(ensemble)
      await write(ensemble.connect, 'some', '20')
      const branch = await diff(server(first), server(one))
      expect(branch, JSON.stringify(branch)).toMatchObject({
        exitCode: 1,
        verdict: 'diverged',
        wouldWin: server(one).logDir,
      })
      expect(codes(branch)).toContain('diff.branch')
      expect(branch.only.map(({ where, kind }) => [where, kind])).toEqual([
        [server(first).logDir, 'branch'],
        [server(one).logDir, 'behind'],
      ])
      expect(branch.firstDifference).toMatchObject({ zxid: branch.only[0]!.fromZxid, field: 'missing' })

      // it rejoins and drops them
      const tail = follow(['--format', 'jsonl', '-n', '1', server(first).logDir])
      await tail.until(() => tail.zxids().length === 1)
      await ensemble.start(first)
      await write(ensemble.connect, 'some', '5')
      const end = (await settled(server(first), server(one))).sides[1]!.lastZxid as unknown as string
      await tail.until(() => tail.zxids().includes(end))
      const { stderr } = await tail.interrupt()
      const healed = await settled(server(first), server(one))
      // up to 3.5 by TRUNC and a snapshot of its own, later by SNAP: the branch stays in its old log
      const kinds = healed.only.map(({ kind }) => kind)
      expect(kinds).toEqual(kinds.includes('branch') ? ['branch', 'snapshot-sync'] : ['snapshot-sync'])
      // cut by TRUNC, or passed over by a snapshot
      expect(stderr).toMatch(kinds.includes('branch') ? /tail\.jump/ : /tail\.cut/)
      const json = async (...args: string[]) => JSON.parse((await zkops([...args, '--json'])).stdout)
      const compared = await json('data', 'compare', ...[first, one, two].map((id) => server(id).dataDir), '--trees')
      expect(compared.verdict, JSON.stringify(compared)).toBe('prefix')
      expect(codes(compared)).not.toContain('compare.trees-differ')
      const { dataDir } = server(first)
      const at = String(branch.only[0]!.fromZxid)
      const built = await json('snapshot', 'build', dataDir, '--at', at, '--output', `${dataDir}-restored`, '--dry-run')
      if (kinds.includes('branch')) expect(codes(built), JSON.stringify(built)).toContain('tree.maybe-uncommitted')

      // too far behind for anything but a snapshot
      const late = (await leaderOf(ensemble)) === one ? two : one
      await ensemble.kill(late)
      await leaderOf(ensemble)
      await write(ensemble.connect, 'some', '600')
      await ensemble.start(late)
      await write(ensemble.connect, 'some', '5')
      await sleep(500)
      const other = late === one ? two : one
      const synced = await settled(server(late), server(other))
      expect(synced).toMatchObject({ verdict: 'prefix', firstDifference: null })
      expect(new Set(synced.only.map(({ kind }) => kind)), JSON.stringify(synced)).toEqual(new Set(['snapshot-sync']))
    },
    240_000,
  )
})
