/* Reports unchecked content. Each view lists the znodes that it covers, and any other is reported as not checked. */
import { groupBy } from '../support/group.ts'
import type { Application } from './application.ts'
import { hasPrefix, type TreeNode } from './node.ts'
import { abbreviateList, type Report } from './report.ts'

/**
 * The children of a directory by name. True marks a subtree as covered: the view reads it, or it has only bookkeeping
 * data. A nested object describes a directory that the application creates in advance, so it may be empty.
 */
export interface Coverage {
  readonly [name: string]: true | Coverage
}

export function covered(names: string): Coverage {
  return Object.fromEntries(names.split(' ').map((name) => [name, true]))
}

/** The size of `{}`, which applications write for an empty value. */
const EMPTY_BYTES = 2
const MAX_EVIDENCE = 100

/** Returns the relative paths of the children that are neither covered nor empty. Allocates only for those. */
export function uncoveredIn(coverage: Coverage): (directory: TreeNode) => string[] {
  const byLength: { readonly name: string; readonly below: ((directory: TreeNode) => string[]) | undefined }[][] = []
  for (const [name, entry] of Object.entries(coverage)) {
    byLength[name.length] ??= []
    byLength[name.length]!.push({ name, below: entry === true ? undefined : uncoveredIn(entry) })
  }
  return (directory) => {
    const found: string[] = []
    directory.eachChildName((bytes, at) => {
      const known = byLength[bytes.length]?.find(({ name }) => hasPrefix(bytes, name))
      if (known !== undefined && known.below === undefined) return
      const child = directory.childAt(at)
      if (known !== undefined) found.push(...known.below!(child).map((path) => `${known.name}/${path}`))
      else if (child.childCount > 0 || child.dataBytes > EMPTY_BYTES) found.push(child.name)
    })
    return found
  }
}

/** The identity of an application that shares its root with others. Only its own `parts` can be uncovered. */
export function partsOfRoot(
  kind: string,
  type: string,
  root: TreeNode,
  parts: readonly string[],
  coverage: Coverage,
): Omit<Application, 'running'> {
  const uncovered = (): string[] => uncoveredIn(coverage)(root).filter((path) => parts.includes(path.split('/', 1)[0]!))
  return { kind, path: root.path, type, subtrees: root.childrenNamed(parts), uncovered }
}

/** Adds one note for each type of application, and returns the applications that have unchecked content. */
export function reportUncovered(applications: readonly Application[], report: Report): ReadonlySet<Application> {
  const partial = applications.flatMap((application) => {
    const znodes = application.uncovered?.() ?? []
    return znodes.length === 0 ? [] : [{ application, znodes }]
  })
  for (const [type, group] of groupBy(partial, ({ application }) => application.type)) {
    const { path } = group[0]!.application
    const znodes = [...new Set(group.flatMap((uncovered) => uncovered.znodes))].sort()
    const others = group.length === 1 ? '' : ` and ${group.length - 1} more`
    const message = `znodes of ${type} at ${path}${others} were not checked: ${abbreviateList(znodes)}`
    const evidence = { count: group.length, znodes: znodes.slice(0, MAX_EVIDENCE) }
    report.add('inspect.not-checked', 'info', message, { path, evidence })
  }
  return new Set(partial.map(({ application }) => application))
}
