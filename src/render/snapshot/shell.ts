import type { ShellResult } from '../../operations/snapshot/browse/shell.ts'
import type { TreeSource } from '../../znodes/source.ts'
import type { Style } from '../common/style.ts'
import { foundLine, listingText, statText, treeText } from '../znode/text.ts'
import { screenValueText, terminalValueText } from '../znode/value.ts'
import { diskUsageText, screenUsageText } from './du.ts'

const HELP = `ls [-l] [PATH]    List children; -l adds type, size, version and time.
cd [PATH]         Change the current znode (default: /).
cat [-d] [PATH]   Print the value; -d decodes it.
stat [PATH]       Show the stat and ACL.
tree [PATH]       Show two levels with znode counts.
find [GLOB]       Find paths; * matches within a name, ** across names.
du [PATH]         Show data size by subtree.
pwd               Print the current path.
clear             Clear the screen.
exit              Exit the shell (also at end of input).
Paths are relative to the current znode. Quote spaces or escape them with a
backslash. Tab completes, and Ctrl-R searches the history. Commands take
wildcards (cat /a/*), "| PROGRAM", "> FILE" and ">> FILE".
`

export function shellText(
  response: ShellResult,
  source: TreeSource,
  { style, isTTY }: { readonly style: Style; readonly isTTY: boolean },
): string {
  switch (response.kind) {
    case 'help':
      return HELP
    case 'listing':
      return listingText(response.listing, response.long, style)
    case 'stat':
      return statText(response.znode, source, style)
    case 'value':
      return isTTY ? screenValueText(response.value, style) : terminalValueText(response.value)
    case 'tree':
      return treeText(response.branch, style)
    case 'usage':
      return isTTY ? screenUsageText(response.usage, style, true) : diskUsageText(response.usage, style)
    case 'found': {
      const lines = response.znodes.map(foundLine({ format: 'text', long: false }, source))
      return lines.join('') + (response.more ? 'More znodes match. Use a narrower pattern.\n' : '')
    }
  }
}
