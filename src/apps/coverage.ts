/* Reports unchecked content. Each view lists the znodes that it covers, and any other is reported as not checked. */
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

interface CoveredChild {
  readonly name: string
  /** Undefined if its whole subtree is covered. */
  readonly uncoveredBelow: ((directory: TreeNode) => string[]) | undefined
}

/** Returns the relative paths of the children that are neither covered nor empty. Allocates only for those. */
export function uncoveredIn(coverage: Coverage): (directory: TreeNode) => string[] {
  // Indexed by the length of the name, so that the names of the children need not be decoded.
  const byLength: CoveredChild[][] = []
  for (const [name, entry] of Object.entries(coverage)) {
    byLength[name.length] ??= []
    byLength[name.length]!.push({ name, uncoveredBelow: entry === true ? undefined : uncoveredIn(entry) })
  }
  return (directory) => {
    const uncoveredPaths: string[] = []
    directory.eachChildName((bytes, at) => {
      const coveredChild = byLength[bytes.length]?.find(({ name }) => hasPrefix(bytes, name))
      if (coveredChild === undefined) {
        const child = directory.childAt(at)
        if (child.childCount > 0 || child.dataBytes > EMPTY_BYTES) uncoveredPaths.push(child.name)
      } else if (coveredChild.uncoveredBelow !== undefined) {
        const nestedPaths = coveredChild.uncoveredBelow(directory.childAt(at))
        uncoveredPaths.push(...nestedPaths.map((path) => `${coveredChild.name}/${path}`))
      }
    })
    return uncoveredPaths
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
  const gaps = applications.flatMap((application) => {
    const znodes = application.uncovered?.() ?? []
    return znodes.length === 0 ? [] : [{ application, znodes }]
  })
  for (const [type, group] of Map.groupBy(gaps, ({ application }) => application.type)) {
    const { path } = group[0]!.application
    const znodes = [...new Set(group.flatMap((uncovered) => uncovered.znodes))].sort()
    const othersText = group.length === 1 ? '' : ` and ${group.length - 1} more`
    const message = `znodes of ${type} at ${path}${othersText} were not checked: ${abbreviateList(znodes)}`
    const evidence = { count: group.length, znodes: znodes.slice(0, MAX_EVIDENCE) }
    report.add('inspect.not-checked', 'info', message, { path, evidence })
  }
  return new Set(gaps.map(({ application }) => application))
}
