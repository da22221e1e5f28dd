import { ChangeCommand } from '../cli/change-command.ts'
import { LIVE, liveContext, liveOptions } from '../cli/flags/live.ts'
import { SECRETS } from '../cli/flags/value.ts'
import { type EnteredLogin, LoginResolver } from '../cli/login-resolver.ts'
import { PIPES, ShellCommand } from '../cli/shell-command.ts'
import { isInteractive } from '../cli/terminal/read-lines.ts'
import { isChangeLine, SHELL_HELP, SHELL_VERBS, shellLine } from '../cli/words/shell-line.ts'
import { isLoginFlag, isTargetFlag, type Token, tokenize, wordsOf } from '../cli/words/tokens.ts'
import { addToHistory, readHistory } from '../operations/znode/shell/history.ts'
import { openShellSession, type ShellSession } from '../operations/znode/shell/session.ts'
import { printable } from '../render/common/style.ts'
import { ZkopsError } from '../support/errors.ts'
import { ZKCLI_SYNTAX } from '../support/shell-words.ts'
import { navigation } from '../znodes/navigation.ts'

const { execute, 'dry-run': dryRun } = ChangeCommand.baseFlags

export default class Shell extends ShellCommand {
  static override summary = 'Browse and change a running ensemble in an interactive shell.'
  static override description = [
    'Run the znode commands and the verbs of zkCli.sh in one session, with cd, history and completion of paths. Type "help" to list them. Each change shows its plan and asks, and "undo" reverts it. After a lost connection, the shell reconnects.',
    'The output of a command that reads can go to a program (|) or a file (>, >>). Commands can also be piped in. The exit code is then that of the first command that failed.',
  ].join('\n\n')
  static override examples = [
    {
      description: 'Run commands from a pipe; without one, the shell is interactive.',
      command: "printf 'cd /zookeeper\\nls -l\\n' | <%= config.bin %> <%= command.id %>",
    },
    {
      description: 'Preview the changes of a zkCli.sh script, through one address.',
      command: "echo 'create /draft 1' | <%= config.bin %> <%= command.id %> -c zk1 --dry-run",
    },
  ]
  static override related = ['znode ls', 'znode set', 'znode undo', 'snapshot shell']
  static override flags = { execute, 'dry-run': dryRun, ...PIPES, ...SECRETS, ...LIVE }
  protected override readonly jsonAlternative: string = '--json on a line of the shell'

  private session: ShellSession | undefined
  private targetName = ''
  /** Every command gets these flags. */
  private inheritedFlags: readonly Token[] = []
  private readonly position = navigation(() => this.session!.tree, SHELL_VERBS, ZKCLI_SYNTAX)

  async run(): Promise<void> {
    await this.connect(this.argv)
    if (isInteractive()) this.note('Type "help" to list the commands, and press Tab to complete a path.')
    await this.interpret({
      ...this.position,
      allowsPipes: this.argv.includes('--pipes'),
      isChange: (words) => isChangeLine(words, this.program),
      prompt: () => `${this.targetName} ${this.position.path()}`,
      evaluate: (words, signal) => this.evaluate(words, signal),
      history: isInteractive() ? readHistory() : [],
      remember: addToHistory,
      essential: ['cd', 'connect', 'addauth'],
    }).finally(() => this.session?.close())
  }

  /** If this fails, the shell keeps its session. */
  private async connect(argv: readonly string[], login?: EnteredLogin): Promise<void> {
    const { session: previousSession, targets: previousTargets } = this
    // The resolver is replaced first, because `parse` makes it announce the server that it finds.
    this.targets = new LoginResolver(login)
    try {
      const { flags } = await this.parse(Shell, [...argv])
      this.session = await openShellSession(await this.targets.live(liveOptions(flags)), liveContext(this.signal))
    } catch (error) {
      if (previousSession !== undefined) this.targets = previousTargets
      throw error
    }
    this.targetName = this.targets.shown!.name
    this.inheritedFlags = tokenize('shell', { ...Shell.baseFlags, ...Shell.flags }, argv)
    await previousSession?.close()
  }

  private flagsWithout(isDropped: (flag: string) => boolean): string[] {
    return wordsOf(this.inheritedFlags.filter(({ flag = '' }) => !isDropped(flag)))
  }

  private async evaluate(words: readonly string[], signal: AbortSignal): Promise<void> {
    const [verb, firstArg, secondArg] = words
    if (verb === 'help' && firstArg === undefined) return this.output.write(SHELL_HELP)
    if (verb === 'whoami') {
      const identities = await this.session!.identities()
      return this.output.write(identities.map((name) => `${printable(name)}\n`).join(''))
    }
    if (verb === 'addauth') return this.logIn(firstArg, secondArg)
    if (verb === 'connect' && firstArg !== undefined) {
      await this.connect([...this.flagsWithout(belongsToOldTarget), `--connect=${firstArg}`])
      return this.position.cd('/')
    }
    const line = await shellLine(words, { cwd: this.position.path(), flags: this.inheritedFlags }, this.program)
    const command = await this.program.create(line)
    await command.runInShell(signal, this.targets, this.redirection)
  }

  private async logIn(scheme: string | undefined, credentials = ''): Promise<void> {
    const [, user, typedPassword] = /^([^:]+)(?::(.*))?$/s.exec(credentials) ?? []
    if (user === undefined) throw new ZkopsError('usage', 'expected "addauth digest USER[:PASSWORD]"')
    const password = typedPassword ?? (await liveContext(this.signal).prompt(`Password for ${printable(user)}: `))
    // As in zkCli.sh, a digest login is added to the identity that the session has.
    const keptLogin = this.targets.hasDefaultLogin && scheme !== 'sasl' ? ['--host-credentials'] : []
    const argv = [...this.flagsWithout(isLoginFlag), ...keptLogin, `--auth-user=${user}`, `--auth-scheme=${scheme}`]
    await this.connect(argv, { user, password })
  }
}

/** The flags that "connect" drops. As in zkCli.sh, a password is not sent to the new servers. */
function belongsToOldTarget(flag: string): boolean {
  // The value of -c may be attached to it.
  const selectsServers = isTargetFlag(flag) || flag.startsWith('-c')
  const hasCredentials =
    isLoginFlag(flag) || ['--jaas', '--host-credentials', '--admin-auth-user', '--admin-password-file'].includes(flag)
  return selectsServers || flag === '--sudo' || hasCredentials
}
