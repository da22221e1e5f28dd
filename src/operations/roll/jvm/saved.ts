/*
 * The launcher files of a roll, saved next to its zoo.cfg files as old/jvm-flags.json and new/jvm-flags.json. Each lists
 * the state of the members on that side of the change, so `zkops roll config DIR/old` is the undo.
 */
import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { WantedFlags } from '../../../hosts/launcher/flags.ts'
import { putOwnFile } from '../../../io/replace-file.ts'
import { attempt, ZkopsError } from '../../../support/errors.ts'
import { LIMITS, readBounded } from '../../../support/limits.ts'

export interface FlagState {
  /** The content by path, with one character per byte. Null for a file that does not exist. */
  readonly files: Readonly<Record<string, string | null>>
  /** What a server that starts with these files has for the flags that the roll changes. */
  readonly flags: WantedFlags
}

export interface FlagDraft {
  readonly id: number
  /** The unit that starts the server, which systemd may have to load again. */
  readonly unit: string | undefined
  readonly before: FlagState
  readonly after: FlagState
}

export type SavedState = FlagState & Pick<FlagDraft, 'id' | 'unit'>

const FORMAT_VERSION = 1

const savedFlagsFile = (directory: string): string => join(directory, 'jvm-flags.json')

/** Throws `stopped.output`. */
export async function saveFlagDrafts(directory: string, drafts: readonly FlagDraft[]): Promise<void> {
  if (drafts.length === 0) return
  for (const [name, side] of [
    ['old', 'before'],
    ['new', 'after'],
  ] as const) {
    const members = drafts.map((draft): SavedState => ({ id: draft.id, unit: draft.unit, ...draft[side] }))
    await mkdir(join(directory, name), { recursive: true, mode: 0o700 })
    const text = `${JSON.stringify({ zkopsJvmFlags: FORMAT_VERSION, members }, null, 2)}\n`
    await putOwnFile(savedFlagsFile(join(directory, name)), Buffer.from(text), 0o600)
  }
}

/** Undefined if the directory has no saved flags. Throws `input.*`. */
export function readSavedStates(directory: string): readonly SavedState[] | undefined {
  const file = savedFlagsFile(directory)
  if (!existsSync(file)) return undefined
  const text = readBounded(file, LIMITS.configuration).toString()
  const { zkopsJvmFlags: version, members } = attempt(() => JSON.parse(text)) ?? {}
  if (version === FORMAT_VERSION && Array.isArray(members) && members.every(isState)) return members
  const isOtherVersion = typeof version === 'number' && version !== FORMAT_VERSION
  const problem = isOtherVersion ? `has format ${version}, but this zkops reads format ${FORMAT_VERSION}` : 'is damaged'
  throw new ZkopsError('input.journal', `${file} ${problem}`, { file })
}

function isState(state: Partial<SavedState> | null): state is SavedState {
  const isTexts = (record: unknown): boolean =>
    record instanceof Object && Object.values(record).every((value) => value === null || typeof value === 'string')
  return Number.isInteger(state?.id) && isTexts(state?.files) && isTexts(state?.flags)
}

/** Empty for a roll that changes no flags. Throws `input.*`. */
export function readFlagDrafts(directory: string): readonly FlagDraft[] {
  const old = readSavedStates(join(directory, 'old')) ?? []
  return (readSavedStates(join(directory, 'new')) ?? []).map(({ id, unit, ...after }) => {
    const before = old.find((state) => state.id === id)
    if (before !== undefined) return { id, unit, before, after }
    throw new ZkopsError('input.journal', `${directory} lacks the old JVM flags of server ${id}`)
  })
}
