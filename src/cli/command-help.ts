import type { Command } from '@oclif/core/command'
import { CommandHelp } from '@oclif/core/help'
import { ZkopsCommand } from './base-command.ts'
import { environmentOf } from './environment.ts'
import { MEMBER } from './flags/input.ts'
import { LIVE } from './flags/live.ts'

type Flag = Command.Flag.Cached
type Row = readonly [label: string, text: string]
type FlagDescription = Pick<Flag, 'name' | 'summary' | 'helpGroup'>

const SHARED = [MEMBER, LIVE, ZkopsCommand.baseFlags].flatMap(Object.entries<Partial<FlagDescription>>)
export const SHARED_GROUPS = ['Member', 'Connection', 'AdminServer', 'Global'] as const
/** If the description is longer than this, the examples come first, so that they begin on the first screen. */
const MAX_DESCRIPTION_LINES = 20
const MAX_LABEL_WIDTH = 22
/** The columns that the indentation and the line continuation of an example take. */
const EXAMPLE_MARGIN = 8
/** Usage, description and examples. */
const SECTIONS_BEFORE_CRONTAB = 3
/** Smaller flag groups get no heading of their own. */
const MIN_GROUP_SIZE = 5
/** Listed last. */
const RARE_FLAGS = ['time-zone', 'jute-maxbuffer']
/** A shell word, including its quoted parts. A long flag is kept together with its value. */
const SHELL_WORD = /(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*"|(?<= --[\w-]+) (?![-|&]))+/gs

/** Whether `zkops help flags` describes the flag. A flag with a different help text is listed on its command's page. */
export function isShared({ name, summary, helpGroup }: FlagDescription): boolean {
  return (
    name === 'json' ||
    SHARED.some(([key, flag]) => key === name && flag.summary === summary && flag.helpGroup === helpGroup)
  )
}

/** A command's help page, below its summary. */
export class CommandPage extends CommandHelp {
  override generate(): string {
    const { id, args, flags, strict, description = '', examples, related } = this.command
    const own = Object.values(flags).filter((flag) => !isShared(flag))
    const argRows = Object.values(args).map((arg, i, all) => {
      const name = arg.name.toUpperCase() + (strict === false && i === all.length - 1 ? '...' : '')
      return [arg.required ? name : `[${name}]`, withDefaultAndChoices(arg.description, arg)] as const
    })
    const usage = [id, ...argRows.map(([name]) => name), ...own.filter(({ required }) => required).map(flagUsage)]

    const paragraphs = this.wrap(description).split('\n')
    const exampleLines = (examples as { description: string; command: string }[]).flatMap((example) => [
      this.wrap(example.description),
      `  ${this.fill(this.render(example.command).match(SHELL_WORD)!, EXAMPLE_MARGIN).join(' \\\n    ')}`,
    ])
    const introSections = Object.entries({ DESCRIPTION: paragraphs, EXAMPLES: exampleLines })

    // The page about the member flags names their variables.
    const flagNames = Object.keys(flags).filter((name) => flags[name]!.helpGroup !== 'MEMBER')
    const variables = environmentOf(flagNames).map(({ name }) => name)
    const sections: [string, string[]][] = [
      ['USAGE', [`zkops ${usage.join(' ')} [FLAGS]`]],
      ...(paragraphs.length > MAX_DESCRIPTION_LINES ? introSections.reverse() : introSections),
      ['ARGUMENTS', this.rows(argRows)],
      ...this.flagSections(own),
      ['SHARED FLAGS', SHARED_GROUPS.flatMap((group) => this.groupLine(group))],
      ['ENVIRONMENT (zkops help environment)', this.list(variables)],
      ['SEE ALSO', this.list(related as string[])],
    ]

    const renderedSections = sections.flatMap(([name, lines]) =>
      lines.length ? this.section(name, lines.join('\n')) : [],
    )
    const crontab = (this.command.crontab ?? []) as readonly string[]
    if (crontab.length > 0) {
      renderedSections.splice(
        SECTIONS_BEFORE_CRONTAB,
        0,
        [this.section('CRONTAB (crontab -e)', '').trimEnd(), ...crontab].join('\n  '),
      )
    }
    return renderedSections.join('\n\n')
  }

  private flagSections(flags: readonly Flag[]): [string, string[]][] {
    const sections: Record<string, Row[]> = { FLAGS: [] }
    for (const flag of flags.toSorted((a, b) => flagRank(a) - flagRank(b))) {
      const isLarge = flags.filter(({ helpGroup }) => helpGroup === flag.helpGroup).length >= MIN_GROUP_SIZE
      const header = flag.helpGroup !== undefined && isLarge ? `${flag.helpGroup} FLAGS` : 'FLAGS'
      const label = (flag.char ? `-${flag.char}, ` : '') + flagUsage(flag)
      sections[header] = [...(sections[header] ?? []), [label, withDefaultAndChoices(flag.summary, flag)]]
    }
    return Object.entries(sections).map(([header, rows]) => [header, this.rows(rows)])
  }

  /** Lists as many of the group's flags as fit on one line. */
  private groupLine(group: string): string[] {
    const names = [...new Set(['json', ...SHARED.map(([name]) => name)])].filter((name) => {
      const flag = this.command.flags[name]
      return flag?.helpGroup === group.toUpperCase() && isShared(flag)
    })
    const [first, more] = this.list(
      names.map((name) => `--${name}`),
      `  ${group}:  ... (zkops help flags)`.length,
    )
    if (first === undefined) return []
    return [`${group}: ${first}${more === undefined ? '' : ' ...'} (zkops help flags)`]
  }

  /** Formats two columns. A wide label gets its own line, so that it does not narrow the description column. */
  private rows(rows: readonly Row[]): string[] {
    const limit = Math.min(MAX_LABEL_WIDTH, this.opts.maxWidth / 3)
    const column = Math.max(2, ...rows.map(([label]) => label.length).filter((width) => width <= limit)) + 2
    return rows.map(([label, text]) => {
      const body = this.indent(this.wrap(text, column + 2), column)
      return label.length > limit ? `${label}\n${body}` : label + body.slice(label.length)
    })
  }

  private list(items: readonly string[], margin: number = 2): string[] {
    return this.fill(
      items.map((item, i) => (i < items.length - 1 ? `${item},` : item)),
      margin,
    )
  }

  /** Fills lines with words, and never splits one. */
  private fill(words: readonly string[], margin: number): string[] {
    const lines: string[] = []
    for (const word of words) {
      const joined = `${lines.at(-1)} ${word}`
      if (lines.length > 0 && joined.length <= this.opts.maxWidth - margin) lines[lines.length - 1] = joined
      else lines.push(word)
    }
    return lines
  }
}

/** The flags of the command itself come first, then those of every change, then the rare ones. */
function flagRank({ name, helpGroup }: Flag): number {
  if (RARE_FLAGS.includes(name)) return 2
  return helpGroup === 'CHANGE' ? 1 : 0
}

function flagUsage(flag: Flag): string {
  if (flag.type === 'boolean') return `--${flag.allowNo ? '[no-]' : ''}${flag.name}`
  return `--${flag.name} ${flag.helpValue ?? '<value>'}${flag.multiple ? '...' : ''}`
}

function withDefaultAndChoices(text: string = '', input: object): string {
  const { options, default: value = '' } = input as { options?: readonly string[]; default?: unknown }
  const words = text.split(/[^\w-]+/)
  const choices = options?.some((option) => !words.includes(option)) ? ` Values: ${options.join(', ')}.` : ''
  return (value === '' ? text : text.replace(/\.?$/, (stop) => ` (default: ${value})${stop}`)) + choices
}
