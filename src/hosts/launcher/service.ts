/*
 * Computes the variables and the command that systemd passes to a server, and offers the ways to add flags to them.
 * `edits` holds planned file contents by path, which take the place of those on disk. A `Carrier` returns the edits
 * with the flags added, or undefined if its file cannot take them. Pure.
 */
import type { Carrier, FlagFile, Texts } from './launcher.ts'
import { type Assignment, fileAssignments, unitAssignments, unitCommands } from './systemd-syntax.ts'
import { assignInUnit, extendAssignment, extendCommand } from './text.ts'

export type Variables = Readonly<Record<string, string>>

export interface UnitFiles {
  readonly name: string
  /** The unit file and its drop-ins, and then its environment files. Later ones take precedence. */
  readonly files: readonly FlagFile[]
}

export const dropInOf = (unit: string): string => `/etc/systemd/system/${unit}.d/zkops.conf`

export const instanceName = (unit: string): string => /@(.*)[.]service$/.exec(unit)?.[1] ?? ''
const editedText = ({ path, text }: FlagFile, edits: Texts): string => edits.get(path) ?? text ?? ''

/** The assignment that decides each variable. */
function effectiveAssignments(
  { name, files }: UnitFiles,
  edits: Texts,
): ReadonlyMap<string, Assignment & { file: FlagFile }> {
  const byName = new Map<string, Assignment & { file: FlagFile }>()
  for (const file of files) {
    const text = editedText(file, edits)
    const entries = file.syntax === 'unit' ? unitAssignments(text, instanceName(name)) : fileAssignments(text)
    for (const assignment of entries) {
      // An empty Environment= discards all earlier assignments.
      if (assignment === null) byName.clear()
      else byName.set(assignment.name, { ...assignment, file })
    }
  }
  return byName
}

export function unitVariables(unit: UnitFiles, edits: Texts): Variables {
  return Object.fromEntries([...effectiveAssignments(unit, edits)].map(([name, { value }]) => [name, value]))
}

function unexpandedCommand({ name, files }: UnitFiles, edits: Texts): string {
  const texts = files.filter(({ syntax }) => syntax === 'unit').map((file) => editedText(file, edits))
  return unitCommands(texts, 'ExecStart', instanceName(name)).at(-1)?.join(' ') ?? ''
}

/** An escaped dollar sign, or a variable with or without braces. */
const REFERENCE = /\$\$|\$(\w+)|\$\{(\w+)\}/g

export function expandedCommand(unit: UnitFiles, edits: Texts, variables: Variables): string {
  return withVariables(unexpandedCommand(unit, edits), variables)
}

export function withVariables(text: string, variables: Variables): string {
  return text.replace(REFERENCE, (_, plain?: string, braced?: string) => {
    const name = plain ?? braced
    return name === undefined ? '$' : (variables[name] ?? '')
  })
}

/** A carrier that appends to a variable's assignment, unless that is in a file of a package or of other services. */
export function extendsVariable(unit: UnitFiles, variable: string): Carrier {
  return (edits, flags) => {
    const assignment = effectiveAssignments(unit, edits).get(variable)
    if (!assignment?.file.isOwn) return undefined
    const { file } = assignment
    return new Map(edits).set(file.path, extendAssignment(editedText(file, edits), file.syntax, assignment, flags))
  }
}

/** Assigns a variable in the unit's last environment file, or else in a drop-in. */
export function assignsVariable(unit: UnitFiles, variable: string): Carrier {
  return (edits, flags) => {
    const ownFiles = unit.files.filter(({ isOwn }) => isOwn)
    const file =
      ownFiles.findLast(({ syntax }) => syntax === 'environment') ??
      ownFiles.find(({ path }) => path === dropInOf(unit.name))
    const currentAssignment = effectiveAssignments(unit, edits).get(variable)
    // The new assignment has to repeat the current value. A value from an environment file may be private and must not
    // be copied, so the carrier does not apply then.
    if (file === undefined || currentAssignment?.file.syntax === 'environment') return undefined
    const words = currentAssignment?.value ? [currentAssignment.value, ...flags] : flags
    const value = words.join(' ')
    return new Map(edits).set(file.path, assignInUnit(editedText(file, edits), file.syntax, variable, value))
  }
}

/** The name in a word such as `$JAVA_OPTS`, if it suggests JVM flags. */
const FLAG_VARIABLE = /(?<= \$)\w*(?:OPT|FLAG|ARG|HEAP|MEM)\w*/g

/** The carriers for a unit that calls Java itself: first the flag variables in ExecStart, and then ExecStart itself. */
export function commandCarriers(unit: UnitFiles): readonly Carrier[] {
  const names = unexpandedCommand(unit, new Map()).match(FLAG_VARIABLE) ?? []
  const execStartCarrier =
    (file: FlagFile): Carrier =>
    (edits, flags) => {
      const text = editedText(file, edits)
      const extended = extendCommand(text, flags)
      return extended === text ? undefined : new Map(edits).set(file.path, extended)
    }
  return [
    ...names.flatMap((name) => [extendsVariable(unit, name), assignsVariable(unit, name)]),
    ...unit.files.filter(({ isOwn, syntax }) => isOwn && syntax === 'unit').map(execStartCarrier),
  ]
}
