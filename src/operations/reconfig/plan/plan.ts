/*
 * Plans a membership change from the current and the desired state, without I/O.
 *
 * 1. The request is checked for unknown or reused ids, silent replacements, and joiners that are down or behind.
 * 2. Candidate paths (wanted.ts) are tried, shortest first. A path is taken if the checker (quorum/check-plan.ts) finds
 *    no failure that blocks it, it never has exactly two voters, and it leaves the leader unchanged.
 * 3. Each step becomes a request that is conditional on the version from the previous step. The undo is a command.
 *
 * `base` records the inputs, so that a saved plan can be simulated, and refused if the ensemble has changed.
 */

import type { Journal } from '../../../change/ensemble/journal.ts'
import type { ReconfigRequest } from '../../../net/client/types.ts'
import { checkPlan } from '../../../quorum/check-plan.ts'
import { counterexampleText } from '../../../quorum/counterexample.ts'
import { memberNames, type ParsedMembership } from '../../../quorum/membership.ts'
import { votersOf } from '../../../quorum/quorum.ts'
import {
  LOSES_NOTHING,
  makePlan,
  type Plan,
  type PlanBase,
  type PlanStep,
  type Refusal,
  reversibleStep,
} from '../../../support/change.ts'
import { NOTHING_TO_UNDO } from '../../../support/plan-phrases.ts'
import { ACCEPTABLE_RISKS } from '../../../support/reconfig-risks.ts'
import type { InstallRecord } from '../install/install.ts'
import {
  type CurrentState,
  entriesOf,
  isHierarchical,
  lineOf,
  type MemberObservation,
} from '../observe/current-state.ts'
import { refusedPath } from './path-refusals.ts'
import { type Acceptable, type Accepted, refusedRequest } from './refusals.ts'
import { argumentsOf, type UndoRequest, undoRequestOf } from './undo-request.ts'
import { type DesiredChange, type Path, pathsOf } from './wanted.ts'

export type { Acceptable } from './refusals.ts'

/** The arguments of one reconfig request. */
export interface ReconfigStep extends Omit<ReconfigRequest, 'version'> {
  readonly to: ParsedMembership
}

export interface ReconfigPlan {
  readonly plan: Plan<ReconfigBase>
  readonly requests: readonly ReconfigStep[]
  readonly refused: Refusal | null
  /** The subcommand of the undo. */
  readonly undoKind?: UndoRequest['kind'] | undefined
}

export interface ReconfigBase extends PlanBase {
  /** A hexadecimal string when read from a file. */
  readonly version: bigint | string
  /** The entries of the initial membership, then those after each step. */
  readonly memberships: readonly (readonly string[])[]
  readonly down: readonly number[]
  readonly behind: readonly number[]
}

interface ReconfigData {
  readonly accept: readonly Acceptable[]
  readonly steps: readonly (Omit<ReconfigStep, 'to'> & { readonly to: readonly string[] })[]
  readonly stop?: boolean
  readonly install?: InstallRecord | undefined
}

export type ReconfigJournal = Journal<'reconfig', ReconfigBase, ReconfigData>

const REQUEST = 'reconfig'

/** The numbers of the requests among the steps that a journal has stored. */
export const requestNumbers = ({ plan }: Pick<Journal, 'plan'>): readonly number[] =>
  plan.steps.filter(({ action }) => action === REQUEST).map(({ n }) => n)

export function requestStep(ensemble: string, { joining, leaving, members }: ReconfigStep): Omit<PlanStep, 'n'> {
  const parts = Object.entries({ 'all members': members, leaving, joining }).filter(([, value]) => value !== null)
  return reversibleStep(REQUEST, ensemble, parts.map((part) => part.join(': ')).join('; '))
}

/** Throws `usage` for an invalid server.N entry. */
export function planReconfig(
  wanted: DesiredChange,
  currentState: CurrentState,
  accept: Accepted = new Set(),
): ReconfigPlan {
  const chosen = choosePath(wanted, currentState, accept)
  if (chosen.refused !== undefined) return refusedPlan(wanted, currentState, chosen.refused)
  const requests = requestsOf(chosen.path, currentState.membership)
  if (requests.length === 0) {
    const why = 'the ensemble already has this membership; the request would only create a new version'
    return refusedPlan(wanted, currentState, { code: 'refused.nothing-to-do', why, counterexample: null })
  }
  const undoRequest = undoRequestOf(wanted, currentState.membership, requests.length)
  const undo = undoOf(undoRequest, currentState, chosen.path, accept)
  return { plan: planOf(wanted, currentState, chosen.path, undo), requests, refused: null, undoKind: undoRequest.kind }
}

/** The expected state once `membership` is committed. */
function predictState(currentState: CurrentState, membership: ParsedMembership, accepted: Accepted): CurrentState {
  // The leader after a handover is unknown, unless one voter is left.
  const afterHandover = (member: MemberObservation): MemberObservation =>
    accepted.has('leader') && member.connectedAs === 'leader' ? { ...member, connectedAs: 'follower' } : member
  const seen = new Map([...currentState.seen].map(([id, member]) => [id, afterHandover(member)]))
  const [firstVoter, ...otherVoters] = votersOf(membership)
  if (otherVoters.length === 0) seen.set(firstVoter!, { runs: true, synced: true, connectedAs: 'leader' })
  return { ...currentState, membership, seen }
}

/** Builds the undo command, with the --accept values it will need if the same servers are still running. */
function undoOf(undoRequest: UndoRequest, currentState: CurrentState, path: Path, accepted: Accepted): string {
  const stateAfter = predictState(currentState, path.at(-1)!, accepted)

  // Plan the undo repeatedly, each time accepting the risk for which it was refused.
  const accept = new Set<Acceptable>()
  for (;;) {
    const { refused } = choosePath(undoRequest, stateAfter, accept)
    const reason = ACCEPTABLE_RISKS.find((risk) => refused?.code === `refused.${risk}`)
    if (reason === undefined || accept.has(reason)) break
    accept.add(reason)
  }
  const flag = accept.size === 0 ? '' : ` --accept ${[...accept].join(' ')}`
  return `zkops reconfig ${undoRequest.kind} ${argumentsOf(undoRequest)}${flag}`
}

type Choice = { readonly path: Path; readonly refused?: undefined } | { readonly refused: Refusal }

/** Returns the first safe path, or else the refusal of the first path. */
function choosePath(wanted: DesiredChange, currentState: CurrentState, accept: Accepted): Choice {
  let refused = refusedRequest(wanted, currentState, accept)
  if (refused !== undefined) return { refused }
  for (const path of pathsOf(wanted, currentState)) {
    const pathRefusal = refusedPath(path, currentState, accept) ?? unsafeRefusal(path, currentState, accept)
    if (pathRefusal === undefined) return { path }
    refused ??= pathRefusal
  }
  return { refused: refused! }
}

function unsafeRefusal(path: Path, currentState: CurrentState, accept: Accepted): Refusal | undefined {
  if (accept.has('unsafe')) return undefined
  const { membership } = currentState
  // Two voters tolerate no failure, a risk that `--accept two-voters` explicitly allows.
  const allowsTwoVoters = accept.has('two-voters') && path.some((step) => votersOf(step).length === 2)
  const verdict = checkPlan({
    from: membership,
    steps: path.map((to) => ({ kind: 'reconfig', to })),
    ...downAndBehind(path, currentState),
    empty: [],
    emptyReturns: false,
    failures: allowsTwoVoters ? 0 : undefined,
  })
  const { counterexample } = verdict
  if (counterexample === null) return undefined
  const names = memberNames([membership, ...path])
  const { step, phase, lost, kind } = counterexample
  const example = { step, phase, kind, lost: lost.map(names).join(', ') }
  return { code: 'refused.unsafe', why: counterexampleText(counterexample, names), counterexample: example }
}

function downAndBehind(path: Path, { membership, seen }: CurrentState) {
  const ids = [...new Set([membership, ...path].flatMap(({ servers }) => [...servers.keys()]))]
  const down = ids.filter((id) => seen.get(id)?.runs !== true)
  return { down, behind: ids.filter((id) => !down.includes(id) && seen.get(id)?.synced !== true) }
}

/**
 * Builds one request for each step that changes something. ZooKeeper has two forms: an incremental request lists the
 * `joining` (new or changed) and `leaving` servers, and a bulk request lists all `members`. Groups need the bulk form.
 */
function requestsOf(path: Path, from: ParsedMembership): readonly ReconfigStep[] {
  return path.flatMap((to, i): readonly ReconfigStep[] => {
    const before = i === 0 ? from : path[i - 1]!
    const leaving = [...before.servers.keys()].filter((id) => !to.servers.has(id))
    const joining = [...to.servers.keys()].filter(
      (id) => !before.servers.has(id) || lineOf(before, id) !== lineOf(to, id),
    )
    const hasGroups = isHierarchical(before) || isHierarchical(to)
    // Servers reject an entry without a client address in an incremental request.
    if (hasGroups || joining.some((id) => to.lines.get(id)!.client === null)) {
      const members = entriesOf(to).join(',')
      return members === entriesOf(before).join(',') ? [] : [{ joining: null, leaving: null, members, to }]
    }
    if (joining.length + leaving.length === 0) return []
    const entries = joining.map((id) => lineOf(to, id))
    return [{ joining: entries.join(',') || null, leaving: leaving.join(',') || null, members: null, to }]
  })
}

function planOf(wanted: DesiredChange, currentState: CurrentState, path: Path, undo: string): Plan<ReconfigBase> {
  const { ensemble, version, membership } = currentState
  const { down, behind } = downAndBehind(path, currentState)
  return makePlan({
    kind: `reconfig ${wanted.kind}`,
    base: { ensemble, version, memberships: [membership, ...path].map(entriesOf), down, behind },
    steps: requestsOf(path, membership).map((request) => requestStep(ensemble, request)),
    loses: LOSES_NOTHING,
    undo,
  })
}

function refusedPlan(wanted: DesiredChange, currentState: CurrentState, refused: Refusal): ReconfigPlan {
  return { plan: planOf(wanted, currentState, [], NOTHING_TO_UNDO), requests: [], refused }
}
