/* Maps a znode to the application that owns it, and reports the locks, elections and queues omitted for that reason. */
import { groupBy } from '../support/group.ts'
import { plural } from '../support/plural.ts'
import { parentPath } from '../support/znode-path.ts'
import type { Application } from './application.ts'
import { shell } from './quote.ts'
import type { Report } from './report.ts'

export type OwnerLookup = (path: string) => Application | undefined

/** Returns the innermost application that has the path in one of its subtrees. */
export function createOwnerLookup(owners: readonly Application[]): OwnerLookup {
  let claimed: ReadonlyMap<string, Application> | undefined
  return (start) => {
    claimed ??= new Map(owners.flatMap((owner) => owner.subtrees.map(({ path }) => [path, owner] as const)))
    if (claimed.size === 0) return undefined
    for (let path = start; path !== '/'; path = parentPath(path)) if (claimed.has(path)) return claimed.get(path)
    return undefined
  }
}

/** Adds one note for each type of owner. `kind` is the plural, as in "queues". */
export function reportNotListed(
  report: Report,
  kind: string,
  found: readonly Application[],
  ownerOf: OwnerLookup,
): void {
  const hidden = [...new Set(found.map(({ path }) => path))].flatMap((path) => {
    const owner = ownerOf(path)
    return owner === undefined ? [] : [{ path, owner }]
  })
  for (const [type, group] of groupBy(hidden, ({ owner }) => owner.type)) {
    const { path, owner } = group[0]!
    const others = new Set(group.map((one) => one.owner)).size - 1
    const inside = `${type} at ${owner.path}${others === 0 ? '' : ` and ${others} more`}`
    const verb = group.length === 1 ? 'is' : 'are'
    const message = `${plural(group.length, kind.slice(0, -1))} inside ${inside} ${verb} not listed`
    const evidence = { count: group.length, application: owner.kind, first: path }
    const remedy = `Run "zkops inspect" to check the application. To list one, pass its path with --root, such as ${shell`${path}`}.`
    report.add('inspect.not-listed', 'info', message, { path: owner.path, evidence, remedy })
  }
}
