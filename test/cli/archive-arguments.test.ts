/* Archives and extracted volumes as arguments that could also be a znode or a session. */
import { cpSync } from 'node:fs'
import { join, relative } from 'node:path'
import { createSync } from 'tar'
import { expect, test } from 'vitest'
import { offlineCommand } from '../../src/cli/words/arguments.ts'
import { zkops } from '../helpers/cli/run.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

function ticket(): string {
  const cwd = scratchDirectory()
  cpSync(join(FIXTURES, '3.9.5/standalone'), join(cwd, 'zk1'), { recursive: true })
  createSync({ cwd, file: join(cwd, 'zk1.tar.gz'), gzip: true }, ['zk1'])
  return cwd
}

test('a short verb reads an archive, and a volume that has a relative path', () => {
  const directory = ticket()
  const nearby = relative('.', directory)
  const commandFor = (path: string, ...flags: string[]) =>
    offlineCommand({
      id: 'znode:ls',
      implied: [],
      tokens: [{ words: [path] }, ...flags.map((flag) => ({ words: [flag], flag }))],
    })

  for (const path of [`${directory}/zk1.tar.gz`, `${nearby}/zk1.tar.gz`, `${nearby}/zk1.tar.gz/zk1`, `${nearby}/zk1`]) {
    expect(commandFor(path), path).toBe('snapshot:ls')
    expect(commandFor(path, '--connect'), path).toBeUndefined()
  }
  for (const path of [`${directory}/zk1`, `${nearby}/other.tar.gz`, '/', '.', 'docs']) {
    expect(commandFor(path), path).toBeUndefined()
  }
})

test('log session --list reads an archive as it reads the directory', async () => {
  const directory = ticket()
  const list = (name: string) => zkops(['log', 'session', '--list', join(directory, name)])
  const { stdout, exitCode } = await list('zk1.tar.gz')
  expect([exitCode, stdout]).toEqual([0, (await list('zk1')).stdout])
  expect(stdout).toContain('0x')
})
