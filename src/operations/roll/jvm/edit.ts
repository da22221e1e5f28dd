/*
 * Finds the edit that gives a server the wanted flags. Flags are replaced where they are written, and the others are
 * appended. An edit counts only if the launcher then passes the wanted flags, and all others as before.
 */
import { redactJvmFlag } from '../../../config/disclosure.ts'
import { flagName } from '../../../config/launcher/flag-name.ts'
import { effectiveFlags, isEmpty, unmetFlags, valuesIn, type WantedFlags } from './flags.ts'
import type { FlagLauncher, JavaCommand, Texts } from './launcher.ts'
import { mentions, occurrencesIn, replaceFlags } from './text.ts'

export interface FlagEdit {
  /** The new content of the files that change. */
  readonly edits: Texts
  readonly command: JavaCommand
}

/** A text says why no file can carry the change. `running` has the flags of the server's process. */
export async function findEdit(
  launcher: FlagLauncher,
  wanted: WantedFlags,
  running?: readonly string[],
): Promise<FlagEdit | string> {
  const { command, wrapper } = launcher
  let unmet = unmetFlags(wanted, command.flags)
  const unexplained = running && Object.keys(unmetFlags(wanted, running)).find((name) => !Object.hasOwn(unmet, name))
  if (wrapper !== undefined && unexplained !== undefined) {
    return `its ${redactJvmFlag(unexplained)} does not come from the present files of ${launcher.name}. Change it in ${wrapper} or in a file that this reads, unless that is already done`
  }
  if (isEmpty(unmet)) return { edits: new Map(), command }

  const base = await replaceInPlace(launcher, unmet, wanted)
  unmet = unmetFlags(wanted, base.command.flags)
  if (isEmpty(unmet)) return base
  const unremoved = Object.keys(unmet).find((name) => unmet[name] === null)
  if (unremoved !== undefined) return obstacle(launcher, unremoved)

  const added = Object.values(unmet) as string[]
  for (const carry of launcher.carriers(added.every((flag) => /^-Xm[xs]/.test(flag)))) {
    const edits = carry(base.edits, added)
    const next = edits && (await attempt(launcher, edits, wanted))
    if (next === undefined) continue
    const stillUnmet = unmetFlags(wanted, next.flags)
    if (isEmpty(stillUnmet)) return { edits: edits!, command: next }
    unmet = stillUnmet
  }
  return obstacle(launcher, Object.keys(unmet)[0]!)
}

/** Undefined if the launcher would fail, or would change a flag that is not in `wanted`. */
async function attempt(launcher: FlagLauncher, edits: Texts, wanted: WantedFlags): Promise<JavaCommand | undefined> {
  const next = edits.size === 0 ? launcher.command : await launcher.ask(edits)
  return next !== undefined && keepsOthers(launcher.command.flags, next.flags, wanted) ? next : undefined
}

/** A file can also have the flags of other programs, so an occurrence is replaced only if the server's flags depend on it. */
async function replaceInPlace(launcher: FlagLauncher, unmet: WantedFlags, wanted: WantedFlags): Promise<FlagEdit> {
  const files = launcher.files.filter(({ isOwn, text }) => isOwn && text !== null)
  const places = files.flatMap(({ path, text }) => occurrencesIn(text!, unmet).map((index) => ({ path, index })))
  const replaceAt = async (chosen: typeof places): Promise<FlagEdit | undefined> => {
    const edits = new Map(
      files.flatMap(({ path, text }) => {
        const isChosen = (index: number): boolean =>
          chosen.some((place) => place.path === path && place.index === index)
        const edited = replaceFlags(text!, unmet, isChosen)
        return edited === text ? [] : [[path, edited] as const]
      }),
    )
    const command = await attempt(launcher, edits, wanted)
    return command && { edits, command }
  }

  let needed = places
  let edit = await replaceAt(needed)
  if (edit === undefined) return { edits: new Map(), command: launcher.command }
  const reached = valuesIn(edit.command.flags, wanted)
  for (const place of places) {
    const others = needed.filter((other) => other !== place)
    const smaller = await replaceAt(others)
    if (smaller === undefined || !isEmpty(unmetFlags(reached, smaller.command.flags))) continue
    needed = others
    edit = smaller
  }
  return edit
}

function keepsOthers(before: readonly string[], after: readonly string[], wanted: WantedFlags): boolean {
  const others = (flags: readonly string[]): string =>
    [...effectiveFlags(flags.filter((flag) => !Object.hasOwn(wanted, flagName(flag)))).values()].sort().join(' ')
  return others(before) === others(after)
}

/** Names the place that decides a flag. */
function obstacle({ name: launcher, unit, files, environment, command }: FlagLauncher, name: string): string {
  const flag = redactJvmFlag(name)
  const foreign = files.findLast(({ text, isOwn }) => !isOwn && mentions(text ?? '', name))
  if (foreign !== undefined) {
    return `${flag} is set in ${foreign.path}, which is not this server's own file. Edit that file`
  }
  const variables = Object.keys(environment).filter((variable) => mentions(environment[variable]!, name))
  const caller = unit ?? `the command that calls ${launcher}`
  if (variables.length > 0) {
    return `${flag} comes from ${variables.join(' and ')} in the environment. Change that in ${caller}`
  }
  if (effectiveFlags(command.flags).has(name)) return `${launcher} sets ${flag} itself. Edit that script`
  return `${launcher} reads no file that can take ${flag}. Set it in ${caller}`
}
