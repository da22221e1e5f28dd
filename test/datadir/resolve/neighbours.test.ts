/* Unrelated directories next to a server's must neither change how it is resolved nor be changed by its repair. */
import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { resolveLayout } from '../../../src/datadir/resolve/layout.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { FULL, seeded } from '../../helpers/fixtures/fixtures.ts'
import { backdate, FAULTS, scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { copyMerged } from '../../helpers/oracles/server-start.ts'

const WORDS = ['zookeeper', 'zk', 'data', 'snapshots', 'log', 'logs', 'txn', 'wal', 'datalog', 'm', '1', '2']
const SNAPSHOTS = ['version-2/snapshot.0', 'version-2/snapshot.20']
const LOGS = ['version-2/log.1']
const EPOCHS = ['myid', 'version-2/currentEpoch', 'version-2/acceptedEpoch']
const CONTENTS = {
  joined: [...SNAPSHOTS, ...LOGS],
  member: [...SNAPSHOTS, ...LOGS, ...EPOCHS],
  snapshots: SNAPSHOTS,
  logs: LOGS,
  empty: [],
  repository: ['repository.json', 'timelines/1/logs/log.1', 'timelines/1/snapshots/snapshot.0', 'manifests/a.json'],
} as const
type Content = keyof typeof CONTENTS

/** Creates empty files, which is enough for the layout. */
function fill(directory: string, content: Content): string {
  mkdirSync(directory, { recursive: true })
  for (const file of CONTENTS[content]) {
    mkdirSync(dirname(join(directory, file)), { recursive: true })
    writeFileSync(join(directory, file), '')
  }
  return directory
}

interface Generator {
  pick<T>(values: readonly T[]): T
  /** Returns a new directory, which neither contains an earlier one nor is inside one. */
  path(): string
}

function generator(root: string, seed: number): Generator {
  const random = seeded(seed)
  const pick = <T>(values: readonly T[]): T => values[Math.floor(random() * values.length)]!
  const name = (): string => pick(WORDS) + pick(['', '', `-${pick(WORDS)}`])
  const leaf = pick(['', '', 'data', 'm'])
  const used: string[] = []
  return {
    pick,
    path() {
      for (;;) {
        const path = join(root, 'volume', name(), leaf)
        if (used.includes(path)) continue
        used.push(path)
        return path
      }
    },
  }
}

const seeds = (count: number): number[] =>
  Array.from({ length: FULL ? 10 * count : Math.ceil(count / 3) }, (_, i) => i + 1)

test('a complete, unrelated directory never changes the layout of the named one', { tags: ['slow'] }, () => {
  const changed = seeds(120).filter((seed) => {
    const root = scratchDirectory()
    const { pick, path } = generator(root, seed)
    const server = pick<readonly Content[]>([['joined'], ['member'], ['snapshots', 'logs'], ['logs'], ['empty']])
    const directory = pick(server.map((content) => fill(path(), content)))
    const alone = JSON.stringify(resolveLayout({ directory }))
    return [1, 2, 3].some(() => {
      const content = pick(['joined', 'member', 'repository'] as const)
      const neighbour = fill(path(), content)
      if (content !== 'repository' && pick([true, false])) {
        writeFileSync(join(neighbour, 'zoo.cfg'), `dataDir=${neighbour}\n`)
      }
      return JSON.stringify(resolveLayout({ directory })) !== alone
    })
  })
  expect(changed).toEqual([])
})

describe('a configuration takes precedence over directory names', () => {
  function configured(data: Content, settings = ''): { readonly dataDir: string; readonly logDir: string } {
    const root = scratchDirectory()
    const dataDir = fill(join(root, 'zookeeper'), data)
    writeFileSync(join(dataDir, 'zoo.cfg'), `dataDir=${dataDir}\n${settings}`)
    return { dataDir, logDir: fill(join(root, 'zookeeper-logs'), 'logs') }
  }

  test('an empty dataDir without a dataLogDir does not get the logs of a neighbour', () => {
    const { dataDir } = configured('empty')
    expect(resolveLayout({ directory: dataDir })).toMatchObject({ dataLogDir: { value: dataDir }, unknowns: [] })
  })

  test('snapshots without logs contradict it, so the dataLogDir is unknown', () => {
    const { dataDir } = configured('snapshots')
    const expected = { dataLogDir: { value: dataDir }, unknowns: [{ fact: 'dataLogDir' }] }
    expect(resolveLayout({ directory: dataDir })).toMatchObject(expected)
  })

  test.each(['', 'dataLogDir=/mnt/elsewhere\n'])(
    'a log directory is not paired with a dataDir configured for other logs: %j',
    (settings) => {
      const { logDir } = configured('snapshots', settings)
      expect(resolveLayout({ directory: logDir })).toMatchObject({ dataDir: { value: logDir, status: 'unknown' } })
    },
  )

  test("another server's dataLogDir is not paired by its name", () => {
    const root = scratchDirectory()
    const [directory, logDir] = [fill(join(root, 'data'), 'snapshots'), fill(join(root, 'datalog'), 'logs')]
    writeFileSync(join(root, 'zoo.cfg'), `dataDir=${fill(join(root, 'other'), 'snapshots')}\ndataLogDir=${logDir}\n`)
    expect(resolveLayout({ directory }).unknowns).toMatchObject([{ fact: 'dataLogDir' }])
  })

  test('a configured dataLogDir with snapshots is not mistaken for a dataDir', () => {
    const root = scratchDirectory()
    const directory = fill(join(root, 'datalog'), 'joined')
    writeFileSync(join(root, 'zoo.cfg'), `dataDir=${fill(join(root, 'data'), 'snapshots')}\ndataLogDir=${directory}\n`)
    expect(resolveLayout({ directory }).unknowns).toMatchObject([{ fact: 'dataDir' }])
  })
})

test('dataDir and dataLogDir stay paired next to a volume with a similar name', () => {
  const root = scratchDirectory()
  const [own] = ['zk', 'zookeeper'].map((name) => ({
    dataDir: { value: fill(join(root, name, 'data'), 'snapshots') },
    dataLogDir: { value: fill(join(root, name, 'datalog'), 'logs') },
  }))
  for (const { value } of Object.values(own!)) expect(resolveLayout({ directory: value })).toMatchObject(own!)
})

function contents(directory: string): Record<string, string> {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' })
  const read = (path: string): string => (statSync(path).isFile() ? readFileSync(path, 'latin1') : 'directory')
  return Object.fromEntries(names.map((name) => [name, read(join(directory, name))]))
}

describe('a repair changes the named directory and no other', { tags: ['slow'] }, () => {
  async function repairBeside(named: string, neighbours: readonly string[]): Promise<void> {
    copyMerged('3.9.5/standalone', named)
    for (const dataDir of neighbours) {
      cpSync(named, dataDir, { recursive: true })
      FAULTS['damaged snapshot']({ root: dataDir, dataDir, dataLogDir: dataDir })
      writeFileSync(join(dataDir, 'zoo.cfg'), `dataDir=${dataDir}\nclientPort=2181\n`)
    }
    FAULTS['empty last log']({ root: named, dataDir: named, dataLogDir: named })
    for (const directory of [named, ...neighbours]) backdate(directory)
    const before = neighbours.map(contents)
    const args = [named, '--zookeeper', '3.8.0', '--json']
    const predict = async (): Promise<string> =>
      JSON.parse((await zkops(['data', 'doctor', ...args])).stdout).prediction.outcome
    expect(await predict()).toBe('refuses')
    const { stdout } = await zkops(['data', 'repair', ...args, '--execute'])
    expect(JSON.parse(stdout)).toMatchObject({ outcome: 'done', plan: { base: { directory: named } } })
    expect(neighbours.map(contents)).toEqual(before)
    expect(await predict()).toBe('serves')
  }

  test.each([
    ['zookeeper-logs', 'zookeeper'],
    ['zk-txn/data', 'zk/data'],
    ['logs/m', 'snapshots/m'],
  ])('%s next to %s', (named, neighbour) => {
    const root = scratchDirectory()
    return repairBeside(join(root, named), [join(root, neighbour)])
  })

  test.each(seeds(2))('generated names, seed %i', (seed) => {
    const { path } = generator(scratchDirectory(), seed)
    return repairBeside(path(), [path(), path()])
  })
})
