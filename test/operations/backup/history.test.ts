/* What counts as history: discarded and undecided proposals, gaps, fuzzy snapshots, timelines and other ensembles. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { log } from '../../helpers/builders/log.ts'
import {
  backup,
  create,
  hex,
  type MemberFiles,
  namesOf,
  ranges,
  restored,
  timeOf,
  writeMember,
  writes,
  zxid,
} from '../../helpers/commands/backup.ts'
import { FULL, seeded } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

let root: string
let repo: string
beforeEach(() => {
  root = scratchDirectory()
  repo = join(root, 'repo')
})

const member = (name: string, files: MemberFiles): string => writeMember(join(root, name), files)
const iso = (ms: number): string => new Date(ms).toISOString()
const [committed, lost, next] = [writes(1, 1, 5), writes(1, 6, 8), writes(2, 1, 4)]

describe('proposals', { tags: ['slow'] }, () => {
  test('the logged tail is restorable and is shown as unconfirmed', async () => {
    const { json } = await create(repo, member('a', { logs: [committed, lost], snapshots: [[zxid(1, 5), committed]] }))
    expect(json.ranges).toMatchObject([{ toZxid: hex(zxid(1, 8)), confirmedZxid: hex(zxid(1, 5)) }])
    expect((await backup('restore', repo, '--output', join(root, 'out'), '--dry-run')).codes).toEqual([
      'backup.unconfirmed',
    ])
    expect(await restored(repo)).toEqual(namesOf(committed, lost))
  })

  test.each([
    ['the same member after its truncation', 'a', { logs: [committed, next] }, next],
    ["another member's later epoch", 'b', { logs: [[...committed, ...next]] }, next],
    ['a member that is idle in the later epoch', 'b', { logs: [committed], epoch: 2 }, []],
  ])('a branch is restored only on request once it is revealed by %s', async (_, name, files, later) => {
    await create(repo, member('a', { logs: [[...committed, ...lost]] }))
    expect((await create(repo, member(name, files))).codes).toEqual(['backup.discarded'])
    expect(await restored(repo)).toEqual(namesOf(committed, later))
    expect(await restored(repo, iso(timeOf(zxid(1, 8))))).toBe('refused.ambiguous-time')
    expect(await restored(repo, zxid(1, 6))).toBe('refused.discarded')
    expect(await restored(repo, zxid(1, 7), '--accept-loss')).toEqual(namesOf(committed, lost.slice(0, 2)))
    expect(await restored(repo, 'latest', '--accept-loss')).toEqual(namesOf(committed, later))
  })

  test('backing up a stale member last does not make its discarded branch current', async () => {
    await create(repo, member('b', { logs: [committed, next] }))
    await create(repo, member('a', { logs: [[...committed, ...lost]] }))
    expect(await restored(repo)).toEqual(namesOf(committed, next))
    expect(await restored(repo, `before ${hex(zxid(2, 1))}`)).toEqual(namesOf(committed))
  })

  test('warns about a member with discarded writes until it has followed the new leader', async () => {
    const severities = async (name: string, files: MemberFiles) =>
      (await create(repo, member(name, files))).json.findings.map(({ severity }) => severity)
    await create(repo, member('original', { logs: [committed] }))
    await create(repo, member('clone', { logs: [committed, next] }))
    const { json } = await create(repo, member('original', { logs: [[...committed, ...lost]] }))
    expect(json.findings).toMatchObject([
      { code: 'backup.discarded', severity: 'warning', message: expect.stringContaining('clone') },
    ])
    const [, at, flag] = /--at (\S+) (\S+)\.$/.exec(json.findings[0].remedy)!
    expect(await restored(repo, at, flag!)).toEqual(namesOf(committed, lost))
    expect(await severities('original', { logs: [[...committed, ...lost]] })).toEqual(['warning'])
    expect(await severities('lagging', { logs: [committed] })).toEqual(['info'])
    expect(await severities('original', { logs: [committed], epoch: 2 })).toEqual(['info'])
  })

  test('a firm link overrides a member that had not logged its sync yet', async () => {
    await create(repo, member('a', { logs: [committed], epoch: 2 }))
    await create(repo, member('b', { logs: [[...committed, ...lost], next] }))
    expect(await restored(repo)).toEqual(namesOf(committed, lost, next))
  })

  test('a snapshot sync hides the outcome of a log tail until another member shows it', async () => {
    const synced = {
      logs: [[...committed, ...lost, ...next]],
      snapshots: [
        [0n, []],
        [zxid(2, 0), committed],
      ],
    } as const
    const { codes } = await create(repo, member('a', { ...synced, logs: synced.logs.map((one) => [...one]) }))
    expect(codes).toEqual(['backup.gap', 'backup.undecided'])
    expect(await restored(repo, zxid(1, 5))).toEqual(namesOf(committed))
    expect(await restored(repo, zxid(1, 6))).toBe('refused.discarded')
    expect(await restored(repo, zxid(1, 6), '--accept-loss')).toEqual(namesOf(committed, writes(1, 6, 6)))
    expect(await restored(repo)).toEqual(namesOf(committed, next))
    expect((await create(repo, member('b', { logs: [committed, next] }))).codes).toEqual(['backup.discarded'])
    expect(await ranges(repo)).toEqual(['1: 0x0-0x200000004'])
  })

  test('adjacent records do not link two epochs if the snapshot of a sync may have been purged', async () => {
    await create(repo, member('a', { logs: [committed] }))
    const snapshots = [[zxid(2, 3), [...committed, ...lost, ...next.slice(0, 3)]]] as const
    await create(repo, member('a', { logs: [writes(1, 3, 5).concat(next)], snapshots }))
    expect(await ranges(repo)).toEqual(['1: 0x0-0x100000005', '1: 0x200000003-0x200000004'])
  })

  test.each(Array.from({ length: FULL ? 60 : 2 }, (_, seed) => seed))(
    'random leader changes, seed %i',
    async (seed) => {
      const random = seeded(seed)
      const upTo = (most: number): number => Math.floor(random() * (most + 1))
      const history: ReturnType<typeof writes> = []
      const states: MemberFiles[] = []
      const discarded: bigint[] = []
      for (let epoch = 1; epoch <= 5; epoch++) {
        const [kept, extra] = [epoch === 5 ? 1 + upTo(3) : upTo(4), epoch === 5 ? 0 : upTo(3)]
        const proposals = writes(epoch, 1, kept + extra)
        if (history.length + proposals.length > 0) states.push({ logs: [[...history, ...proposals]], epoch })
        history.push(...proposals.slice(0, kept))
        discarded.push(...proposals.slice(kept).map(({ header }) => header.zxid))
      }
      const order = states.map((files) => ({ files, rank: random() })).sort((a, b) => a.rank - b.rank)
      for (const { files } of order) await create(repo, member('m', files), '--timeline', '1')
      const point = upTo(history.length - 1)
      expect(await restored(repo)).toEqual(namesOf(history))
      expect(await restored(repo, history[point]!.header.zxid)).toEqual(namesOf(history.slice(0, point + 1)))
      for (const one of discarded.slice(0, 3)) expect(await restored(repo, one)).toBe('refused.discarded')
    },
  )
})

describe('ranges', { tags: ['slow'] }, () => {
  const all = writes(1, 1, 30)

  test('a gap is refused by zxid and time, and another member fills it', async () => {
    await create(repo, member('a', { logs: [all.slice(0, 10)] }))
    const purged = await create(
      repo,
      member('a', { logs: [all.slice(20)], snapshots: [[zxid(1, 20), all.slice(0, 20)]] }),
    )
    expect(purged.json.gaps).toEqual([{ afterZxid: '0x10000000a', beforeZxid: '0x100000014' }])
    for (const at of [zxid(1, 15), iso(timeOf(zxid(1, 15))), zxid(1, 31), iso(0)]) {
      expect(await restored(repo, at)).toBe('refused.not-restorable')
    }
    expect((await create(repo, member('b', { logs: [all] }))).json.added.txns).toBe(10)
    expect(await restored(repo, iso(timeOf(zxid(1, 15))))).toEqual(namesOf(all.slice(0, 15)))
  })

  test('a first epoch that continues a standalone server is not replayed from the empty tree', async () => {
    const standalone = writes(0, 1, 3)
    const snapshot = [zxid(1, 10), [...standalone, ...all.slice(0, 10)]] as const
    await create(repo, member('a', { logs: [all], snapshots: [snapshot] }))
    expect(await restored(repo, zxid(1, 5))).toBe('refused.not-restorable')
    expect(await restored(repo)).toEqual(namesOf(standalone, all))
  })

  test('a fuzzy snapshot is restorable only from its end zxid', async () => {
    const fuzzy = [zxid(1, 10), [...all.slice(0, 10), all[13]!]] as const
    const { json } = await create(repo, member('a', { logs: [all.slice(5)], snapshots: [fuzzy] }))
    expect(json.ranges).toMatchObject([{ fromZxid: hex(zxid(1, 14)), fromTime: iso(timeOf(zxid(1, 14))) }])
    expect(await restored(repo, zxid(1, 13))).toBe('refused.not-restorable')
    expect(await restored(repo, json.ranges[0].fromTime)).toEqual(namesOf(all.slice(0, 14)))
    await create(repo, member('b', { logs: [all] }))
    expect(await restored(repo, zxid(1, 13))).toEqual(namesOf(all.slice(0, 13)))
  })

  test('a fuzzy snapshot without its logs is an error, and the last restorable point remains', async () => {
    await create(repo, member('a', { logs: [all.slice(0, 5)] }))
    const fuzzy = member('a', { logs: [all.slice(10, 12)], snapshots: [[zxid(1, 10), all.slice(0, 14)]] })
    expect(await backup('create', repo, fuzzy)).toMatchObject({ exitCode: 1, codes: ['backup.not-restorable'] })
    expect(await restored(repo)).toEqual(namesOf(all.slice(0, 5)))
  })

  test('a snapshot whose last change is a deletion is not selected for an earlier time', async () => {
    await create(repo, member('a', { logs: [all.slice(4, 5)], snapshots: [[zxid(1, 4), all.slice(0, 4)]] }))
    const deleted = member('a', { logs: [], snapshots: [[zxid(1, 9), all.slice(0, 2)]] })
    await create(repo, deleted, '--log-dir', deleted)
    expect(await restored(repo, iso(timeOf(zxid(1, 6))))).toBe('refused.not-restorable')
    await backup('expire', repo, '--keep-for', '1h', '--execute')
    expect(await restored(repo, zxid(1, 5))).toEqual(namesOf(all.slice(0, 5)))
  })

  test('a torn tail is left out, and damage in the newest log is an error', async () => {
    const directory = member('a', { logs: [all] })
    const file = join(directory, 'version-2/log.100000001')
    const bytes = log(all)
    writeFileSync(file, Buffer.concat([bytes.subarray(0, -20), Buffer.alloc(4096)]))
    expect((await create(repo, directory)).json.added.txns).toBe(29)
    bytes[bytes.length >> 1]! ^= 1
    writeFileSync(file, bytes)
    expect((await backup('create', join(root, 'other'), directory)).exitCode).toBe(1)
  })

  test('an incomplete snapshot is skipped, and a record above the default jute.maxbuffer is kept', async () => {
    const large = writes(1, 31, 31, undefined, Buffer.alloc(3 << 20, 1))
    const directory = member('a', {
      logs: [all, large],
      snapshots: [
        [0n, []],
        [zxid(1, 30), all],
      ],
    })
    const file = join(directory, 'version-2/snapshot.10000001e')
    writeFileSync(file, readFileSync(file).subarray(0, 500))
    expect((await create(repo, directory)).codes).toEqual(['backup.skipped-file'])
    expect(await restored(repo)).toEqual(namesOf(all, large))
  })
})

describe('timelines', () => {
  const LATER_MS = 1_764_000_000_000

  test.each([
    ['with the same zxids', { logs: [writes(1, 1, 9, 1_700_000_000_000)] }],
    ['with other zxids', { logs: [writes(7, 4, 9)], snapshots: [[zxid(7, 3), writes(7, 1, 3)]] }],
  ] as const)('a different ensemble %s is refused', async (_, files) => {
    await create(repo, member('a', { logs: [committed] }))
    const other = member('b', { ...files, logs: [...files.logs] })
    expect(await backup('create', repo, other)).toMatchObject({ exitCode: 5, code: 'refused.foreign-data' })
    expect(await ranges(repo)).toEqual(['1: 0x0-0x100000005'])
  })

  test.each([true, false])(
    'a restored ensemble starts a timeline (marker: %s)',
    { tags: ['slow'] },
    async (hasMarker) => {
      const original = member('a', { logs: [committed, lost] })
      await create(repo, original)
      const output = join(root, 'out')
      await backup(
        'restore',
        repo,
        '--at',
        hex(zxid(1, 5)),
        '--output',
        output,
        '--execute',
        '--server',
        '1=a',
        '2=b',
        '3=c',
      )
      const after = writes(65_538, 1, 3, LATER_MS)
      for (const id of ['1', '2']) {
        if (!hasMarker) rmSync(join(output, id, 'zkops-restore.json'))
        writeFileSync(join(output, id, 'version-2/log.1000200000001'), log(after))
        expect((await create(repo, join(output, id))).json.timeline).toBe(2)
      }
      expect((await create(repo, original)).json.timeline).toBe(1)
      expect(await ranges(repo)).toEqual(['1: 0x0-0x100000008', '2: 0x100000005-0x1000200000003'])
      expect(await restored(repo)).toEqual(namesOf(committed, after))
      expect(await restored(repo, zxid(1, 8))).toEqual(namesOf(committed, lost))
      expect(await restored(repo, iso(timeOf(zxid(1, 7))))).toEqual(namesOf(committed, lost.slice(0, 2)))
    },
  )

  test.each([true, false])(
    'a restored standalone server reuses zxids on a new timeline (marker: %s)',
    { tags: ['slow'] },
    async (hasMarker) => {
      await create(repo, member('a', { logs: [writes(0, 1, 9)] }))
      const output = join(root, 'out')
      await backup('restore', repo, '--at', '0x5', '--output', output, '--execute')
      if (!hasMarker) rmSync(join(output, 'zkops-restore.json'))
      for (const last of [7, 12]) {
        writeFileSync(join(output, 'version-2/log.6'), log(writes(0, 6, last, LATER_MS)))
        expect((await create(repo, output)).json.timeline).toBe(2)
      }
      expect(await ranges(repo)).toEqual(['1: 0x0-0x9', '2: 0x5-0xc'])
      expect(await restored(repo, 7n)).toBe('refused.timeline')
      expect(await restored(repo, 7n, '--timeline', '1')).toEqual(namesOf(writes(0, 1, 7)))
    },
  )

  test('each restore of an ensemble gets a higher epoch, and a copy of the repository works', {
    tags: ['slow'],
  }, async () => {
    await create(repo, member('a', { logs: [committed], epoch: 9 }))
    const epochs: string[] = []
    for (const name of ['first', 'second']) {
      await backup('restore', repo, '--output', join(root, name), '--execute', '--server', '1=a,2=b,3=c')
      epochs.push(readFileSync(join(root, name, '3/version-2/acceptedEpoch'), 'utf8'))
    }
    expect(epochs).toEqual(['65545', '131081'])
    cpSync(repo, join(root, 'copy'), { recursive: true })
    expect(await restored(join(root, 'copy'))).toEqual(namesOf(committed))
  })
})
