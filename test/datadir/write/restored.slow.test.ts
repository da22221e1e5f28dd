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
  test('writes private files, although everyone may read its sources', async () => {
    const cwd = scratchDirectory()
    const data = copyMerged(MEMBER, join(cwd, 'data'))
    cpSync(join(FIXTURES, MEMBER, 'data/myid'), join(data, 'myid'))
    for (const name of readdirSync(join(data, 'version-2'))) chmodSync(join(data, 'version-2', name), 0o644)
    chmodSync(join(data, 'version-2'), 0o755)
    chmodSync(data, 0o755)
    backdate(data)
    const result = await zkops([...command.split(' '), '--output', 'out', '--execute'], { cwd })
    expect(result).toMatchObject({ exitCode: 0 })
    const modeOf = (name: string): number => statSync(join(cwd, 'out', name)).mode & 0o777
    const names = readdirSync(join(cwd, 'out'), { recursive: true, encoding: 'utf8' })
    const written = names.filter((name) => /(snapshot|log)\.\w+$/.test(name))
    expect(new Set(written.map(modeOf))).toEqual(new Set([0o600]))
    expect(modeOf('.')).toBe(0o700)
  })
})
