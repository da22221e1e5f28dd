/*
 * Handles applications inside other applications. The owner of a path is the application whose subtrees contain it. A
 * recipe (a lock, election or queue) that has an owner is mentioned in a note instead of being listed.
 */

import { plural } from '../support/plural.ts'
import { parentPath } from '../support/znode-path.ts'
import type { Application } from './application.ts'
import { shell } from './quoting.ts'
import type { Report } from './report.ts'

export type OwnerLookup = (path: string) => Application | undefined

/** Returns a function that finds the innermost application that has a given path in one of its subtrees. */
export function createOwnerLookup(owners: readonly Application[]): OwnerLookup {
  let ownerByPath: ReadonlyMap<string, Application> | undefined
  return (startPath) => {
    ownerByPath ??= new Map(owners.flatMap((owner) => owner.subtrees.map(({ path }) => [path, owner] as const)))
    if (ownerByPath.size === 0) return undefined
    for (let path = startPath; path !== '/'; path = parentPath(path)) {
      const owner = ownerByPath.get(path)
      if (owner !== undefined) return owner
    }
    return undefined
  }
}

/** Adds one note for each type of owner. `kind` is the plural, as in "queues". */
export function reportNotListed(
  report: Report,
  kind: string,
  recipes: readonly Application[],
  findOwner: OwnerLookup,
): void {
  const hiddenRecipes = [...new Set(recipes.map(({ path }) => path))].flatMap((path) => {
    const owner = findOwner(path)
    return owner === undefined ? [] : [{ path, owner }]
  })
  for (const [type, group] of Map.groupBy(hiddenRecipes, ({ owner }) => owner.type)) {
    const { path, owner } = group[0]!
    const otherOwnerCount = new Set(group.map((recipe) => recipe.owner)).size - 1
    const ownerText = `${type} at ${owner.path}${otherOwnerCount === 0 ? '' : ` and ${otherOwnerCount} more`}`
    const singularKind = kind.slice(0, -'s'.length)
    const verb = group.length === 1 ? 'is' : 'are'
    const message = `${plural(group.length, singularKind)} inside ${ownerText} ${verb} not listed`
    const evidence = { count: group.length, application: owner.kind, first: path }
    const remedy = `Run "zkops inspect" to check the application. To list one, pass its path with --root, such as ${shell`${path}`}.`
    report.add('inspect.not-listed', 'info', message, { path: owner.path, evidence, remedy })
  }
}
