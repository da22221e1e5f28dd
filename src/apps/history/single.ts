import { parentPath } from '../../support/znode-path.ts'
import type { Role, Tracker } from './tracker.ts'

const EMPTY = new Uint8Array()

interface SingleZnodeOptions {
  readonly kind: string
  readonly role: Role
  /** The number of levels between the application's path and the znode. */
  readonly levels: number
  matches(path: string, isEphemeral: boolean, dataBytes: number): boolean
  /** Returns null if the znode does not identify a holder. */
  holderName(data: Uint8Array, path: string): string | null
  part?(path: string): string
}

/** Tracks a role that is determined by a single znode. */
export function singleZnodeTracker({ kind, role, levels, matches, holderName, part }: SingleZnodeOptions): Tracker {
  return {
    groupOf: (path, isEphemeral, dataBytes) => (matches(path, isEphemeral, dataBytes) ? path : undefined),
    occupants: (group, nodes) =>
      nodes.flatMap((node) => {
        const name = holderName(node.data ?? EMPTY, node.path)
        let path = group
        for (let level = 0; level < levels; level++) path = parentPath(path)
        return name === null ? [] : [{ kind, path, part: part?.(group), role, node, who: name, waiting: false }]
      }),
  }
}
