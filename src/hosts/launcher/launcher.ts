/* The files from which a server gets its JVM flags, and what its launcher would start if they had another content. */
import type { Syntax } from './text.ts'

/** The content of files by path, with one character per byte. */
export type Texts = ReadonlyMap<string, string>

export const NO_EDITS: Texts = new Map()

export interface FlagFile {
  readonly path: string
  readonly syntax: Syntax
  /** Null if the launcher would read the file, but it does not exist. */
  readonly text: string | null
  /** False for a file of a package, or one that other services use too. */
  readonly isOwn: boolean
  /** Names a service or a server outside the ensemble that reads the file too. */
  readonly otherReader?: string
}

export interface JavaCommand {
  readonly java: string
  /** The words before the main class and those that Java takes from its environment, from the lowest precedence to the highest. */
  readonly flags: readonly string[]
}

/** Adds flags to one of the files. Undefined if that file cannot take them. */
export type Carrier = (texts: Texts, flags: readonly string[]) => Texts | undefined

export interface FlagLauncher {
  /** Its name in messages. */
  readonly name: string
  readonly unit: string | undefined
  /** Names the command that calls it, if that can pass flags which `command` does not show. */
  readonly wrapper?: string | undefined
  readonly files: readonly FlagFile[]
  /** What it starts with the present files. */
  readonly command: JavaCommand
  /** The variables with which it is called. */
  readonly environment: Readonly<Record<string, string>>
  /** In the order of preference. */
  carriers(isHeap: boolean): readonly Carrier[]
  /** What it would start with these edits. Undefined if it would fail. */
  ask(edits: Texts): Promise<JavaCommand | undefined>
  /** Starts Java with these flags and no program. Returns its complaint, if any. */
  tryJava(flags: readonly string[]): Promise<string | undefined>
}

/** A sentence for the user that says why a member's flags cannot be changed. */
export type Obstacle = string

export const isObstacle = (outcome: unknown): outcome is Obstacle => typeof outcome === 'string'
