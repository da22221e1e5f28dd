/* Lists the znodes that would be lost if a member's data were discarded, and the commands that save them. */

import { directoryArguments } from '../../../datadir/disk-full.ts'
import type { Finding } from '../../../support/finding.ts'
import { plural } from '../../../support/plural.ts'
import { quoted } from '../../../support/shell-words.ts'
import { commonAncestor } from '../../../support/znode-path.ts'
import type { ComparedMember } from '../compare.ts'
import { compareFinding } from '../findings.ts'
import type { MemberTree } from '../member-tree.ts'

const NAMED_PATHS = 5
const LISTED_PATHS = 1000

export function exclusiveFinding(
  { directory }: ComparedMember,
  index: number,
  paths: readonly string[],
  tree: MemberTree,
): Finding {
  const sorted = paths.toSorted()
  const commands = saveCommands(tree, sorted, `saved-${index + 1}`)
  return compareFinding(
    'compare.exclusive',
    'warning',
    `this member has writes that another member lacks, in ${znodesText(sorted)}`,
    {
      file: directory,
      evidence: { count: sorted.length, paths: sorted.slice(0, LISTED_PATHS), commands },
      remedy:
        commands.length === 0
          ? 'This member has deleted these znodes or, if its logs no longer show that, may never have received them. To keep them, compare the other members without this one, and later delete those that are obsolete.'
          : `Before you start or wipe any member, save them: ${commands.join('; ')}`,
    },
  )
}

/** "2 znodes: /a, /b", with only the first few paths of a long list. */
export function znodesText(paths: readonly string[]): string {
  const more = paths.length > NAMED_PATHS ? ', …' : ''
  return `${plural(paths.length, 'znode')}: ${paths.slice(0, NAMED_PATHS).join(', ')}${more}`
}

/** An export reads the tree up to any damage, and a salvage keeps the records after it. */
export function saveCommands(
  { location, restored, znodes }: MemberTree,
  paths: readonly string[],
  name: string,
): readonly string[] {
  const exported = paths.filter((path) => restored?.get(path) != null)
  const source = `--from ${directoryArguments(location.snapshots, location.snapshots, location.logs)}`
  const commands: string[] = []
  if (exported.length > 0) {
    commands.push(
      `zkops znode export ${quoted(commonAncestor(exported))} ${source} --show-secrets --output ${name}.jsonl`,
    )
  }
  if (znodes.zxid !== restored?.zxid) {
    commands.push(`zkops log salvage ${quoted(location.logs)} --output ${name}-logs --execute`)
  }
  return commands
}
