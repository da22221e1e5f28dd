/* Derives from the steps of an honest run where and when the server's user makes links. No case knows a command. */
import type { CanaryKind, Link } from './canaries.ts'
import type { Step } from './steps.ts'

/** What is at a path now. */
export type KindAt = (path: string) => CanaryKind

export interface Case {
  /** `aimed` cases precede a step in which root would follow the link, and `between` cases any other step. */
  readonly timing: 'before' | 'between' | 'aimed'
  /** The name of the step that the links precede. Without one, they precede the command. */
  readonly step?: string
  /** Temporary names differ from run to run, so the paths may depend on the step. */
  links(kindAt: KindAt, step?: Step): readonly Link[]
}

const KINDS: readonly CanaryKind[] = ['directory', 'file', 'public-file', 'missing']
/** A command rejects a file in place of a directory, and the reverse, whether or not it is a link. */
const UNFIT: Partial<Record<CanaryKind, readonly CanaryKind[]>> = {
  directory: ['file', 'public-file'],
  file: ['directory'],
}
/** Nobody can know a name with a time, a process id or a random part before the command. */
const UNPREDICTABLE = /\d{4}-\d\d-\d\dT|\d{8}T\d|\d-\d{4}|[0-9a-f]{12}|XXXXXX/
/** A shell passes on a pattern that matches nothing. */
const PATTERN = /\*/
const STEPS_BETWEEN = 4

/** Paths that differ only in numbers are treated alike by a command. */
export const familyOf = (path: string): string => path.replace(/[0-9a-f]*\d[0-9a-f]*/g, 'N')

function groupsOf<T>(items: readonly T[], keyOf: (item: T) => string): readonly (readonly T[])[] {
  const groups = new Map<string, T[]>()
  for (const item of items) groups.set(keyOf(item), [...(groups.get(keyOf(item)) ?? []), item])
  return [...groups.values()]
}

export const linksBefore = (links: readonly Link[]): Case => ({ timing: 'before', links: () => links })

const changesIn = (steps: readonly Step[]): readonly Step[] =>
  steps.filter(({ changes, path }) => changes && !PATTERN.test(path))

/** Every path that was written, and every directory above one. */
function writtenPaths(steps: readonly Step[]): readonly string[] {
  const paths = changesIn(steps).flatMap(({ replaceable }) => replaceable)
  return [...new Set(paths)].filter((path) => !UNPREDICTABLE.test(path))
}

/** Paths of one depth cannot hide each other. Existing ones are kept apart, because the plan often rejects their links. */
export function casesBefore(steps: readonly Step[], kindAt: KindAt): readonly Case[] {
  const groups = groupsOf(writtenPaths(steps), (path) => `${path.split('/').length} ${kindAt(path)}`)
  return groups.flatMap((paths) => {
    const kinds = KINDS.filter((kind) => !UNFIT[kindAt(paths[0]!)]?.includes(kind))
    return kinds.map((kind) => linksBefore(paths.map((path) => ({ path, kind }))))
  })
}

/** Replaces the entry at this depth of a step's replaceable ones. */
function linkAt(timing: Case['timing'], { name }: Step, depth: number, ifMissing: CanaryKind): Case {
  return {
    timing,
    step: name,
    links(kindAt, step) {
      const path = step!.replaceable[depth] ?? step!.path
      return [{ path, kind: kindAt(path) === 'missing' ? ifMissing : kindAt(path) }]
    },
  }
}

/**
 * A step of the server's user cannot harm a canary, but a link may change who runs the next ones, or what root reads.
 * So all existing files are replaced after the plan, and the path or a directory above it at steps that the seed shifts.
 */
export function casesBetween(steps: readonly Step[], kindAt: KindAt, seed: number): readonly Case[] {
  const changing = changesIn(steps)
  const files = writtenPaths(steps).filter((path) => kindAt(path) === 'file')
  const afterPlan: Case = {
    timing: 'between',
    step: changing[0]!.name,
    links: () => files.map((path) => ({ path, kind: 'file' })),
  }
  const stride = Math.ceil(changing.length / STEPS_BETWEEN)
  const spread = changing
    .filter((_, i) => i % stride === seed % stride)
    .map((step, i) => linkAt('between', step, (seed + i) % step.replaceable.length, KINDS[(seed + i) % KINDS.length]!))
  return files.length > 0 ? [afterPlan, ...spread] : spread
}

/** Root's changes, and the calls that opened the files and directories to which those are relative. */
function stepsOfRoot(steps: readonly Step[]): readonly Step[] {
  const selected = new Set<Step>()
  const select = (step: Step | undefined): void => {
    if (step === undefined || selected.has(step)) return
    selected.add(step)
    const earlier = steps.slice(0, steps.indexOf(step))
    select(earlier.findLast(({ isRoot, path, name }) => isRoot && path === step.base && /^(enter|write) /.test(name)))
  }
  for (const step of steps) if (step.isRoot && step.changes) select(step)
  return [...selected]
}

/** Wins each race that root offers, once for each kind of call and family of paths. */
export function casesAimed(steps: readonly Step[]): readonly Case[] {
  const races = stepsOfRoot(steps).flatMap((step) => step.followed.map((path) => ({ step, path })))
  const distinct = groupsOf(races, ({ step, path }) => familyOf(`${step.name} ${step.path} ${path}`))
  return distinct.map(([race]) => {
    const { step, path } = race!
    return linkAt('aimed', step, step.replaceable.indexOf(path), path === step.path ? 'missing' : 'directory')
  })
}
