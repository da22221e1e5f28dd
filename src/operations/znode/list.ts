import type { Finding } from '../../support/finding.ts'
import { limitOldSpaceGrowth } from '../../support/heap-growth.ts'
import { findInBatches, findWithAcls } from '../../znodes/find.ts'
import type { Listing } from '../../znodes/listing.ts'
import { wideFinding } from '../../znodes/live/znode.ts'
import { packedZnodes } from '../../znodes/packed-znodes.ts'
import { type AclOption, requireFound, type TreeSource, type Znode } from '../../znodes/source.ts'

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

/** The sorted names of the children of a live znode. Throws the errors of `required`. */
export async function listNames(source: TreeSource, options: ListOptions): Promise<readonly string[]> {
  await warnIfWide(source, options)
  return requireFound(source, options.path, await source.children(options.path))
}

/** The children of a live znode, sorted by name. Each takes one request. Throws the errors of `required`. */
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

/** The znodes below a live znode, in batches, sorted by path. Throws the errors of `required`. */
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
