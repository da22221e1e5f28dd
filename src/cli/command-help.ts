import { CommandHelp } from '@oclif/core/help'
import { environmentOf } from './environment.ts'
import {
  type Flag,
  flagRowsByHeader,
  flagUsage,
  isShared,
  type Row,
  SHARED_GROUPS,
  sharedFlagNames,
  withDefaultAndChoices,
} from './flag-help.ts'

type Section = readonly [header: string, lines: readonly string[]]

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
/** A shell word, including its quoted parts. A long flag is kept together with its value. */
const SHELL_WORD = /(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*"|(?<= --[\w-]+) (?![-|&]))+/gs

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
      ['ARGUMENTS', this.twoColumns(argumentRows)],
      ...this.flagSections(ownFlags),
      ['SHARED FLAGS', SHARED_GROUPS.flatMap((group) => this.sharedFlagsLine(group))],
      ['ENVIRONMENT (zkops help environment)', this.commaList(this.variableNames())],
      ['SEE ALSO', this.commaList(related as string[])],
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
      const continuedLines = fillLines(words, this.opts.maxWidth - EXAMPLE_MARGIN).join(' \\\n    ')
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
    return Object.entries(flagRowsByHeader(flags)).map(([header, rows]) => [header, this.twoColumns(rows)])
  }

  /** Lists as many of the group's flags as fit on one line. */
  private sharedFlagsLine(group: string): string[] {
    const names = sharedFlagNames(this.command.flags, group)
    const reservedWidth = `  ${group}:  ... (zkops help flags)`.length
    const labels = names.map((name) => `--${name}`)
    const [firstLine, secondLine] = this.commaList(labels, reservedWidth)
    if (firstLine === undefined) return []
    return [`${group}: ${firstLine}${secondLine === undefined ? '' : ' ...'} (zkops help flags)`]
  }

  /** Formats two columns. A wide label gets its own line, so that it does not narrow the description column. */
  private twoColumns(rows: readonly Row[]): string[] {
    const limit = Math.min(MAX_LABEL_WIDTH, this.opts.maxWidth / MIN_LABELS_PER_LINE)
    const labelWidths = rows.map(([label]) => label.length).filter((width) => width <= limit)
    const column = Math.max(INDENT, ...labelWidths) + COLUMN_GAP
    return rows.map(([label, text]) => {
      const body = this.indent(this.wrap(text, column + INDENT), column)
      return label.length > limit ? `${label}\n${body}` : label + body.slice(label.length)
    })
  }

  private commaList(items: readonly string[], margin: number = INDENT): string[] {
    const words = items.map((item, i) => (i < items.length - 1 ? `${item},` : item))
    return fillLines(words, this.opts.maxWidth - margin)
  }
}

/** Fills lines with words, and never splits one. */
function fillLines(words: readonly string[], width: number): string[] {
  const lines: string[] = []
  for (const word of words) {
    const lastLine = lines.at(-1)
    const fitsOnLastLine = lastLine !== undefined && `${lastLine} ${word}`.length <= width
    if (fitsOnLastLine) lines[lines.length - 1] = `${lastLine} ${word}`
    else lines.push(word)
  }
  return lines
}
