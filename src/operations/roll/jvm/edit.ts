/*
 * Finds the edit that gives a server the wanted flags. Flags are replaced where they are written, and the others are
 * appended. An edit counts only if the launcher then passes the wanted flags, and all others as before.
 */
import { effectiveFlags, flagName, isEmpty, shownFlag, unmetFlags, type WantedFlags } from './flags.ts'
import type { FlagLauncher, JavaCommand, Texts } from './launcher.ts'
import { mentions, replaceFlags } from './text.ts'

export interface FlagEdit {
  /** The new content of the files that change. */
  readonly edits: Texts
  readonly command: JavaCommand
}

/** A text says why no file can carry the change. */
export async function findEdit(launcher: FlagLauncher, wanted: WantedFlags): Promise<FlagEdit | string> {
  const { command, files } = launcher
  let unmet = unmetFlags(wanted, command.flags)
  if (isEmpty(unmet)) return { edits: new Map(), command }
  const attempt = async (edits: Texts): Promise<JavaCommand | undefined> => {
    const next = edits.size === 0 ? command : await launcher.ask(edits)
    return next !== undefined && keepsOthers(command.flags, next.flags, wanted) ? next : undefined
  }
  const replaced = new Map(
    files.flatMap(({ path, text, isOwn }) => {
      const edited = isOwn && text !== null ? replaceFlags(text, unmet) : text
      return edited === text ? [] : [[path, edited!] as const]
    }),
  )
  const afterReplacing = await attempt(replaced)
  const base: FlagEdit = afterReplacing ? { edits: replaced, command: afterReplacing } : { edits: new Map(), command }
  unmet = unmetFlags(wanted, base.command.flags)
  if (isEmpty(unmet)) return base
  const unremoved = Object.keys(unmet).find((name) => unmet[name] === null)
  if (unremoved !== undefined) return obstacle(launcher, unremoved)
  const added = Object.values(unmet) as string[]
  for (const carry of launcher.carriers(added.every((flag) => /^-Xm[xs]/.test(flag)))) {
    const edits = carry(base.edits, added)
    const next = edits && (await attempt(edits))
    if (next === undefined) continue
    const left = unmetFlags(wanted, next.flags)
    if (isEmpty(left)) return { edits: edits!, command: next }
    unmet = left
  }
  return obstacle(launcher, Object.keys(unmet)[0]!)
}

function keepsOthers(before: readonly string[], after: readonly string[], wanted: WantedFlags): boolean {
  const others = (flags: readonly string[]): string =>
    [...effectiveFlags(flags.filter((flag) => !Object.hasOwn(wanted, flagName(flag)))).values()].sort().join(' ')
  return others(before) === others(after)
}

/** Names the place that decides a flag. */
function obstacle({ name: launcher, unit, files, environment, command }: FlagLauncher, name: string): string {
  const flag = shownFlag(name)
  const foreign = files.findLast(({ text, isOwn }) => !isOwn && mentions(text ?? '', name))
  if (foreign !== undefined)
    return `${flag} is set in ${foreign.path}, which is not this server's own file. Edit that file`
  const variables = Object.keys(environment).filter((variable) => mentions(environment[variable]!, name))
  const caller = unit ?? `the command that calls ${launcher}`
  if (variables.length > 0)
    return `${flag} comes from ${variables.join(' and ')} in the environment. Change that in ${caller}`
  if (effectiveFlags(command.flags).has(name)) return `${launcher} sets ${flag} itself. Edit that script`
  return `${launcher} reads no file that can take ${flag}. Set it in ${caller}`
}
