/* Builds the context in which a change stops and starts members. */
import { actionMember, type RollView } from '../../change/restart/view.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { WRONG_ENSEMBLE } from '../../ensemble/inventory/wrong-ensemble.ts'
import { memberActions } from '../../ensemble/member-actions.ts'
import { quoted } from '../../support/shell-words.ts'
import { expectationsOf, healthView } from '../health/view.ts'
import type { Unplanned } from './work.ts'

/** Added to the servers' own timeouts, because an election notification may take a minute. */
const WAIT_MARGIN_MS = 60_000
/** The lowest assumed rate at which a snapshot is transferred and loaded. */
const LOAD_BYTES_PER_MS = 5000

type BaseEnv = Omit<Unplanned, 'kind' | 'settleMs' | 'bootMs' | 'rollback'>

export const loggedCause: BaseEnv['loggedCause'] = async (...args) => {
  const sinceRestart = await import('../diagnose/collect/since-restart.ts')
  return sinceRestart.loggedCause(...args)
}

export const loadMs = (bytes: number): number => Math.round(bytes / LOAD_BYTES_PER_MS)

/** Accepted lint errors belong to one change of settings, and an accepted ensemble is recorded, so neither is repeated. */
export function riskFlags(accept: readonly string[]): string {
  const risks = accept.filter((risk) => !risk.startsWith('config.') && risk !== WRONG_ENSEMBLE)
  return risks.map((risk) => ` --accept ${risk}`).join('')
}

export async function envOf(parts: Omit<BaseEnv, 'actions' | 'flags' | 'loggedCause'>): Promise<BaseEnv> {
  const { found, observer, waitMs: timeoutMs, accept, exec, to } = parts
  const members = observer.first.members.map(actionMember)
  const actions = await memberActions({ target: found.target, members, exec, to, timeoutMs })
  const execFlag = exec === undefined ? '' : ` --exec ${quoted(exec)}`
  const flags = execFlag + riskFlags(accept)
  return { ...parts, actions, flags, loggedCause }
}

/** `bytes` is the size of the files that a member has to load, if that is known. */
export function defaultWaitMs({ members, overview }: RollView, target: Target, bytes: number = 0): number {
  const sizes = members.map(({ answer }) => answer?.metrics.get('approximate_data_size') ?? 0)
  return (
    healthView(overview, expectationsOf(target), null).initLimitMs() +
    loadMs(Math.max(bytes, ...sizes)) +
    WAIT_MARGIN_MS
  )
}
