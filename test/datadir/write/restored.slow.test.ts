import { chmodSync, cpSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { zkops } from '../../helpers/cli/run.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { backdate, scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { copyMerged } from '../../helpers/oracles/server-start.ts'

const MEMBER = '3.8.6/ensemble/server.1'

describe.each([
  'snapshot build data',
  'snapshot convert data',
  'recover apply data --server 11=zk11 12=zk12 13=zk13 --confirm out',
  'log chop data --to-zxid 0x200000020',
])('%s', (command) => {
  test.each([
    ['644', '755'],
    ['600', '755'],
    ['644', '750'],
  ])('files with mode %s in a dataDir with mode %s give the same modes', async (fileMode, directoryMode) => {
    const cwd = scratchDirectory()
    const data = copyMerged(MEMBER, join(cwd, 'data'))
    cpSync(join(FIXTURES, MEMBER, 'data/myid'), join(data, 'myid'))
    for (const name of readdirSync(join(data, 'version-2'))) chmodSync(join(data, 'version-2', name), fileMode)
    chmodSync(join(data, 'version-2'), 0o755)
    chmodSync(data, directoryMode)
    backdate(data)
    const result = await zkops([...command.split(' '), '--output', 'out', '--execute'], { cwd })
    expect(result).toMatchObject({ exitCode: 0 })
    const modeOf = (name: string): number => statSync(join(cwd, 'out', name)).mode & 0o777
    const masked = (mode: string): number => Number.parseInt(mode, 8) & ~process.umask()
    const names = readdirSync(join(cwd, 'out'), { recursive: true, encoding: 'utf8' })
    const written = names.filter((name) => /(snapshot|log)\.\w+$/.test(name))
    expect(new Set(written.map(modeOf))).toEqual(new Set([masked(fileMode)]))
    expect(modeOf('.')).toBe(masked(directoryMode))
  })
})
