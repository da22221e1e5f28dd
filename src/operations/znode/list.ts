import { ignoreCodes } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { limitOldSpaceGrowth } from '../../support/heap-growth.ts'
import { pipelined } from '../../support/pipelined.ts'
import { findInBatches, findWithAcls } from '../../znodes/find.ts'
import type { Listing } from '../../znodes/listing.ts'
import { wideFinding } from '../../znodes/live/znode.ts'
import { packedZnodes } from '../../znodes/packed-znodes.ts'
import { type AclOption, requireFound, type TreeSource, type Znode } from '../../znodes/source.ts'
import { type ValueAt, valueAt } from '../../znodes/value.ts'

export interface ListOptions {
  readonly path: string
  /** Called as early as possible, so that the warning about a long list precedes the request for it. */
  readonly onFindings: (findings: readonly Finding[]) => void
}

async function warnIfWide(source: TreeSource, { path, onFindings }: ListOptions): Promise<void> {
  onFindings(source.findings)
  const parent = requireFound(source, path, await source.stat(path))
  const wide = wideFinding(path, parent.children)
  if (wide === undefined) return
  onFindings([wide])
  limitOldSpaceGrowth()
}

/** The sorted names of the children of a live znode. Throws the errors of `requireFound`. */
export async function listNames(source: TreeSource, options: ListOptions): Promise<readonly string[]> {
  await warnIfWide(source, options)
  return requireFound(source, options.path, await source.children(options.path))
}

/** The children of a live znode, sorted by name. Throws the errors of `requireFound`. */
export async function listZnode(
  source: TreeSource,
  options: ListOptions & AclOption,
): Promise<Listing<Iterable<Znode>>> {
  await warnIfWide(source, options)
  const children = packedZnodes(options.path)
  for await (const child of source.list(options.path, options)) children.push(child)
  options.onFindings(source.findings.filter(({ code }) => code === 'znode.not-readable'))
  return { path: options.path, children }
}

/** The znodes below a live znode, in batches, sorted by path. Throws the errors of `requireFound`. */
export async function* descendants(
  source: TreeSource,
  below: string,
  { acl }: AclOption,
): AsyncGenerator<readonly Znode[]> {
  requireFound(source, below, await source.stat(below))
  if (acl) {
    for await (const znode of findWithAcls(source, { below })) if (znode.path !== below) yield [znode]
  } else {
    for await (const batch of findInBatches(source, { below })) yield batch.filter(({ path }) => path !== below)
  }
}

/** The number of children, or of all descendants. Throws the errors of `requireFound`. */
export async function countBelow(source: TreeSource, path: string, recursive: boolean): Promise<number> {
  if (!recursive) return requireFound(source, path, await source.stat(path)).children
  let count = 0
  for await (const batch of descendants(source, path, {})) count += batch.length
  return count
}

const VALUES_IN_FLIGHT = 32

/** The values of a subtree that are not empty, sorted by path. The findings of `source` name unreadable znodes. */
export async function* valuesBelow(source: TreeSource, below: string, decode: boolean): AsyncGenerator<ValueAt> {
  const read = ({ path }: Znode): Promise<ValueAt | undefined> =>
    valueAt(source, path, decode).catch(ignoreCodes('input.no-znode'))
  for await (const batch of findInBatches(source, { below, minBytes: 1 })) {
    for await (const [, value] of pipelined(batch, read, VALUES_IN_FLIGHT)) {
      if (value !== undefined) yield value
    }
  }
}
