import { Config } from '@oclif/core/config'
import { Help } from '@oclif/core/help'
import { settings } from '@oclif/core/settings'
import { didYouMean } from '../support/did-you-mean.ts'
import { ZkopsError } from '../support/errors.ts'
import { helpPages, readPage, titleOf } from '../support/help-pages.ts'
import { CommandPage } from './command-help.ts'
import { CRONTAB } from './crontab.ts'
import { ENVIRONMENT } from './environment.ts'
import { EXIT_CODE_TABLE } from './exit-codes.ts'
import { findCommand } from './find-command.ts'
import { terminalOf } from './terminal/terminal.ts'

const COMMON_TASKS: Readonly<Record<string, string>> = {
  'Generate zoo.cfg from a hardware profile (see zkops help first-ensemble)':
    'config generate --profile medium --server 1=a 2=b 3=c --output conf',
  'Save an ensemble as zkops.yaml (see zkops help targets)': 'init ssh://zk1 --sudo',
  'Add a member (see zkops help add-a-member)': 'reconfig add server.4=zk4 --install',
  'Perform a rolling restart': 'roll restart -c ssh://zk1 --sudo',
  'Dump a transaction log': 'log dump /var/lib/zookeeper/version-2/log.1',
  'Check the logs, snapshots and epoch files of a server': 'data doctor --sudo',
  'Repair the data files of a server that does not start': 'data repair --sudo',
  'Check health': 'health check --connect zk1:2181,zk2:2181,zk3:2181',
  'Find the cause of an outage or a failed start': 'diagnose --sudo',
  'Back up a member': 'backup create --repo /backup/zk',
  'Restore to a point in time': 'snapshot build /var/lib/zookeeper --at 2h --output restored',
  'Find who deleted a znode': 'log history /app/config',
  'See what applications keep in the tree': 'inspect --connect zk1:2181',
}

const CRON_TASK = 'Check health from cron: add to "crontab -e" (see zkops help monitoring)'

/** oclif's help, collected as text instead of printed, with our layout for commands and our pages. */
class TextHelp extends Help {
  protected override CommandHelpClass = CommandPage
  text = ''

  protected override log(...args: string[]): void {
    this.text += `${args.join(' ')}\n`
  }

  override formatRoot(): string {
    const [about, ...rest] = super.formatRoot().split('\n\n')
    const tasks = Object.entries(COMMON_TASKS).map(([task, command]) => `${task}\n  $ zkops ${command}`)
    const common = this.section('COMMON TASKS', [...tasks, CRON_TASK].join('\n'))
    return [about, [common, ...CRONTAB.map((line) => `    ${line}`)].join('\n'), ...rest].join('\n\n')
  }

  protected override async showRootHelp(): Promise<void> {
    await super.showRootHelp()
    const pages = helpPages(this.config.root).map((page) => ({ ...page, title: titleOf(readPage(page)) }))
    const pageEntries = (isGuide: boolean) =>
      pages.filter((page) => page.isGuide === isGuide).map(({ name, title }) => [name, title])
    this.log(this.list('GUIDES: zkops help NAME', pageEntries(true)))
    this.log('')
    this.log(this.list('REFERENCE: zkops help NAME', pageEntries(false)))
    this.log('')
  }

  private list(header: string, entries: (string | undefined)[][]): string {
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
 * Returns the help of the command or topic that `words` name, or the root help if `words` is empty.
 * Throws `usage.unknown-command` with a suggestion when there is no such command.
 */
export async function helpText(config: Config, words: readonly string[]): Promise<string> {
  const id = findCommand((id) => config.commandIDs.includes(id), words).id ?? words.join(':')
  const command = config.findCommand(id)
  if (id !== '' && command === undefined && config.findTopic(id) === undefined) throw unknownCommand(config, words)
  const help = new TextHelp(config, { maxWidth: Math.max(40, terminalOf(process.stdout, { color: true }).width ?? 80) })
  // showHelp() treats the word "help" specially, so it cannot show the help command's own page.
  if (command !== undefined) await help.showCommandHelp(command)
  else await help.showHelp(id === '' ? [] : [id])
  return help.text
}

function unknownCommand(config: Config, argv: readonly string[]): ZkopsError {
  const firstFlag = argv.findIndex((word) => word.startsWith('-'))
  const words = argv.slice(0, firstFlag === -1 ? argv.length : firstFlag)
  if (words.length === 0 || (firstFlag !== -1 && config.findTopic(words.join(':')) !== undefined)) {
    const topic = ['zkops', ...words].join(' ')
    return new ZkopsError('usage', `${topic} has no flag ${argv[words.length]}`, { hint: `See ${topic} --help.` })
  }
  return new ZkopsError('usage.unknown-command', `zkops has no command "${words.join(' ')}"`, {
    hint: suggestion(config, words),
  })
}

/** Suggests the commands that the user typed without their topic, or else the one with the nearest spelling. */
function suggestion(config: Config, words: readonly string[]): string {
  const first = words[0]!
  if (first === 'cron') return 'Run "zkops health check --changes" from cron: see "zkops help monitoring".'
  if (first === 'doctor') {
    return 'To find why a server fails, run "zkops diagnose LOG" or "zkops diagnose --collect". To check its data files, run "zkops data doctor DIR".'
  }
  if (/^znode (cp|mv|copy|move|rename)\b/.test(words.join(' '))) {
    return 'Copy with "zkops znode export SOURCE -o - | zkops znode import - --to TARGET --execute". For a move, then use "zkops znode rm".'
  }
  const known = [...config.commandIDs, ...config.topics.map((topic) => topic.name)].map((id) => id.replaceAll(':', ' '))
  const suffixMatches = known.includes(first)
    ? []
    : [...new Set(known)].filter((name) => name.endsWith(` ${first}`)).sort()
  if (suffixMatches.length > 0) return `Did you mean ${suffixMatches.map((name) => `zkops ${name}`).join(' or ')}?`
  const nearest =
    didYouMean(words.join(' '), known) ?? didYouMean(words.slice(0, 2).join(' '), known) ?? didYouMean(first, known)
  return nearest === undefined ? 'See zkops --help.' : `Did you mean zkops ${nearest}?`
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
