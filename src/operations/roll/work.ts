/* The types that describe a roll: its members, its steps, and what each kind of roll adds to a restart. */

import type { Journal } from '../../change/ensemble/journal.ts'
import type { Phase } from '../../change/install/job.ts'
import type { RestartEnv, RestartWork } from '../../change/restart/commands.ts'
import type { RollMember, RollView } from '../../change/restart/view.ts'
import type { Protection } from '../../change/secrets/protection.ts'
import type { Release } from '../../config/release.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import type { MemberAction } from '../../ensemble/member-actions.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import type { WantedFlags } from '../../hosts/launcher/flags.ts'
import type { Applied, Check, Plan, PlanBase, Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count, NonNegative } from '../../support/json-types.ts'
import type { Stage } from './tls/stages.ts'

export interface RollOptions {
  readonly live: FoundTarget
  /** The ids to restart, or undefined for all members. */
  readonly servers: readonly number[] | undefined
  /** Of those, only the members whose next start differs from their running process. */
  readonly ifPending?: boolean | undefined
  /** The plan only answers whether the members may stop, so it needs no command that restarts them. */
  readonly isQuestion?: boolean | undefined
  /** A local shell command that restarts a member. */
  readonly exec: string | undefined
  /** The pause between two members (default: twice the syncLimit). */
  readonly settleMs: number | undefined
  /** The timeout for a command, and then for the member to rejoin (default: the servers' own limits plus a margin). */
  readonly waitMs: number | undefined
  /** The value of {to} in commands. */
  readonly to?: string | undefined
  /** Risks and lint codes that the user accepts. */
  readonly accept?: readonly string[] | undefined
  /** If false, a member that fails to rejoin keeps its new file. */
  readonly rollback?: boolean | undefined
  /** The kind to show in the plan if the executor check fails before the `RollKind` can be built. */
  readonly kind?: RollKind['kind']
}

/** The context from which a kind of roll is built. */
export interface RollEnv extends RestartEnv {
  readonly members: readonly RollMember[]
  /** The flags that repeat this roll's --exec and accepted risks in suggested commands. */
  readonly flags: string
}

/** What each kind of roll stores in its journal for a resume. `folder` holds the old and the new files. */
export interface KindData {
  'roll restart': null
  'roll config': { readonly folder: string }
  /** `from` is the release that an only server returns to if the upgrade fails. */
  'roll upgrade': { readonly to: string; readonly from?: string | undefined }
  'roll tls': { readonly off: boolean; readonly phases: readonly { readonly to: Stage; readonly folder: string }[] }
  /** `myid` is the file to create, if any. Earlier releases record an accepted outage only in `downtime`. */
  'reconfig enable': { readonly folder: string; readonly downtime: boolean; readonly myid: string | null }
}

export type KindName = keyof KindData

/** What a kind of roll adds to the order, the gates and the journal. */
export interface RollKind<K extends KindName = KindName> {
  readonly kind: K
  /** Each phase is completed on all members, one at a time, before the next begins. */
  readonly phases: readonly RollPhase[]
  /** Members whose file was installed by a failed roll. One of them may be down, and is then repaired first. */
  readonly repairs?: readonly number[]
  /** The release that the members will start with, if the roll changes it. */
  readonly release?: Release
  /** The user has asked to remove the setting clientPort. */
  readonly removesClientPort?: boolean | undefined
  readonly base?: PlanBase
  /** Stored in the journal for a resume. */
  readonly data?: KindData[K]
  readonly refused?: Refusal | null
  readonly findings?: readonly Finding[]
  /** The digest login that the roll sets up, as `user:password`. */
  readonly credentials?: string | null
  readonly undo?: string | undefined
  /** `undo` describes what to do, and cannot be run as a command. */
  readonly isUndoManual?: boolean
  /** Called once, after confirmation and before the journal is created. */
  readonly begin?: () => Promise<void>
  /** Local steps after the last restart. One that fails does not stop the roll, so `checks` must report it. */
  readonly closing?: readonly Phase[] | undefined
  readonly checks?: (members: readonly RollMember[]) => Promise<readonly Check[]>
}

/** Every hook must be idempotent, because a step is repeated after a crash. */
export interface RollPhase {
  /** The action of this phase's plan steps. */
  readonly verb: string
  /** Shown in the plan, in addition to the commands. */
  readonly detail?: (member: RollMember) => string
  /** Returns why the phase may not proceed. It is checked before each restart. */
  readonly gate?: (view: RollView) => Promise<string | undefined>
  /** Called before the member is stopped. */
  readonly before?: (member: RollMember) => Promise<void>
  /** The file that `before` has replaced on this member, if any. */
  readonly replaced?: (member: RollMember) => ReplacedFile | undefined
  /** Returns the member to its previous release, if that is safe. `member` is its state after the failed step. */
  readonly revert?: (member: RollMember, work: RollWork) => Reversal | undefined
  /** The zoo.cfg that this phase installs on the member, if any. */
  readonly newConfig?: (member: RollMember) => Uint8Array | undefined
  /** That file as it is written, if `newConfig` only works in the same way. */
  readonly writtenConfig?: (member: RollMember) => Uint8Array | undefined
  /** The other files that this phase installs on the member, by path. Null removes one. */
  readonly newFiles?: (member: RollMember) => Readonly<Record<string, string | null>>
  /** The names of the JVM flags that this phase changes on the member, such as `-Djute.maxbuffer`. */
  readonly changedFlags?: (member: RollMember) => readonly string[]
  /** The values that those flags get. */
  readonly newFlags?: (member: RollMember) => WantedFlags | undefined
  readonly actions?: (member: RollMember) => readonly MemberAction[]
  /** Whether the member needs no restart. It is evaluated for the plan. */
  readonly isDone?: (member: RollMember) => boolean
  /** Checks the member once it is back, and returns the problem, if any. */
  readonly after?: (member: RollMember) => Promise<string | undefined>
}

export interface Reversal {
  /** What the member gets back, such as `release 3.8.4`. */
  readonly subject: string
  /** The instruction for the user if `restore` fails. */
  readonly manual: string
  /** Returns the actions that restart the member, if they are not the usual ones. */
  restore(): Promise<readonly MemberAction[] | undefined>
}

export interface ReplacedFile {
  readonly path: string
  /** The copy of the old file on this machine. */
  readonly backup: string
  /** How to restore it by hand, if copying `backup` does not. */
  readonly manual?: string
  restore(): Promise<void>
}

export interface Rollback {
  readonly id: Count
  /** @description Whether the old file or release is in place again. */
  readonly restored: boolean
  /** @description Whether the member is serving again. */
  readonly serving: boolean
}

/** One member's restart in a phase. Steps are numbered from 1. */
export interface RollStep {
  readonly phase: number
  readonly id: number
}

/** The paths that a roll closes to other users, and those of an earlier roll that it opens again. */
export interface PathChanges {
  readonly closing: readonly Protection[]
  readonly reopening: readonly Protection[]
}

/** The data that a roll stores in its journal. */
export interface RollData {
  readonly steps: readonly RollStep[]
  readonly settleMs: number
  readonly waitMs: number
  /** Missing in journals of earlier releases. */
  readonly bootMs?: number
  readonly exec: string | null
  readonly to: string | null
  /** These three fields are missing in journals of earlier releases. */
  readonly pathChanges?: PathChanges | undefined
  readonly accept?: readonly string[]
  readonly rollback?: boolean
  /** The data that is specific to the kind of roll. */
  readonly kind: KindData[KindName]
}

export interface RollBase extends PlanBase {
  /** The membership, which must not change during the roll, except to `deployed`. */
  readonly configuration: string | null
  /** The members when the roll was planned. */
  readonly members?: readonly Pick<RollMember, 'id'>[]
  /** The static server list that the roll activates. */
  readonly deployed?: string
}

export type RollJournal = Journal<'roll', RollBase, RollData>

export type RollKindOf<K extends KindName = KindName> = (env: RollEnv) => Promise<RollKind<K>>

export interface RollWork extends RollEnv, RestartWork {
  readonly kind: RollKind
  readonly plan: Plan<RollBase>
  readonly steps: readonly RollStep[]
  /** The numbers of the completed steps. */
  readonly done: ReadonlySet<number>
  readonly settleMs: number
  readonly exec: string | undefined
  readonly to: string | undefined
  readonly rollback: boolean
  readonly isQuestion?: RollOptions['isQuestion']
  readonly pathChanges?: PathChanges | undefined
  readonly resumed: RollJournal | null
  /** The baselines that earlier attempts recorded, by step number. */
  readonly baselines?: ReadonlyMap<number, Baseline>
}

/** A roll whose steps are not planned yet. */
export type Unplanned = Omit<RollWork, 'plan' | 'steps' | 'done' | 'resumed' | 'outage'>

/** The outcome of one member's restart. */
export interface RolledMember {
  readonly id: Count
  readonly role: 'participant' | 'observer'
  /** @description The member's state before the restart. */
  readonly state: string
  /** @description Time spent running commands. */
  readonly commandsMs: Count
  /** @description Time from the end of the commands until the member was serving again. */
  readonly readyMs: Count
  readonly settleMs: Count
}

export interface RollTiming {
  readonly totalMs: Count
  /** @description Time spent in commands, waiting for members to serve, and in pauses. */
  readonly waitedMs: Count
  readonly waitedShare: NonNegative
}

export interface RollApplied extends Applied {
  /** @description The members in restart order. */
  readonly members: readonly RolledMember[]
  readonly timing: RollTiming
  /** @description Present if a member failed with its new zoo.cfg or release and a rollback was attempted. */
  readonly rollback?: Rollback
}
