import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { checkPath, parseZnodePath } from '../../support/znode-path.ts'
import { ACCEPT_LOSS, requireConfirmation } from './accept-loss.ts'
import { accept, directoryFlag, type FlagValues, fileFlag, juteMaxbuffer } from './common.ts'
import { MEMBER } from './input.ts'
import { LIVE, RATE } from './live.ts'
import { TREE_FILES } from './tree.ts'

/** Parses a znode path and checks that a server would accept it. Throws `usage`. */
export async function parseWritablePath(input: string): Promise<string> {
  const path = parseZnodePath(input)
  checkPath(path)
  return path
}

/** Unlike read-only commands, these commands have no default path. */
export const ZNODE_PATH = Args.string({ description: 'znode path', required: true, parse: parseWritablePath })

export const VALUE_ARG = Args.string({ description: 'value as text, or - for standard input' })

export const VALUE = {
  data: Flags.string({ summary: 'Value, in place of the argument. It may start with "-".', helpValue: '<text>' }),
  file: fileFlag({ summary: 'File with the value, or - for standard input.' }),
  null: Flags.boolean({ summary: 'Write null data, which differs from empty data.' }),
}

export const IF_VERSION = Flags.integer({ summary: 'Data version that the znode must have.', helpValue: '<n>' })

export const onConflict = Flags.option({
  summary: 'Policy for znodes that exist with another value or ACL.',
  options: ['refuse', 'skip', 'overwrite'] as const,
})

/** Every change can also be refused for the servers that it has reached. */
export const acceptForChange = <const Name extends string>(...options: Name[]) =>
  accept<Name | 'wrong-ensemble' | 'split-off'>(...options, 'wrong-ensemble', 'split-off')

export const CONFIRM = {
  confirm: { ...ACCEPT_LOSS.confirm, summary: 'The znode path again, as confirmation.', helpValue: '<path>' },
}

/** Throws `usage` if --confirm names another path, or is missing although the flags in `requiredBy` need it. */
export function checkConfirmedPath(confirmedPath: string | undefined, path: string, requiredBy?: string): void {
  if (confirmedPath === undefined && requiredBy === undefined) return
  requireConfirmation(requiredBy ?? 'this change', confirmedPath?.replace(/(?<=.)\/$/, ''), path)
}

export const ZNODE_CHANGE = { ...RATE, 'jute-maxbuffer': juteMaxbuffer, ...LIVE }

export type ChangeFlags = FlagValues<typeof ZNODE_CHANGE> & { readonly accept?: readonly string[] | undefined }

// --config selects the running ensemble in these commands, so --from takes the zoo.cfg of the source.
const { config: _config, ...SOURCE_TREE } = TREE_FILES

/** The files that a subtree is read from. */
export const FROM = {
  from: directoryFlag({ summary: 'Data directory, snapshot or zoo.cfg to read the znodes from.', helpGroup: 'TREE' }),
  member: {
    ...MEMBER.member,
    helpGroup: 'TREE',
    summary: 'Member whose files are read, in place of --from.',
    exclusive: ['config'],
  },
  ...SOURCE_TREE,
}
