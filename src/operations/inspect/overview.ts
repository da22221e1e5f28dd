/* All applications in a tree, with their sizes and problems. */

import type { Application, Context, Module } from '../../apps/application.ts'
import { reportUncovered } from '../../apps/coverage.ts'
import { type DetectedApplication, findAll, MODULES } from '../../apps/detect.ts'
import { createOwnerLookup } from '../../apps/nesting.ts'
import { Report } from '../../apps/report.ts'
import { ascending } from '../../support/bigint.ts'
import type { Count } from '../../support/json-types.ts'
import { type InspectionResult, type InspectOptions, inspect } from './inspect.ts'
import { reportUnknown } from './unknown-subtrees.ts'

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
      const restrictedApplications = new Set([
        ...survey.unreadable.map(createOwnerLookup(applications)),
        ...reportUncovered(applications, report),
      ])
      const summaries = await Promise.all(
        inspectable.map((detected) => examine(detected, context, restrictedApplications.has(detected.application))),
      )
      reportUnchecked(others, report)
      const allApplications = [...applications, ...others]
      // If nothing is found in a subtree, the enclosing application, if any, is reported instead.
      if (allApplications.length > 0 || survey.root.path === '/') reportUnknown(survey.root, allApplications, report)
      return [...summaries, ...others.map(measure)].sort((a, b) => ascending(a.path, b.path))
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
    const remedy = `Run "zkops inspect ${command}" with the same input.`
    context.report.add('inspect.not-checked', 'info', message, { path, evidence: { nodes }, remedy })
    return entry
  }
  const report = new Report(context.report)
  const summary = module.summarize(await application.read({ ...context, report }))
  return { ...entry, summary, checked: report.isFullyChecked && !isRestricted, problems: report.problems }
}

function reportUnchecked(others: readonly Application[], report: Report): void {
  for (const [type, group] of Map.groupBy(others, ({ type }) => type)) {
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
