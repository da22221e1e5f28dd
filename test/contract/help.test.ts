import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { readCommands } from '../../scripts/docs/manifest.ts'
import { pageFile } from '../../scripts/docs/reference.ts'
import { helpPages } from '../../src/support/help-pages.ts'
import { manifestCommands } from '../helpers/cli/manifest.ts'
import { ROOT, zkops } from '../helpers/cli/run.ts'

const names = manifestCommands().map(({ words }) => words.join(' '))
const documented = readCommands(join(ROOT, 'oclif.manifest.json'))
const MAN = join(ROOT, 'dist/man')

test('every command lists related commands, and all of them exist', () => {
  const commands = manifestCommands()
  expect(commands.flatMap(({ related }) => related).filter((name) => !names.includes(name))).toEqual([])
  expect(commands.filter(({ related }) => related.length === 0)).toEqual([])
})

test('the metadata of a command names only its own arguments and flags', () => {
  expect(manifestCommands().filter(({ unknownInputs }) => unknownInputs.length > 0)).toEqual([])
})

test('help of a command names related ones, and the variables that it reads', async () => {
  const { stdout } = await zkops(['ensemble', 'status', '--help'])
  expect(stdout).toMatch(/ENVIRONMENT.*\n +ZKOPS_ENSEMBLE, [\s\S]*SEE ALSO\n.* health check\b/)
})

test('connection flags form one group in the help, the reference and the manual pages', {
  tags: ['slow'],
}, async () => {
  const isConnection = /^(connect|timeout|auth-.*|password-file|tls-.*)$/
  // A command on a member's files takes only an address, which is listed beside --member.
  const online = documented.filter(({ flags }) =>
    flags.some(({ name, summary }) => name === 'connect' && !summary.startsWith('Address of a member')),
  )
  const flags = online.flatMap((command) => command.flags).filter(({ name }) => isConnection.test(name))
  expect(new Set(flags.map(({ helpGroup }) => helpGroup))).toEqual(new Set(['CONNECTION']))
  expect((await zkops(['health', 'check', '--help'])).stdout).toMatch(/\n {2}Connection: .*--connect/)
  for (const topic of new Set(online.map(({ name }) => pageFile(name).slice(0, -'.md'.length)))) {
    const page = readFileSync(join(ROOT, `dist/docs/reference/${topic}.md`), 'utf8')
    const ungrouped = page.replace(/Connection flags(\*\*)?\n\n(\|.*\n)+/g, '')
    expect(page).toContain('| `-c, --connect ')
    expect(ungrouped).not.toMatch(/^\| `--(connect|timeout|tls-)/m)
    expect(readFileSync(join(MAN, topic === 'zkops' ? 'zkops.1' : `zkops-${topic}.1`), 'utf8')).toMatch(
      /^(.SH "CONNECTION FLAGS"|\\fBConnection flags\\fR)$/m,
    )
  }
})

describe('pages', () => {
  test('zkops help lists all of them', { tags: ['slow'] }, async () => {
    const { stdout } = await zkops(['help'])
    for (const { name } of helpPages(ROOT)) expect(stdout).toMatch(new RegExp(`^  ${name} `, 'm'))
  })

  test('docs/README.md links to every page, and is not a help page itself', () => {
    const index = readFileSync(join(ROOT, 'docs/README.md'), 'utf8')
    const files = helpPages(ROOT).map(({ name, isGuide }) => `${isGuide ? 'guides/' : ''}${name}.md`)
    expect(files.filter((file) => !index.includes(`](${file})`))).toEqual([])
    expect(files).not.toContain('README.md')
  })

  test.each(helpPages(ROOT).map(({ name }) => name))(
    '%s fits in 80 columns, except for commands',
    { tags: ['slow'] },
    async (name) => {
      const { exitCode, stdout } = await zkops(['help', name])
      expect(exitCode).toBe(0)
      const text = stdout.split('\n').filter((line) => !line.startsWith('    '))
      expect(text.filter((line) => line.length > 80 && line.trim().includes('  '))).toEqual([])
      expect(stdout).not.toMatch(/\]\(|\x1b|<!--/)
    },
  )

  test('follow the terminal width and the colour setting', { tags: ['slow'] }, async () => {
    const env = { OCLIF_COLUMNS: '60', NO_COLOR: undefined, FORCE_COLOR: '1' }
    const { stdout } = await zkops(['help', 'restore'], { env })
    expect(stdout).toContain('\x1b[1mBACK UP AND RESTORE TO A POINT IN TIME\x1b[22m')
    const plain = stdout.replace(/\x1b\[\d+m/g, '').split('\n')
    const longest = Math.max(...plain.filter((line) => !line.startsWith('    ')).map((line) => line.length))
    expect(longest).toBeGreaterThan(50)
    expect(longest).toBeLessThanOrEqual(60)
  })

  test('a topic of commands that has a page shows both', async () => {
    const { stdout } = await zkops(['help', 'roll'])
    expect(stdout).toMatch(/COMMANDS\n[\s\S]*roll restart[\s\S]*\nROLLS: /)
  })
})

test('every topic and help page has a manual page that groff accepts without warnings', { tags: ['slow'] }, () => {
  const files = readdirSync(MAN)
  const topics = new Set(manifestCommands().map(({ words }) => (words.length > 1 ? `zkops-${words[0]}.1` : 'zkops.1')))
  expect(files).toEqual(expect.arrayContaining([...topics, 'zkops-restore.7', 'zkops.yaml.5']))
  expect(files.length).toBe(topics.size + helpPages(ROOT).length)
  const { man } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { man: readonly string[] }
  expect(man).toEqual(files.map((file) => `dist/man/${file}`))
  const checked = spawnSync('groff', ['-man', '-Tutf8', '-wall', '-z', ...files.map((file) => join(MAN, file))])
  // minimal machines have no groff; the gate has
  if (checked.error === undefined || process.env.CI !== undefined) expect(String(checked.stderr)).toBe('')
})
