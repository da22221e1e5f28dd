import type { Member } from '../member.ts'
import type { Renamed } from '../rewrite.ts'

export interface ConfigChange {
  readonly key: string
  /** Null if the setting is added. */
  readonly before: string | null
  /** Null if the setting is removed. A moved setting names its new file: `java.env: -D…`, `zoo.cfg.dynamic: …`. */
  readonly after: string | null
  readonly why: string
  /** The setting had no effect before the conversion and has one after it. */
  readonly takesEffect: boolean
}

/** The edits that a conversion has collected so far. */
export interface Draft {
  readonly member: Member
  /** Edits to zoo.cfg, by key. */
  readonly zooCfg: Map<string, string | Renamed | null>
  /** Flags for java.env. The map key is the text of the flag before its value. */
  readonly flags: Map<string, string>
  readonly changes: ConfigChange[]
  /** Keys that the user must move to java.env, because they contain shell metacharacters. */
  readonly manualKeys: string[]
}

export function recordChange(
  draft: Draft,
  change: Omit<ConfigChange, 'takesEffect'> & { readonly takesEffect?: boolean },
): void {
  draft.changes.push({ takesEffect: false, ...change })
}

/** Sets a key in zoo.cfg to `after`, or removes it if that is null, and records the change. */
export function setKey(draft: Draft, change: Omit<ConfigChange, 'takesEffect'>): void {
  draft.zooCfg.set(change.key, change.after)
  recordChange(draft, change)
}
