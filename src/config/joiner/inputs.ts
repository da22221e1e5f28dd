/* The inputs and files of a joiner: a new server whose configuration is derived from that of an existing member. */

import type { Member, Setting } from '../member.ts'
import type { Release } from '../release.ts'
import type { Joiner } from './addresses.ts'

export interface JoinerPaths {
  /** The directory in which zoo.cfg will be installed. */
  readonly confDir: string
  /** The name under which it will be installed (default: zoo.cfg). */
  readonly configName?: string | undefined
  /** Undefined keeps the value of the existing members. */
  readonly dataDir: string | undefined
  readonly logDir: string | undefined
  readonly adminPort: number | undefined
  readonly securePort?: number | undefined
}

export interface JoinerInputs {
  /** The member whose configuration is copied. */
  readonly base: Member
  /** The server, group and weight entries of the current members. */
  readonly present: readonly Setting[]
  /** All servers that join together. */
  readonly joiners: readonly Joiner[]
  readonly paths: JoinerPaths
  readonly release: Release
  /** The member's launcher and logging files. */
  readonly companions: readonly JoinerFile[]
  /** Selects the file that holds the membership (default: the dynamic file). */
  readonly layout?: 'static' | 'dynamic'
  /** The launcher may not read the files beside zoo.cfg, so db.autocreate is set in zoo.cfg. */
  readonly hasOtherLauncher?: boolean
}

export interface JoinerFile {
  readonly name: 'zoo.cfg' | 'zoo.cfg.dynamic' | 'myid' | (typeof COMPANION_NAMES)[number]
  readonly bytes: Uint8Array
  /** The file has values that other users could not read on the existing member. */
  readonly isPrivate?: boolean
}

/** The files next to zoo.cfg that a new member needs too. */
export const COMPANION_NAMES = [
  'zookeeper-env.sh',
  'java.env',
  'environment',
  'logback.xml',
  'log4j.properties',
] as const
export const DYNAMIC_NAME = 'zoo.cfg.dynamic'
