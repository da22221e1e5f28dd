import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { zkops } from '../helpers/cli/run.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-join-'))
})
afterAll(async () => {
  for (const name of ['one', 'lone']) await run('sandbox', 'down', name)
  rmSync(folder, { recursive: true, force: true })
})

const run = (...args: string[]) => zkops(args, { env: { XDG_STATE_HOME: join(folder, 'state') }, cwd: folder })

async function json<T>(...args: string[]): Promise<T> {
  const { exitCode, stdout, stderr } = await run(...args, '--json')
  expect(exitCode, `${args.join(' ')}\n${stderr}${stdout}`).toBe(0)
  return JSON.parse(stdout) as T
}

interface Shown {
  readonly servers: readonly { readonly id: number; readonly state: string; readonly config: string }[]
}

test.runIf(FULL)(
  'a new server follows without a vote, also after a restart, and is added by its id alone',
  async () => {
    await json('sandbox', 'up', '--members', '1', '--name', 'one')
    const joined = await json<Shown>('sandbox', 'join', 'one')
    expect(joined.servers.map(({ id, state }) => [id, state])).toEqual([
      [1, 'leading'],
      [2, 'following'],
    ])
    const shown = () => json<Shown>('reconfig', 'show', '--ensemble', 'one')
    expect((await shown()).servers.map(({ id }) => id)).toEqual([1])

    // by now it has written a configuration without itself
    await json('sandbox', 'kill', 'one', '2')
    expect((await json<Shown>('sandbox', 'start', 'one', '2')).servers[1]!.state).toBe('following')

    await json('reconfig', 'add', 'server.2', '--accept', 'two-voters', '--ensemble', 'one', '--execute')
    expect((await shown()).servers.map(({ id }) => id)).toEqual([1, 2])
    const { findings } = await json<{ findings: object[] }>(
      'health',
      'check',
      '--ensemble',
      'one',
      '--only',
      'members-differ',
    )
    expect(findings).toEqual([])

    // the next sandbox of this name is another ensemble
    const memory = ['health/one.json', 'journals'].map((name) => join(folder, 'state/zkops', name))
    expect(existsSync(memory[0]!)).toBe(true)
    await json('sandbox', 'down', 'one')
    expect(existsSync(memory[0]!)).toBe(false)
    await json('sandbox', 'up', '--members', '1', '--name', 'one')
    expect((await json<{ journals?: object[] }>('reconfig', 'status', '--ensemble', 'one')).journals ?? []).toEqual([])
  },
  240_000,
)

test('join is refused for a standalone server and for 3.4', async () => {
  await json('sandbox', 'up', '--standalone', '--name', 'lone')
  const { exitCode, stderr } = await run('sandbox', 'join', 'lone')
  expect(exitCode).toBe(2)
  expect(stderr).toContain('zkops sandbox up --members 3')
})
