import { Config } from '@oclif/core/config'
import { Help } from '@oclif/core/help'
import { settings } from '@oclif/core/settings'
import { helpPages, readPage, titleOf } from '../support/help-pages.ts'
import { findCommand, HELP_FLAGS } from '../support/words/find-command.ts'
import { COMMON_WORDS } from '../support/words/table.ts'
import { CommandPage } from './command-help.ts'
import { CRONTAB } from './crontab.ts'
import { ENVIRONMENT } from './environment.ts'
import { EXIT_CODE_TABLE } from './exit-codes.ts'
import { DEFAULT_COLUMNS, terminalOf } from './terminal/terminal.ts'
import { translate, type Vocabulary } from './words/translate.ts'

const MIN_COLUMNS = 40
const CRON_HEADER = 'HEALTH CHECK FROM CRON: crontab -e (zkops help monitoring)'

/** oclif's help, collected as text instead of printed, with our layout for commands and our pages. */
class TextHelp extends Help {
  protected override CommandHelpClass = CommandPage
  text = ''

  protected override log(...args: string[]): void {
    this.text += `${args.join(' ')}\n`
  }

  protected override async showRootHelp(): Promise<void> {
    await super.showRootHelp()
    const pages = helpPages(this.config.root).map((page) => ({ ...page, title: titleOf(readPage(page)) }))
    const guides = pages.filter((page) => page.isGuide)
    const references = pages.filter((page) => !page.isGuide)

    this.log(this.section('SHORT FORMS', `${this.wrap(COMMON_WORDS)}\nFor the rest, see "zkops help words".`))
    this.log('')
    this.log([this.section(CRON_HEADER, '').trimEnd(), ...CRONTAB].join('\n    '))
    this.log('')
    this.log(this.list('GUIDES: zkops help NAME', guides))
    this.log('')
    this.log(this.list('REFERENCE: zkops help NAME', references))
    this.log('')
  }

  private list(header: string, pages: readonly { name: string; title: string | undefined }[]): string {
    const entries = pages.map(({ name, title }) => [name, title])
    return this.section(header, this.renderList(entries, { indentation: 2, stripAnsi: this.opts.stripAnsi ?? false }))
  }
}

/** oclif's full configuration: all commands and topics of the manifest. */
export async function loadConfig(root: string): Promise<Config> {
  settings.enableAutoTranspile = false
  // Without SHELL, oclif looks the user up, which fails for a container's arbitrary user id.
  process.env.SHELL ??= '/bin/sh'
  return Config.load({ root })
}

/**
 * Returns the help of the command or topic that `words` name, or the full lists if `words` is empty.
 * Throws `usage.unknown-command` with a suggestion when there is no such command.
 */
export async function helpText(root: string, vocabulary: Vocabulary, words: readonly string[]): Promise<string> {
  const match = findCommand(vocabulary.ids, [...words.filter((word) => !HELP_FLAGS.includes(word)), '--help'])
  const { id, advice, rest } = match
  const isUnknown = !vocabulary.ids.includes(id) && rest.some((word) => !word.startsWith('-'))
  // The translation throws the error that the line would get without --help.
  if (isUnknown || advice !== undefined) await translate(match, vocabulary)

  const config = await loadConfig(root)
  const command = config.findCommand(id)
  const { width = DEFAULT_COLUMNS } = terminalOf(process.stdout, { color: true })
  const help = new TextHelp(config, { maxWidth: Math.max(MIN_COLUMNS, width) })
  // showHelp() treats the word "help" specially, so it cannot show the help command's own page.
  if (command !== undefined) await help.showCommandHelp(command)
  else await help.showHelp(id === '' ? [] : [id])
  return help.text
}

/** Help topics that consist of one table, with one entry per line. */
export const TABLES: Readonly<Record<string, () => string>> = {
  'exit-codes': () => EXIT_CODE_TABLE.map(([code, meaning]) => `${String(code).padStart(3)}  ${meaning}\n`).join(''),
  environment: () => {
    const width = Math.max(...ENVIRONMENT.map(({ name }) => name.length))
    return ENVIRONMENT.map(({ name, description }) => `${name.padEnd(width)}  ${description}\n`).join('')
  },
}

/** Returns undefined if the topic has no page. */
export function pageMarkdown(root: string, topic: string): string | undefined {
  const page = helpPages(root).find(({ name }) => name === topic)
  return page === undefined ? undefined : readPage(page)
}
