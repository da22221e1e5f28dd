import { OWN_ROOT } from '../../change/ensemble/own-znodes.ts'
import { type Acl, comparePaths, rebase, SYSTEM_PATH } from '../../change/znodes/model.ts'
import { counterOf } from '../../change/znodes/sequence.ts'
import { createSpool } from '../../change/znodes/spool.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { isWithin, parentPath } from '../../support/znode-path.ts'
import type { TreeSource } from '../source.ts'
import type { ZnodeRecord } from './record.ts'

/** Undefined if the snapshot does not define the ACL. */
export function aclAt({ acls }: TreeSource, ref: bigint): readonly Acl[] | undefined {
  const text = (bytes: Uint8Array | null) => (bytes === null ? '' : textOf(bytes))
  return acls.list(ref)?.map(({ perms, scheme, id }) => ({ perms, scheme: text(scheme), id: text(id) }))
}

/** Tests whether a path is one of `paths`, or above one. */
function leadsTo(paths: readonly string[]): (path: string) => boolean {
  const selected = new Set(['/'])
  for (let path of paths) for (; !selected.has(path); path = parentPath(path)) selected.add(path)
  return (path) => selected.has(path)
}

/**
 * The subtree at `root`, with its paths moved to `as`. The stream is empty if the path does not exist. `only` limits it
 * to these znodes and their ancestors.
 */
export async function* offlineRecords(
  tree: TreeSource,
  root: string,
  as: string,
  only?: readonly string[],
): AsyncGenerator<ZnodeRecord> {
  const scan = tree.scan(root)
  const isSelected = only && leadsTo(only)
  const isLeftOut = (path: string): boolean => isWithin(path, SYSTEM_PATH) || isWithin(path, OWN_ROOT)
  const nodes = await scan.select((node) =>
    isSelected ? isSelected(scan.path(node)) : root !== '/' || !isLeftOut(scan.path(node)),
  )
  if (nodes === 'missing') return
  // A compressed file can only be read from its start, so the values are copied once, in file order.
  const spool = createSpool()
  try {
    const offsets = new Float64Array(nodes.length)
    for await (const { index, bytes } of scan.values(nodes)) if (bytes?.length) offsets[index] = spool.append(bytes)
    const spooledValue = (index: number, length: number): Uint8Array =>
      length === 0 ? new Uint8Array() : spool.read(offsets[index]!, length)

    const paths = nodes.map((node) => scan.path(node))
    const acls = new Map<bigint, readonly Acl[] | undefined>()
    for (const index of Array.from(paths.keys()).sort((a, b) => comparePaths(paths[a]!, paths[b]!))) {
      const { path, type, ttlMs, dataBytes, aclRef, stat: stored, children } = scan.znode(nodes[index])
      const stat = { ...stored, numChildren: children }
      const counter = { value: counterOf(stat) }
      if (!acls.has(aclRef)) acls.set(aclRef, aclAt(tree, aclRef))
      const data = dataBytes === null ? null : spooledValue(index, dataBytes)
      yield {
        path: rebase(path, root, as),
        type,
        ttlMs: ttlMs ?? undefined,
        data,
        acl: acls.get(aclRef),
        stat,
        counter,
        version: stat.version,
      }
    }
  } finally {
    spool.close()
  }
}
