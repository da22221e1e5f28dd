import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { diskView } from '../../src/config/files/server-view.ts'
import { releaseOf } from '../../src/config/release.ts'
import { predictVerdict } from '../../src/config/verdict/verdict.ts'
import { FULL, seeded } from '../helpers/fixtures/fixtures.ts'
import { ORACLE_RELEASES, runJava } from '../helpers/oracles/zookeeper.ts'
import { type Case, CORPUS, randomCases } from './verdict-corpus.ts'

const CASES: readonly Case[] = [...CORPUS, ...randomCases(seeded(11), FULL ? 2000 : 100)]

let stage: string
let paths: readonly string[]
beforeAll(() => {
  stage = mkdtempSync(join(tmpdir(), 'zkops-verdict-'))
  paths = CASES.map(({ files }, i) => {
    const folder = join(stage, String(i))
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true })
      const bytes = typeof content === 'string' ? content.replaceAll('@', folder) : content
      writeFileSync(join(folder, name), bytes)
    }
    return join(folder, 'zoo.cfg')
  })
})
afterAll(() => rmSync(stage, { recursive: true }))

/** The model has the messages of Java 17. Java 25 has reworded those of String.substring and String.charAt. */
const wordingsOf = (error: string | null) => [
  error,
  error?.replace(/^begin 0, end 2, length/, 'Range [0, 2) out of bounds for length'),
  error?.replace(/^String index out of range: -1$/, 'Index -1 out of bounds for length 0'),
]

describe.each(ORACLE_RELEASES)('%s', (release) => {
  test(`agrees with the model on ${CASES.length} configurations`, async () => {
    const output = await runJava(release, 'ConfigOracle', [], `${paths.join('\n')}\n`)
    const theirs = output.trim().split('\n')
    expect(theirs).toHaveLength(CASES.length)
    const different = CASES.flatMap(({ name }, i) => {
      const path = paths[i]!
      // the names that the corpus uses are in every hosts file, or nowhere
      const view = diskView({ flags: new Map() })
      view.addResolved('localhost', { address: '127.0.0.1' })
      view.addResolved('g::1', { error: 'g::1: Name or service not known' })
      const ours = predictVerdict(path, view, releaseOf(release)!)
      const real = JSON.parse(theirs[i]!) as { accepted: boolean; serverError: string | null }
      const same = ours.accepted === real.accepted && wordingsOf(ours.serverError).includes(real.serverError)
      return same ? [] : [{ name, ours, real }]
    })
    expect(different).toEqual([])
  }, 300_000)
})

test('only the JVM flag allows multiple addresses', async () => {
  const folder = join(stage, 'flag')
  mkdirSync(join(folder, 'data'), { recursive: true })
  writeFileSync(join(folder, 'data/myid'), '1')
  const [one, two] = ['127.0.0.1:2888:3888|127.0.0.2:2888:3888', '127.0.0.3:2888:3888']
  const lines = [
    `dataDir=${folder}/data`,
    'clientPort=2181',
    'initLimit=5',
    'syncLimit=2',
    `server.1=${one}`,
    `server.2=${two}`,
  ]
  const path = join(folder, 'zoo.cfg')
  writeFileSync(path, `${[...lines, 'multiAddress.enabled=false'].join('\n')}\n`)
  for (const value of ['TRUE', '1']) {
    const flag = `-Dzookeeper.multiAddress.enabled=${value}`
    const real = JSON.parse(await runJava('3.9.7', 'ConfigOracle', [], `${path}\n`, [flag])) as object
    const view = diskView({ flags: new Map([['zookeeper.multiAddress.enabled', value]]) })
    expect(predictVerdict(path, view, releaseOf('3.9.7')!)).toEqual(real)
  }
})
