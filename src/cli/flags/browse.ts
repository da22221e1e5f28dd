/* Flags that the commands for browsing share between the snapshot and znode topics. */
import * as Flags from '@oclif/core/flags'
import { MAX_NESTING_DEPTH } from './tree.ts'

const depth = (summary: string, levels: number) =>
  Flags.integer({ char: 'd', summary, min: 0, max: MAX_NESTING_DEPTH, default: levels })

export const TREE_LIMITS = {
  depth: depth('Number of levels to show below the znode.', 2),
  limit: Flags.integer({ summary: 'Maximum number of children to show per znode.', min: 0, default: 20 }),
}

export const ACL_ONLY = {
  'acl-only': Flags.boolean({ summary: 'Print only the ACL; JSON stays complete.' }),
}

export const usageFlags = (defaultTop: number) => ({
  depth: depth('Number of path components in a prefix.', 1),
  top: Flags.integer({
    summary: `Maximum rows per list (default: ${defaultTop}, or all prefixes with --json).`,
    min: 1,
    max: 10_000,
  }),
})
