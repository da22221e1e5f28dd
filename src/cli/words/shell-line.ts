/* Turns a line of "zkops shell" into a command with the shell's own flags. */

import { posix } from 'node:path'
import { ZkopsError } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import { findCommand } from '../../support/words/find-command.ts'
import { entriesOf, WORDS } from '../../support/words/table.ts'
import { isTargetFlag, type Token, tokenize, wordsOf } from './tokens.ts'
import { helpLine, type Translated, translate, type Vocabulary, withFlags } from './translate.ts'

/** Other commands assume that they have the process to themselves. */
const RUNS_IN_SHELL = /^(znode[: ]|ensemble[: ](status|metrics|connections|sessions|watches)|reconfig:show|help$)/
const BUILT_IN = ['cd', 'pwd', 'history', 'redo', 'connect', 'addauth', 'whoami', 'config', 'help', 'exit', 'quit']

export const SHELL_VERBS: readonly string[] = [
  ...BUILT_IN,
  ...entriesOf(WORDS).flatMap(([spelling, meaning]) =>
    typeof meaning === 'string' && RUNS_IN_SHELL.test(meaning) && !spelling.includes(' ') ? spelling : [],
  ),
].sort()

export const SHELL_HELP = `ls [-l] [-R] [PATH]    get [-s] PATH         stat PATH       getAcl PATH
tree [PATH]            find [PATH | GLOB]    grep REGEXP     du [PATH]
watch [-R] PATH        status                mntr            config

create PATH [VALUE]    set PATH VALUE        edit PATH       setAcl PATH ACL
rm [-r] PATH           cp SOURCE TARGET      undo

cd [PATH]              pwd                   history         redo NUMBER
connect HOST:PORT      addauth digest USER[:PASSWORD]        whoami     exit

Paths are relative to the current znode, and Tab completes them. In cp, a local
path begins with "file:". A change shows its plan and asks. Ctrl-C ends the
running command. For all flags of a command, type "help COMMAND".
`

export interface ShellState {
  readonly cwd: string
  /** The flags that the shell was started with. */
  readonly flags: readonly Token[]
}

/** Throws `usage` and `usage.unknown-command`. */
export async function shellLine(
  typed: readonly string[],
  { cwd, flags }: ShellState,
  vocabulary: Vocabulary,
): Promise<Translated> {
  const found = findCommand(vocabulary.ids, shellSpelling(typed))
  if (found.isHelp) return helpLine(found)

  const target = wordsOf(flags.filter(({ flag }) => isTargetFlag(flag) || flag === '--sudo'))
  const { id, argv } = await translate(found, vocabulary, { cwd, target })
  if (!RUNS_IN_SHELL.test(id)) {
    throw new ZkopsError('usage', `${found.name.join(' ')} does not run in the shell`, {
      hint: `Run: ${call('zkops', ...id.split(':'), ...withFlags(argv, target))}`,
    })
  }
  if (argv.some((word) => word === '-' || word === '--file=-')) {
    throw new ZkopsError('usage', 'cannot read a value from standard input in the shell', {
      hint: 'Pass the value, or --file FILE.',
    })
  }

  const known = (await vocabulary.syntaxOf(id)).flags
  const own = tokenize(id, known, argv).flatMap((token) =>
    id === 'znode:cp' ? withZnodePath(token, cwd) : token.words,
  )
  const isTaken = ({ flag = '' }: Token): boolean => (flag.startsWith('-c') ? 'connect' : flag.slice(2)) in known
  // A pasted command has its own target and login.
  const hasTarget = argv.some((word) => isTargetFlag(word.split('=', 1)[0]))
  const inherited = flags.filter(
    (token) => isTaken(token) && (!hasTarget || /^--(execute|dry-run)$/.test(token.flag ?? '')),
  )
  return { id, argv: withFlags(own, wordsOf(inherited)) }
}

/** Printed commands, such as an undo, can be pasted with their "zkops". The rest follows zkCli.sh. */
function shellSpelling(typed: readonly string[]): readonly string[] {
  const words = typed[0] === 'zkops' ? typed.slice(1) : typed
  if (words.join(' ') === 'config') return ['get', '/zookeeper/config']
  return words[0] === 'create' ? words.map((word) => (word === '-c' ? '--container' : word)) : words
}

function withZnodePath({ flag, words }: Token, cwd: string): readonly string[] {
  const path = words[0]!
  if (flag !== undefined || path === '' || /^\/|^[^/]*:/.test(path)) return words
  return [posix.join(cwd, /(^|\/)\.\.?$/.test(path) ? `${path}/` : path)]
}
