/* All applications in a tree, with their sizes and problems. */
import type { Application, Context, Module } from '../../apps/application.ts'
import { reportUncovered } from '../../apps/coverage.ts'
import { createOwnerLookup, type DetectedApplication, findAll, MODULES } from '../../apps/detect.ts'
import { compareText, type Size, type TreeNode } from '../../apps/node.ts'
import { Report, shell } from '../../apps/report.ts'
import { groupBy } from '../../support/group.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { isWithin } from '../../support/znode-path.ts'
import { type InspectionResult, type InspectOptions, inspect } from './inspect.ts'

const LARGE_NODES = 1000
const LARGE_BYTES = 2 ** 20
/** A smaller subtree is reported if it has this many znodes and this share of the tree. */
const MIN_NODES = 20
const MIN_SHARE = 0.25
const MAX_NAMED = 10
const SERVER_SUBTREES = ['/zookeeper', '/keeper']

interface UnknownSubtree extends Size {
  readonly path: string
}

/** Znodes by their numbers. */
interface Claims {
  /** The roots of the applications' subtrees. */
  readonly claimed: ReadonlySet<number>
  readonly ancestors: ReadonlyMap<number, TreeNode>
}

function claimsOf(root: TreeNode, applications: readonly Application[]): Claims {
  const claimed = new Set<number>()
  const ancestors = new Map<number, TreeNode>([[root.number, root]])
  for (const subtree of applications.flatMap(({ subtrees }) => subtrees)) {
    if (!isWithin(subtree.path, root.path)) continue
    claimed.add(subtree.number)
    for (let node = subtree.parent; node && !ancestors.has(node.number); node = node.parent) {
      ancestors.set(node.number, node)
    }
  }
  return { claimed, ancestors }
}

function isServerSubtree(directory: TreeNode, child: TreeNode): boolean {
  return child.childCount > 0 && directory.path === '/' && SERVER_SUBTREES.includes(child.path)
}

/** The large subtrees that belong to no known application, largest first. */
function findUnknown(root: TreeNode, { claimed, ancestors }: Claims): UnknownSubtree[] {
  const minNodes = Math.min(LARGE_NODES, Math.max(MIN_NODES, MIN_SHARE * root.size().nodes))
  const isLarge = ({ nodes, dataBytes }: Size): boolean => nodes >= minNodes || dataBytes >= LARGE_BYTES
  const found: UnknownSubtree[] = []

  // The sizes of a znode's small subtrees are added together in `rest`.
  const addSubtree = (child: TreeNode, rest: { nodes: number; dataBytes: number }): void => {
    const size = child.childCount === 0 ? { nodes: 1, dataBytes: child.dataBytes } : child.size()
    if (isLarge(size)) {
      found.push({ path: child.path, ...size })
    } else {
      rest.nodes += size.nodes
      rest.dataBytes += size.dataBytes
    }
  }

  // The list grows during iteration.
  const directories = claimed.has(root.number) ? [] : [root]
  for (const directory of directories) {
    const rest = { nodes: 0, dataBytes: 0 }
    for (const child of directory.children()) {
      if (claimed.has(child.number)) continue
      if (ancestors.has(child.number)) directories.push(child)
      else if (!isServerSubtree(directory, child)) addSubtree(child, rest)
    }
    if (isLarge(rest)) found.push({ path: directory.path, ...rest })
  }
  return found.sort((a, b) => b.nodes - a.nodes || compareText(a.path, b.path))
}

function reportUnknown(root: TreeNode, applications: readonly Application[], report: Report): void {
  const found = findUnknown(root, claimsOf(root, applications))
  for (const [index, { path, nodes, dataBytes }] of found.slice(0, MAX_NAMED).entries()) {
    const omitted = index === MAX_NAMED - 1 ? found.length - MAX_NAMED : 0
    const more = omitted === 0 ? '' : `; nor were ${plural(omitted, 'smaller subtree')}`
    const message = `${path} has ${plural(nodes, 'znode')} (${plural(dataBytes, 'byte')}) of no known application, which were not checked${more}`
    const remedy = `Run "${shell`zkops znode du ${path}`}" to see what they are.`
    report.add('inspect.not-checked', 'info', message, { path, evidence: { nodes, dataBytes }, remedy })
  }
}

export interface ApplicationSummary {
  /** @description The name of the subcommand that shows the details, `bookkeeper` (shown by `pulsar`), or another name if there is none. */
  readonly kind: string
  readonly path: string
  /** @description The product or recipe. */
  readonly type: string
  /** @description Whether a session of the application owns one of its znodes. */
  readonly running: boolean
  readonly nodes: Count
  readonly dataBytes: Count
  /** @description Null if the application was only detected and not checked for problems. */
  readonly summary: string | null
  /** @description False if it was not checked, or only in part. The findings say what was left out. */
  readonly checked: boolean
  /** @description The number of its warnings and errors, apart from unreadable and unparsable znodes. */
  readonly problems: Count
}

/** Larger applications are checked only by their subcommands, which keeps the overview fast. */
const MAX_CHECKED_NODES = 20_000

/** Throws as `inspect` does. */
export function inspectAll(options: InspectOptions): Promise<InspectionResult<ApplicationSummary>> {
  return inspect(options, {
    kind: undefined,
    skip: () => false,
    async read(survey, report, contextFor) {
      const { inspectable, others } = await findAll(survey, report)
      const applications = inspectable.map(({ application }) => application)
      const context = await contextFor(applications)
      const restricted = new Set([
        ...survey.unreadable.map(createOwnerLookup(applications)),
        ...reportUncovered(applications, report),
      ])
      const summaries = await Promise.all(
        inspectable.map((detected) => examine(detected, context, restricted.has(detected.application))),
      )
      reportUnchecked(others, report)
      const all = [...applications, ...others]
      // If nothing is found in a subtree, the enclosing application, if any, is reported instead.
      if (all.length > 0 || survey.root.path === '/') reportUnknown(survey.root, all, report)
      return [...summaries, ...others.map(measure)].sort((a, b) => compareText(a.path, b.path))
    },
  })
}

async function examine(
  examinable: DetectedApplication,
  context: Context,
  isRestricted: boolean,
): Promise<ApplicationSummary> {
  const { command, application } = examinable
  const module: Module<unknown> = MODULES[command]
  const entry = measure(application)
  const { type, path, nodes } = entry
  if (nodes > MAX_CHECKED_NODES && !module.ownsRecipes) {
    const message = `${type} at ${path} has ${nodes} znodes and was not checked for problems`
    const remedy = `Run "zkops inspect ${command}" on the same input.`
    context.report.add('inspect.not-checked', 'info', message, { path, evidence: { nodes }, remedy })
    return entry
  }
  const report = new Report(context.report)
  const summary = module.summarize(await application.read({ ...context, report }))
  return { ...entry, summary, checked: report.isFullyChecked && !isRestricted, problems: report.problems }
}

function reportUnchecked(others: readonly Application[], report: Report): void {
  for (const [type, group] of groupBy(others, ({ type }) => type)) {
    const { path } = group[0]!
    const subject = group.length === 1 ? `${path} was` : `${path} and ${group.length - 1} more were`
    const message = `${type} at ${subject} detected but not checked for problems`
    report.add('inspect.not-checked', 'info', message, { path, evidence: { count: group.length } })
  }
}

function measure({ kind, path, type, running, subtrees }: Application): ApplicationSummary {
  let nodes = 0
  let dataBytes = 0
  for (const subtree of subtrees) {
    const size = subtree.size()
    nodes += size.nodes
    dataBytes += size.dataBytes
  }
  return { kind, path, type, running, nodes, dataBytes, summary: null, checked: false, problems: 0 }
}
