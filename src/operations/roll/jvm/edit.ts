/*
 * Finds the edit that gives a server the wanted flags. Flags are replaced where they are written, and the others are
 * appended. An edit counts only if the launcher then passes the wanted flags, and all others as before.
 */

import { redactJvmFlag } from '../../../config/disclosure.ts'
import { flagName } from '../../../config/launcher/flag-name.ts'
import { whyManaged } from '../../../ensemble/config-source.ts'
import { effectiveFlags, isEmpty, unmetFlags, valuesIn, type WantedFlags } from '../../../hosts/launcher/flags.ts'
import {
  type FlagFile,
  type FlagLauncher,
  isObstacle,
  type JavaCommand,
  type Obstacle,
  type Texts,
} from '../../../hosts/launcher/launcher.ts'
import { mentions, occurrencesIn, replaceFlags } from '../../../hosts/launcher/text.ts'

export interface FlagEdit {
  /** The new content of the files that change. */
  readonly edits: Texts
  readonly command: JavaCommand
}

/** `running` has the flags of the server's process. */
export async function findEdit(
  launcher: FlagLauncher,
  wanted: WantedFlags,
  running?: readonly string[],
): Promise<FlagEdit | Obstacle> {
  const { command, wrapper } = launcher
  const unmet = unmetFlags(wanted, command.flags)
  // If the files already give a flag that the process lacks, a script that calls the launcher may override it.
  const unmetByProcess = running === undefined ? {} : unmetFlags(wanted, running)
  const overriddenName = Object.keys(unmetByProcess).find((name) => !Object.hasOwn(unmet, name))
  if (wrapper !== undefined && overriddenName !== undefined) {
    return `its ${redactJvmFlag(overriddenName)} does not come from the present files of ${launcher.name}. Change it in ${wrapper} or in a file that this reads, unless that is already done`
  }
  if (isEmpty(unmet)) return { edits: new Map(), command }

  const inPlaceEdit = await replaceInPlace(launcher, unmet, wanted)
  return appendMissing(launcher, inPlaceEdit, wanted)
}

/** Like `findEdit`, but leaves a file of configuration management alone if another file can carry the flags. */
export async function findLastingEdit(
  launcher: FlagLauncher,
  wanted: WantedFlags,
  running?: readonly string[],
): Promise<FlagEdit | Obstacle> {
  const managed = launcher.files.filter(({ text }) => whyManaged(text ?? '') !== undefined)
  if (managed.length === 0) return findEdit(launcher, wanted, running)
  const unmanagedLauncher: FlagLauncher = {
    ...launcher,
    files: launcher.files.filter((file) => !managed.includes(file)),
    ask: async (edits) => (managed.some(({ path }) => edits.has(path)) ? undefined : launcher.ask(edits)),
  }
  const edit = await findEdit(unmanagedLauncher, wanted, running)
  return isObstacle(edit) ? findEdit(launcher, wanted, running) : edit
}

const isHeapFlag = (flag: string): boolean => /^-Xm[xs]/.test(flag)

/** Appends the flags that an edit has left unmet to the first file in which they take effect. */
async function appendMissing(
  launcher: FlagLauncher,
  inPlaceEdit: FlagEdit,
  wanted: WantedFlags,
): Promise<FlagEdit | Obstacle> {
  let unmet = unmetFlags(wanted, inPlaceEdit.command.flags)
  if (isEmpty(unmet)) return inPlaceEdit
  // Null asks for the removal of a flag, which appending cannot achieve.
  const unremovedName = Object.keys(unmet).find((name) => unmet[name] === null)
  if (unremovedName !== undefined) return explainUnmetFlag(launcher, unremovedName)

  const missingFlags = Object.values(unmet).filter((flag) => flag !== null)
  // A carrier adds the flags in one place, such as SERVER_JVMFLAGS in java.env, and returns the resulting edits.
  for (const carrier of launcher.carriers(missingFlags.every(isHeapFlag))) {
    const edits = carrier(inPlaceEdit.edits, missingFlags)
    if (edits === undefined) continue
    const next = await commandAfter(launcher, edits, wanted)
    if (next === undefined) continue
    const stillUnmet = unmetFlags(wanted, next.flags)
    if (isEmpty(stillUnmet)) return { edits, command: next }
    unmet = stillUnmet
  }
  return explainUnmetFlag(launcher, Object.keys(unmet)[0]!)
}

/** Undefined if the launcher would fail, or would change a flag that is not in `wanted`. */
async function commandAfter(
  launcher: FlagLauncher,
  edits: Texts,
  wanted: WantedFlags,
): Promise<JavaCommand | undefined> {
  const next = edits.size === 0 ? launcher.command : await launcher.ask(edits)
  return next !== undefined && keepsOtherFlags(launcher.command.flags, next.flags, wanted) ? next : undefined
}

/** A file can also have the flags of other programs, so an occurrence is replaced only if the server's flags depend on it. */
async function replaceInPlace(launcher: FlagLauncher, unmet: WantedFlags, wanted: WantedFlags): Promise<FlagEdit> {
  const files = launcher.files.filter(({ isOwn, text }) => isOwn && text !== null)
  const places = files.flatMap(({ path, text }) => occurrencesIn(text!, unmet).map((index) => ({ path, index })))
  const replaceAt = async (chosenPlaces: typeof places): Promise<FlagEdit | undefined> => {
    const edits = new Map<string, string>()
    for (const { path, text } of files) {
      const isChosen = (index: number): boolean =>
        chosenPlaces.some((place) => place.path === path && place.index === index)
      const newText = replaceFlags(text!, unmet, isChosen)
      if (newText !== text) edits.set(path, newText)
    }
    const command = await commandAfter(launcher, edits, wanted)
    return command === undefined ? undefined : { edits, command }
  }

  // Replace every occurrence first, then drop each one that makes no difference to the server's flags.
  let neededPlaces = places
  let edit = await replaceAt(neededPlaces)
  if (edit === undefined) return { edits: new Map(), command: launcher.command }
  const reachedFlags = valuesIn(edit.command.flags, wanted)
  for (const place of places) {
    const others = neededPlaces.filter((other) => other !== place)
    const smallerEdit = await replaceAt(others)
    if (smallerEdit === undefined || !isEmpty(unmetFlags(reachedFlags, smallerEdit.command.flags))) continue
    neededPlaces = others
    edit = smallerEdit
  }
  return edit
}

function keepsOtherFlags(before: readonly string[], after: readonly string[], wanted: WantedFlags): boolean {
  const others = (flags: readonly string[]): string =>
    [...effectiveFlags(flags.filter((flag) => !Object.hasOwn(wanted, flagName(flag)))).values()].sort().join(' ')
  return others(before) === others(after)
}

/** Tells the operator where a flag that no edit could change has to be set by hand. */
function explainUnmetFlag({ name: launcher, unit, files, environment, command }: FlagLauncher, name: string): string {
  const flag = redactJvmFlag(name)
  const sharedFiles = files.filter(({ otherReader }) => otherReader !== undefined)
  const sharedFile = sharedFiles.findLast(({ text }) => mentions(text ?? '', name))
  if (sharedFile !== undefined) return `${flag} is set in ${sharingText(sharedFile)}`
  const foreignFile = files.findLast(({ text, isOwn }) => !isOwn && mentions(text ?? '', name))
  if (foreignFile !== undefined) {
    return `${flag} is set in ${foreignFile.path}, which is not this server's own file. Edit that file`
  }
  const variables = Object.keys(environment).filter((variable) => mentions(environment[variable]!, name))
  const caller = unit ?? `the command that calls ${launcher}`
  if (variables.length > 0) {
    return `${flag} comes from ${variables.join(' and ')} in the environment. Change that in ${caller}`
  }
  const lastSharedFile = sharedFiles.at(-1)
  if (lastSharedFile !== undefined) return `${flag} would have to be set in ${sharingText(lastSharedFile)}`
  if (effectiveFlags(command.flags).has(name)) return `${launcher} sets ${flag} itself. Edit that script`
  return `${launcher} reads no file that can take ${flag}. Set it in ${caller}`
}

const sharingText = ({ path, otherReader }: FlagFile): string =>
  `${path}, which ${otherReader} also reads. Give this server a file of its own, or edit that one for both`
