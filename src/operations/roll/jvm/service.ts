/* What systemd passes to a server, for any content of its unit's files. Pure. */
import type { Carrier, FlagFile, Texts } from './launcher.ts'
import { type Assignment, fileAssignments, unitAssignments, unitCommand } from './systemd-syntax.ts'
import { assignInUnit, extendAssignment, extendCommand } from './text.ts'

export type Variables = Readonly<Record<string, string>>

export interface UnitFiles {
  readonly name: string
  /** The unit file and its drop-ins, and then its environment files. Later ones take precedence. */
  readonly files: readonly FlagFile[]
}

export const dropInOf = (unit: string): string => `/etc/systemd/system/${unit}.d/zkops.conf`

const instanceOf = (unit: string): string => /@(.*)[.]service$/.exec(unit)?.[1] ?? ''
const textOf = ({ path, text }: FlagFile, edits: Texts): string => edits.get(path) ?? text ?? ''

/** The assignment that decides each variable. */
function assignments({ name, files }: UnitFiles, edits: Texts): ReadonlyMap<string, Assignment & { file: FlagFile }> {
  const byName = new Map<string, Assignment & { file: FlagFile }>()
  for (const file of files) {
    const text = textOf(file, edits)
    const entries = file.syntax === 'unit' ? unitAssignments(text, instanceOf(name)) : fileAssignments(text)
    for (const assignment of entries) {
      // An empty Environment= discards all earlier assignments.
      if (assignment === null) byName.clear()
      else byName.set(assignment.name, { ...assignment, file })
    }
  }
  return byName
}

export function unitVariables(unit: UnitFiles, edits: Texts): Variables {
  return Object.fromEntries([...assignments(unit, edits)].map(([name, { value }]) => [name, value]))
}

function commandOf({ name, files }: UnitFiles, edits: Texts): string {
  const texts = files.filter(({ syntax }) => syntax === 'unit').map((file) => textOf(file, edits))
  return unitCommand(texts, instanceOf(name))
}

/** An escaped dollar sign, or a variable with or without braces. */
const REFERENCE = /\$\$|\$(\w+)|\$\{(\w+)\}/g

/** The unit's command with its variables expanded. */
export function expandedCommand(unit: UnitFiles, edits: Texts, variables: Variables): string {
  return commandOf(unit, edits).replace(REFERENCE, (_, plain?: string, braced?: string) => {
    const name = plain ?? braced
    return name === undefined ? '$' : (variables[name] ?? '')
  })
}

/** Extends the assignment of a variable. Undefined unless that is in one of the server's own files. */
export function extendsVariable(unit: UnitFiles, variable: string): Carrier {
  return (edits, flags) => {
    const assignment = assignments(unit, edits).get(variable)
    if (!assignment?.file.isOwn) return undefined
    const { file } = assignment
    return new Map(edits).set(file.path, extendAssignment(textOf(file, edits), file.syntax, assignment, flags))
  }
}

/** Assigns a variable in the unit's last environment file, or else in a drop-in. */
export function assignsVariable(unit: UnitFiles, variable: string): Carrier {
  return (edits, flags) => {
    const ownFiles = unit.files.filter(({ isOwn }) => isOwn)
    const file =
      ownFiles.findLast(({ syntax }) => syntax === 'environment') ??
      ownFiles.find(({ path }) => path === dropInOf(unit.name))
    const currentAssignment = assignments(unit, edits).get(variable)
    // The value of an environment file may be private, so it is not copied.
    if (file === undefined || currentAssignment?.file.syntax === 'environment') return undefined
    const words = currentAssignment?.value ? [currentAssignment.value, ...flags] : flags
    const value = words.join(' ')
    return new Map(edits).set(file.path, assignInUnit(textOf(file, edits), file.syntax, variable, value))
  }
}

/** The name in a word such as `$JAVA_OPTS`, if it suggests JVM flags. */
const FLAG_VARIABLE = /(?<= \$)\w*(?:OPT|FLAG|ARG|HEAP|MEM)\w*/g

/** For a unit that calls Java itself: the variables that its command splits into words, and then the command. */
export function commandCarriers(unit: UnitFiles): readonly Carrier[] {
  const names = commandOf(unit, new Map()).match(FLAG_VARIABLE) ?? []
  const inCommand =
    (file: FlagFile): Carrier =>
    (edits, flags) => {
      const text = textOf(file, edits)
      const extended = extendCommand(text, flags)
      return extended === text ? undefined : new Map(edits).set(file.path, extended)
    }
  return [
    ...names.flatMap((name) => [extendsVariable(unit, name), assignsVariable(unit, name)]),
    ...unit.files.filter(({ isOwn, syntax }) => isOwn && syntax === 'unit').map(inCommand),
  ]
}
