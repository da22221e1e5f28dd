/* What a change needs to stop and start members. Rolls and the changes to a member's files share it. */
import type { TargetServer } from '../../config/inventory/target.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import type { MemberActions } from '../../ensemble/member-actions.ts'
import type { Finding } from '../../support/finding.ts'
import type { Progress } from '../../support/progress.ts'
import type { Observer } from './view.ts'

export type LoggedCause = Finding & { readonly excerpt?: string | undefined }

export interface RestartEnv {
  readonly found: FoundTarget
  readonly observer: Observer
  readonly actions: MemberActions
  readonly waitMs: number
  readonly accept: readonly string[]
  readonly signal: AbortSignal
  /** Diagnoses what the server has logged since a failed start. */
  loggedCause(server: TargetServer, sinceMs: number, signal: AbortSignal): Promise<LoggedCause | undefined>
}

export interface RestartWork extends RestartEnv {
  readonly progress: Progress
  /** Replaces `waitMs` for a member whose host reboots. */
  readonly bootMs: number
  /** Restarted members may be unable to rejoin until a quorum of them has been restarted. */
  readonly outage: boolean
}
