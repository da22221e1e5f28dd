/* The rules for the help page of every command in the manifest. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { type CommandDoc, readCommands } from '../../scripts/docs/manifest.ts'
import { pageFile } from '../../scripts/docs/reference.ts'
import { CommandPage } from '../../src/cli/command-help.ts'
import { loadConfig } from '../../src/cli/help.ts'
import { completionRequest } from '../../src/operations/meta/complete/request.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { ROOT, zkops } from '../helpers/cli/run.ts'

const commands = readCommands(join(ROOT, 'oclif.manifest.json'))
const manifest = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'))
const config = await loadConfig(ROOT)
const output = async (...args: string[]): Promise<string> => (await zkopsInProcess(args)).stdout
const pages = new Map<string, string>()
for (const { name } of commands) pages.set(name, await output(...name.split(' '), '--help'))

const GROUPS = ['Member', 'Connection', 'AdminServer', 'Global']
const HEADING = /^[A-Z][A-Z ]*[A-Z](?=$| \(zkops help)/gm
const squeezed = (text: string): string => text.replace(/\s+/g, ' ')

function sectionOf(page: string, heading: string): string {
  return new RegExp(`^${heading}\\n((?:(?: .*)?\\n)*)`, 'm').exec(`${page}\n`)?.[1]?.trimEnd() ?? ''
}

/** The commands as a user would copy them: the indented blocks below their descriptions. */
function shownExamples(page: string): readonly string[] {
  return sectionOf(page, 'EXAMPLES').match(/^ {4}.*(\n {4}.*)*/gm) ?? []
}

/** Bash prints a function in a canonical form, so this parses the commands without running them. */
function parsedByBash(lines: readonly string[]): readonly string[] {
  const input = lines.map((line) => `f() {\n${line}\n}\ndeclare -f f\n`).join('')
  const { status, stdout, stderr } = spawnSync('bash', { input, encoding: 'utf8' })
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
  return stdout.split(/^f \(\) \n/m).slice(1)
}

function render(id: string, maxWidth: number, changes: object = {}): string {
  const command = { ...config.findCommand(id, { must: true }), id: id.replaceAll(':', ' '), ...changes }
  return new CommandPage(command, config, { maxWidth, stripAnsi: true }).generate()
}

describe.each(commands.map((command) => [command.name, command] as const))('%s', (name, command) => {
  const page = pages.get(name)!
  const lines = page.split('\n')

  test('has a summary, a one-line usage, the description, examples, arguments and flags, in this order', () => {
    expect(lines.slice(0, 5)).toEqual([command.summary, '', 'USAGE', expect.stringContaining(`  zkops ${name} `), ''])
    expect(page.match(HEADING)!.join()).toMatch(
      /^USAGE,(DESCRIPTION,EXAMPLES|EXAMPLES,DESCRIPTION),(ARGUMENTS,)?([A-Z ]*FLAGS,)*SHARED FLAGS,(ENVIRONMENT,)?SEE ALSO/,
    )
    expect(squeezed(page)).toContain(squeezed(command.description))
    for (const { description } of command.args) expect(squeezed(page)).toContain(description)
  })

  test('shows its first example within 30 lines, and fits 80 columns', () => {
    const first = lines.indexOf(shownExamples(page)[0]!.split('\n')[0]!) + 1
    expect(first).toBeGreaterThan(0)
    expect(first).toBeLessThanOrEqual(30)
    const unbreakable = sectionOf(page, 'EXAMPLES').match(/^ {6}(--\S+ )?('[^']*'|\S+)( \\)?$/gm) ?? ['']
    expect(lines.filter((line) => line.length > 80 && !unbreakable.includes(line))).toEqual([])
  })

  test('describes each flag, or refers in one line to a page with the same text', async () => {
    const shared = sectionOf(page, 'SHARED FLAGS').split('\n')
    const pointers = shared.map((line) => /^ {2}(\w+): --.* \(zkops help (\S+)\)$/.exec(line)!.slice(1))
    expect(pointers.map(([group]) => group)).toEqual(GROUPS.filter((group) => page.includes(`\n  ${group}: --`)))
    expect(shared.flatMap((line) => lackingFlags(line, command))).toEqual([])
    for (const flag of command.flags) {
      const text = squeezed(flag.summary).replace(/\.$/, '')
      const label = new RegExp(`^  (-\\w, )?--(\\[no-\\])?${flag.name}( |$)`, 'm')
      const [group, topic] = pointers.find(([group]) => group!.toUpperCase() === flag.helpGroup) ?? []
      if (label.test(page.slice(page.search(/^[A-Z ]*FLAGS$/m)))) expect(squeezed(page)).toContain(text)
      else {
        expect(group, `--${flag.name} is not mentioned`).toBeDefined()
        const manual = readFileSync(join(ROOT, `dist/docs/${topic}.md`), 'utf8')
        const rows = manual.split(`## ${group} flags`)[1]!.split('\n## ')[0]!.split('\n')
        expect(rows.find((row) => new RegExp(`^\\| \`(-\\w, )?--${flag.name}[ \`]`).test(row))).toContain(text)
      }
    }
  })

  test('names only its own flags in the text of a flag or an argument', () => {
    const texts = [...command.flags.map(({ summary }) => summary), ...command.args.map((arg) => arg.description)]
    expect(texts.filter((text) => lackingFlags(text, command).length > 0)).toEqual([])
  })

  test('keeps every flag in its manual page and in completion', () => {
    const topic = pageFile(name).replace('.md', '')
    const roff = readFileSync(join(ROOT, 'dist/man', topic === 'zkops' ? 'zkops.1' : `zkops-${topic}.1`), 'utf8')
    const sections = roff.replaceAll('\\-', '-').split(/^\.SH /m)
    const manual = sections.filter((text) => text.startsWith(`"zkops ${name}"`) || /^"[A-Z ]+ FLAGS"/.test(text)).join()
    const completed = completionRequest(manifest, [...name.split(' '), '--'])
      .candidates.map(({ value }) => value)
      .join()
    for (const text of [manual, completed]) {
      const found = text.match(/--[a-z][a-z0-9-]*/g) ?? ['']
      expect(command.flags.map((flag) => `--${flag.name}`).filter((flag) => !found.includes(flag))).toEqual([])
    }
  })
})

/** The flags in a text that the command does not have. `ncdu -f` belongs to another program. */
function lackingFlags(text: string, { flags }: CommandDoc): readonly string[] {
  const names = flags.flatMap(({ name, char, allowNo }) => [`--${name}`, `-${char}`, allowNo && `--no-${name}`])
  const named = text.match(/(?<![\w-]|ncdu )(--[a-z][a-z0-9-]*|-[a-z]\b)/g) ?? []
  return named.filter((name) => !names.includes(name))
}

test('the median page has at most 50 lines', () => {
  const lengths = [...pages.values()].map((page) => page.split('\n').length - 1).sort((a, b) => a - b)
  expect(lengths[Math.floor(lengths.length / 2)]).toBeLessThanOrEqual(50)
})

test('a flag shows its default and its allowed values, and a required flag is in the usage', () => {
  const top = squeezed(pages.get('ensemble top')!)
  expect(top).toContain('Sort order of the members (default: id). Values: id, requests, latency,')
  expect(top).not.toContain('(default: )')
  expect(pages.get('log chop')).toContain('  zkops log chop [FILES...] --to-zxid <0x…> --output <dir> [FLAGS]\n')
})

test('the shared flags are described on their own page instead of on command pages', async () => {
  const page = await output('help', 'flags')
  const flags = ['--connect', '--timeout', '--tls-ca', '--admin-auth-user', '--json', '--log-level']
  for (const flag of flags) {
    expect(page).toMatch(new RegExp(`^(-\\w, )?${flag} `, 'm'))
    expect(pages.get('health check')).not.toMatch(new RegExp(`^  (-\\w, )?${flag} `, 'm'))
  }
})

test.each([
  ['backup create', '--timeout'],
  ['config generate', '--auth-user'],
  ['data repair', '--connect'],
  ['health certs', '--config'],
  ['health forecast', '--config'],
  ['inspect', '--config'],
  ['reconfig enable', '--auth-user'],
])('%s describes its own meaning of %s', (name, flag) => {
  expect(pages.get(name)).toMatch(new RegExp(`^  (-\\w, )?${flag} <`, 'm'))
})

describe('examples', () => {
  const written = commands.flatMap(({ examples }) => examples.map(({ command }) => command))

  test.each([40, 61, 80, 132])('mean the same to a shell when pasted from %i columns', (width) => {
    const shown = commands.flatMap(({ id }) => shownExamples(render(id, width)))
    expect(parsedByBash(shown)).toEqual(parsedByBash(written))
  })

  test('keep quotes, escapes and operators intact at every width', () => {
    const command = `printf '%s  %s\\n' "a \\" b" c\\ d | zkops explain --at='x  y'"z z" --json && echo "it's $(date +%F)"`
    const examples = [{ description: 'Explain a message.', command }]
    const widths = Array.from({ length: 100 }, (_, i) => 20 + i)
    const shown = widths.flatMap((width) => shownExamples(render('explain', width, { examples })))
    expect(parsedByBash(shown)).toEqual(parsedByBash(widths.map(() => command)))
  })

  test('precede a description that would push them off the first screen', () => {
    const page = render('explain', 80, { description: 'A long text. '.repeat(200) })
    expect(page.match(HEADING)!.slice(0, 3)).toEqual(['USAGE', 'EXAMPLES', 'DESCRIPTION'])
  })

  test('follow COLUMNS', async () => {
    const env = { OCLIF_COLUMNS: undefined, COLUMNS: '50' }
    const { stdout } = await zkops(['znode', 'restore', '--help'], { env })
    expect(stdout).toContain("\\\n      --at 'before delete /app/queue/item-0000000001' \\\n")
    expect(sectionOf(stdout, 'DESCRIPTION')).not.toMatch(/^.{51}/m)
  })
})

test('each command that restores data is in the table of the restore guide, and points to it', async () => {
  const guide = readFileSync(join(ROOT, 'docs/guides/restore.md'), 'utf8')
  const table = guide.split('## Which command?')[1]!.split('\n## ')[0]!
  const names = ['backup restore', 'snapshot build', 'znode restore', 'znode undo', 'data seed', 'recover plan']
  for (const name of [...names, 'recover apply']) {
    expect(table).toContain(`\`${name}`)
    expect(squeezed(pages.get(name)!)).toContain('"Which command?" in "zkops help restore"')
  }
  expect(squeezed(await output('recover', '--help'))).toContain('"Which command?" in "zkops help restore"')
})
