/* Every command that opens a tree gives the same answer to whether the files reach the requested point. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { type CliResult, ROOT, zkops } from '../helpers/cli/run.ts'
import { backup } from '../helpers/commands/backup.ts'
import { FIXTURES } from '../helpers/fixtures/fixtures.ts'
import { isolatedCopy, scratchDirectory } from '../helpers/fixtures/volumes.ts'
import { sampled } from '../helpers/runner/sample.ts'

const DATA = join(FIXTURES, '3.9.5/standalone/data')
const LATER = '2099-01-01T00:00:00Z'
const manifest: { commands: Record<string, { flags: object }> } = JSON.parse(
  readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'),
)
/** The test of `znode restore` needs a server, and `backup` and `sandbox` read only repositories. */
const COMMANDS = Object.entries(manifest.commands)
  .filter(([id, { flags }]) => ('at' in flags || 'at-a' in flags) && !/^(backup:|sandbox:|znode:restore)/.test(id))
  .map(([id]) => id.replace(':', ' '))

/** `@` is the input, which is the only argument of the other commands. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  'snapshot build': '@ --output out --dry-run',
  'snapshot convert': '@ --output out --dry-run',
  'snapshot cat': '@ /',
  'snapshot stat': '@ /',
  'snapshot diff': '@ @',
  'znode diff': '@ @',
  'znode export': '/ --from @ --output out.jsonl',
}

async function open(
  command: string,
  input: string,
  at?: string,
  ...more: string[]
): Promise<CliResult & { text: string }> {
  const words = `${command} ${ARGUMENTS[command] ?? '@'}`.split(' ').map((word) => (word === '@' ? input : word))
  const args = [...words, ...(at === undefined ? [] : [command.endsWith('diff') ? '--at-a' : '--at', at]), ...more]
  const cwd = scratchDirectory()
  const result = await (command === 'snapshot shell' ? zkops(args, { input: 'ls\n' }) : zkopsInProcess(args, cwd))
  return { ...result, text: result.stdout + result.stderr }
}

describe.each(sampled(COMMANDS, 4))('%s', (command) => {
  test.each(['0x74', LATER])('says that the files end before %s', async (at) => {
    expect((await open(command, DATA, at)).text).toMatch(/the files end at 0x73\b.*, before /)
  })

  test('fails for a zxid beyond the files', async () => {
    expect((await open(command, DATA, '0x74')).exitCode).toBe(command === 'snapshot verify' ? 1 : 5)
  })

  test('reports missing logs', async () => {
    // Without --at, verify examines a file and not a tree.
    const at = command === 'snapshot verify' ? 'latest' : undefined
    expect((await open(command, isolatedCopy(DATA), at)).text).toContain('no logs found')
  })

  test('says that the backups end before a time', async () => {
    const repo = join(scratchDirectory(), 'repo')
    await backup('create', repo, DATA)
    expect((await open(command, repo, LATER)).text).toContain('the backups are current as of')
  })

  test('is quiet if the files reach the point', async () => {
    const { exitCode, text } = await open(command, DATA, '0x73')
    expect(exitCode, text).toBeLessThan(2)
    expect(text).not.toMatch(/files end|no logs found|possibly/)
  })
})

test.each(['snapshot build', 'snapshot convert'])('%s never calls an outdated tree lossless', async (command) => {
  const alone = isolatedCopy(DATA)
  const refused = (code: string) => ({ exitCode: 5, text: expect.stringContaining(`refused.${code}`) })
  const planned = (loss: string) => ({ exitCode: 0, text: expect.stringContaining(`loses: ${loss}`) })
  expect(await open(command, alone)).toMatchObject(refused('unknown-fact'))
  expect((await open(command, DATA, '0x74', '--json')).stdout).toContain('refused.not-reached')
  expect(await open(command, DATA, LATER)).toMatchObject(planned('possibly transactions after 0x73'))
  expect(await open(command, alone, undefined, '--log-dir', alone)).toMatchObject(planned('possibly'))
  expect(await open(command, DATA)).toMatchObject(planned('nothing'))
})
