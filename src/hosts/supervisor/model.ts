/*
 * What a change needs from whatever runs a server: systemd, a start script, a container engine or written commands.
 *
 * This directory alone stops and starts a server. choose.ts decides from the installation record what runs it, each
 * kind of supervisor has one file, and `memberActions` puts the written commands first. stopped.ts answers whether a
 * server has stopped: a change of files needs a yes, and a restart continues unless the answer is no.
 */
import type { Refusal } from '../../support/change.ts'
import type { Survey } from '../survey/model.ts'
import type { ProbeOptions, StartProbes } from '../trial/examine.ts'

export type Verb = 'stop' | 'start' | 'restart' | 'install' | 'disable'

export interface MemberAction {
  readonly verb: Verb
  /** The exact command line, and then its side effects in parentheses. */
  readonly text: string
  /** The written command restarts the host. */
  readonly reboots?: boolean
  /** A failure of this stop counts even if the server is down. */
  readonly mustSucceed?: boolean
  /** Throws `stopped.command`, `server.timeout`, `environment.*`, `interrupted`. */
  run(signal: AbortSignal): Promise<void>
}

/** An action is undefined if the supervisor has none, or if it is not certain. */
export interface Actions {
  readonly restart?: MemberAction | undefined
  readonly stop?: MemberAction | undefined
  readonly start?: MemberAction | undefined
  /** The stop of a server that leaves the ensemble, if it differs. */
  readonly finalStop?: MemberAction | undefined
  readonly disable?: MemberAction | undefined
}

/** The actions with which a change stops a server for a while. */
export interface Service {
  readonly stop: MemberAction
  readonly start: MemberAction
}

export const serviceOf = ({ stop, start }: Actions): Service | undefined => stop && start && { stop, start }

/** The state of the service since zkops has last started it. */
export type ServiceState =
  | { readonly kind: 'running' | 'starting' | 'stopped' | 'unknown' }
  | { readonly kind: 'failed' | 'crash-loop'; readonly reason: string }

/** Why the host supplies no actions. */
export interface Doubt {
  readonly doubt: string
  /** Root would remove this reason. */
  readonly needsRoot?: boolean | undefined
  /** The restart that root would run, for a user whom sudo allows only that. */
  readonly rootRestart?: string | undefined
}

export type MaybeDoubt = { readonly [Key in keyof Doubt]?: Doubt[Key] | undefined }

export const doubtOf = ({ doubt, needsRoot, rootRestart }: MaybeDoubt): MaybeDoubt => ({
  doubt,
  needsRoot,
  rootRestart,
})

export interface Supervisor extends Actions, MaybeDoubt {
  /** What removes that reason, if written commands do not. */
  readonly doubtRemedy?: string | undefined
  /** Why the server would not start again. */
  readonly obstacle?: Refusal | undefined
  /** The same, if that concerns a stop and a start, but not a restart. */
  readonly stopObstacle?: Refusal | undefined
  /** Examines the start that follows the process of this survey. */
  probeStart?(survey: Survey, options: ProbeOptions): Promise<StartProbes>
  state(signal: AbortSignal): Promise<ServiceState>
  /** Whether the server has a process. Undefined if that cannot be seen. Throws the failures of `exec`. */
  sighting(signal: AbortSignal): Promise<Sighting | undefined>
  /** Call it once the server serves. Throws `stopped.dependent` unless all that its stop has stopped runs again. */
  settle(signal: AbortSignal, waitMs: number): Promise<void>
}

/** With `not-here`, the host shows neither the server nor its files, so the server may be in a container. */
export type Sighting = 'runs' | 'absent' | 'not-here'

/** The parts of a supervisor that can observe nothing. */
export const UNOBSERVED: Pick<Supervisor, 'state' | 'sighting' | 'settle'> = {
  state: async () => ({ kind: 'unknown' }),
  sighting: async () => undefined,
  settle: async () => {},
}
