/* Words whose command depends on a flag or an argument. Each function returns the line for that command, if it applies. */

import { existsSync } from 'node:fs'
import { resolveMeaning } from '../../support/words/find-command.ts'
import { addressIn } from './addresses.ts'
import { type Line, offlineCommand } from './arguments.ts'
import { withValue } from './placeholders.ts'
import { argumentsOf, wordsOf } from './tokens.ts'

/** The line for the command that a flag selects, as in "get -w". If several do, "reconfig add" wins. */
export function redirectByFlag({ tokens }: Line, ids: readonly string[]): Line | undefined {
  const candidates = tokens.flatMap((token) => {
    const { id, implied } = resolveMeaning(ids, token.meaning ?? '')
    const namesCommand = id !== ''
    if (!namesCommand) return []
    return [{ id, implied: withValue(implied, token), tokens: tokens.filter((other) => other !== token) }]
  })
  return candidates.find(({ id }) => id === 'reconfig:add') ?? candidates[0]
}

/** Without a command, the topic "config" shows the settings. */
export function bareConfig(line: Line): Line | undefined {
  const isBare = line.id === 'config' && argumentsOf(line.tokens).length === 0
  return isBare ? { ...line, id: 'ensemble:metrics', implied: ['--settings'] } : undefined
}

/** The line for the command that the arguments select. */
export function redirectByArguments(line: Line, name: readonly string[]): Line | undefined {
  const word = name.join(' ')
  const args = wordsOf(argumentsOf(line.tokens))
  const startsWithPath = args[0]?.startsWith('/') === true
  // Without a path, "stat" is the four-letter command.
  if (word === 'stat' && (args.length === 0 || addressIn(line) !== undefined)) {
    return { ...line, id: 'ensemble:metrics', implied: ['--command=stat', '--here'] }
  }
  if (word === 'diff' || word === 'compare') return comparison(line, args)
  if (word === 'history' && startsWithPath) return { ...line, id: 'log:history' }
  if (word === 'remove' && startsWithPath) return { ...line, id: 'znode:rm' }
  const id = offlineCommand(line)
  return id === undefined ? undefined : { ...line, id }
}

/** Without arguments, the members are compared. Two paths that are not local files are subtrees of the ensemble. */
function comparison(line: Line, args: readonly string[]): Line | undefined {
  if (args.length === 0) return { ...line, id: 'ensemble:divergence' }
  const areZnodes = args.length === 2 && args.every((path) => path.startsWith('/') && !existsSync(path))
  return areZnodes ? { ...line, implied: ['live', 'live', '--path={1}', '--path-b={2}'] } : undefined
}
