import type { Command } from '@oclif/core/command'
import { CommandHelp } from '@oclif/core/help'
import { ZkopsCommand } from './base-command.ts'
import { environmentOf } from './environment.ts'
import { MEMBER } from './flags/input.ts'
import { LIVE } from './flags/live.ts'

type Flag = Command.Flag.Cached
type Row = readonly [label: string, text: string]
type Section = readonly [header: string, lines: readonly string[]]
type FlagDescription = Pick<Flag, 'name' | 'summary' | 'helpGroup'>

const SHARED_FLAGS = [MEMBER, LIVE, ZkopsCommand.baseFlags].flatMap(Object.entries<Partial<FlagDescription>>)
export const SHARED_GROUPS = ['Member', 'Connection', 'AdminServer', 'Global'] as const
/** If the description is longer than this, the examples come first, so that they begin on the first screen. */
const MAX_DESCRIPTION_LINES = 20
const MAX_LABEL_WIDTH = 22
/** On a narrow terminal, a label takes at most a third of the line. */
const MIN_LABELS_PER_LINE = 3
const INDENT = 2
const COLUMN_GAP = 2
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
    SHARED_FLAGS.some(([key, flag]) => key === name && flag.summary === summary && flag.helpGroup === helpGroup)
  )
}

/** A command's help page, below its summary. */
export class CommandPage extends CommandHelp {
  override generate(): string {
    const sections = this.pageSections()
      .filter(([, lines]) => lines.length > 0)
      .map(([header, lines]) => this.section(header, lines.join('\n')))

    // The crontab bypasses section(), which would wrap its lines.
    const crontab = (this.command.crontab ?? []) as readonly string[]
    if (crontab.length > 0) {
      const header = this.section('CRONTAB (crontab -e)', '').trimEnd()
      sections.splice(SECTIONS_BEFORE_CRONTAB, 0, [header, ...crontab].join('\n  '))
    }
    return sections.join('\n\n')
  }

  private pageSections(): Section[] {
    const { id, flags, related } = this.command
    const ownFlags = Object.values(flags).filter((flag) => !isShared(flag))
    const requiredFlags = ownFlags.filter(({ required }) => required)
    const argumentRows = this.argumentRows()
    const usage = [id, ...argumentRows.map(([label]) => label), ...requiredFlags.map(flagUsage)]
    return [
      ['USAGE', [`zkops ${usage.join(' ')} [FLAGS]`]],
      ...this.introSections(),
      ['ARGUMENTS', this.rows(argumentRows)],
      ...this.flagSections(ownFlags),
      ['SHARED FLAGS', SHARED_GROUPS.flatMap((group) => this.groupLine(group))],
      ['ENVIRONMENT (zkops help environment)', this.list(this.variableNames())],
      ['SEE ALSO', this.list(related as string[])],
    ]
  }

  private argumentRows(): Row[] {
    const args = Object.values(this.command.args)
    return args.map((arg, i) => {
      const isRepeatable = this.command.strict === false && i === args.length - 1
      const name = arg.name.toUpperCase() + (isRepeatable ? '...' : '')
      return [arg.required ? name : `[${name}]`, withDefaultAndChoices(arg.description, arg)]
    })
  }

  private introSections(): Section[] {
    const descriptionLines = this.wrap(this.command.description ?? '').split('\n')
    const description: Section = ['DESCRIPTION', descriptionLines]
    const examples: Section = ['EXAMPLES', this.exampleLines()]
    return descriptionLines.length > MAX_DESCRIPTION_LINES ? [examples, description] : [description, examples]
  }

  private exampleLines(): string[] {
    const examples = this.command.examples as { description: string; command: string }[]
    return examples.flatMap(({ description, command }) => {
      const words = this.render(command).match(SHELL_WORD)!
      const continuedLines = this.fill(words, EXAMPLE_MARGIN).join(' \\\n    ')
      return [this.wrap(description), `  ${continuedLines}`]
    })
  }

  /** Omits the variables of the member flags, which the page about those flags names. */
  private variableNames(): string[] {
    const { flags } = this.command
    const flagNames = Object.keys(flags).filter((name) => flags[name]!.helpGroup !== 'MEMBER')
    return environmentOf(flagNames).map(({ name }) => name)
  }

  private flagSections(flags: readonly Flag[]): Section[] {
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
    const names = [...new Set(['json', ...SHARED_FLAGS.map(([name]) => name)])].filter((name) => {
      const flag = this.command.flags[name]
      return flag?.helpGroup === group.toUpperCase() && isShared(flag)
    })
    const reservedWidth = `  ${group}:  ... (zkops help flags)`.length
    const labels = names.map((name) => `--${name}`)
    const [firstLine, secondLine] = this.list(labels, reservedWidth)
    if (firstLine === undefined) return []
    return [`${group}: ${firstLine}${secondLine === undefined ? '' : ' ...'} (zkops help flags)`]
  }

  /** Formats two columns. A wide label gets its own line, so that it does not narrow the description column. */
  private rows(rows: readonly Row[]): string[] {
    const limit = Math.min(MAX_LABEL_WIDTH, this.opts.maxWidth / MIN_LABELS_PER_LINE)
    const labelWidths = rows.map(([label]) => label.length).filter((width) => width <= limit)
    const column = Math.max(INDENT, ...labelWidths) + COLUMN_GAP
    return rows.map(([label, text]) => {
      const body = this.indent(this.wrap(text, column + INDENT), column)
      return label.length > limit ? `${label}\n${body}` : label + body.slice(label.length)
    })
  }

  private list(items: readonly string[], margin: number = INDENT): string[] {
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

/** Adds the default of a flag or argument to its help, and the allowed values unless the text names them all. */
function withDefaultAndChoices(text: string = '', input: object): string {
  const { options, default: defaultValue = '' } = input as { options?: readonly string[]; default?: unknown }
  const words = text.split(/[^\w-]+/)
  const choices = options?.some((option) => !words.includes(option)) ? ` Values: ${options.join(', ')}.` : ''
  if (defaultValue === '') return text + choices
  // The default goes before the final period, if there is one.
  return text.replace(/\.?$/, (period) => ` (default: ${defaultValue})${period}`) + choices
}
