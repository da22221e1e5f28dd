/* The current state of the ensemble, and the routine records in its logs. */
import type { DiagnoseResult, MemberCondition } from '../../operations/diagnose/result.ts'
import { countText } from '../common/amounts.ts'

const CONDITION_TEXTS: Readonly<Record<MemberCondition, string>> = {
  down: 'down',
  suspended: 'suspended',
  dark: 'no answer from the host',
  unreachable: 'running, but no answer on the client port',
  'cut-off': 'cut off from the quorum',
  syncing: 'receiving a snapshot',
  'no-leader': 'without a leader',
  standalone: 'standalone, outside the ensemble',
  unknown: 'state unknown',
  serving: 'serving',
}

export interface CurrentStateText {
  /** Such as "No quorum." */
  readonly verdict: string
  /** One sentence for each member condition, with the serving members last. Empty if all members are serving. */
  readonly members: readonly string[]
}

/** Describes the quorum and the condition of each member. Undefined if the result has no current state. */
export function currentStateText({ present, findings }: DiagnoseResult): CurrentStateText | undefined {
  if (present === undefined || present.members.length === 0) return undefined
  const { hasQuorum, members } = present
  const byCondition = Map.groupBy(members, ({ condition }) => condition)
  const servingCount = byCondition.get('serving')?.length ?? 0
  const isHealthy = servingCount === members.length

  // Running members that cannot be queried may still form a quorum, so it is then reported as unknown (null).
  const mayHaveUnseenQuorum = members.some(({ condition }) => condition === 'unreachable') && hasQuorum !== true
  const quorum = quorumText(mayHaveUnseenQuorum ? null : hasQuorum)

  const conditionLines = Object.entries(CONDITION_TEXTS).flatMap(([condition, text]) => {
    const group = members.filter((member) => member.condition === condition)
    if (group.length === 0) return []
    const names = group.map(({ id, host }) => (id === null ? host : `server ${id} (${host})`))
    return [`${names.join(', ')}: ${text}`]
  })

  const stallNote = stallText(findings)
  const negation = isHealthy ? '' : 'not '
  const certainty = byCondition.has('unknown') ? 'known to be ' : ''
  const verdict =
    members.length === 1
      ? `The server is ${negation}serving${stallNote}.`
      : `${quorum}; ${servingCount} of ${members.length} members are ${certainty}serving${stallNote}.`
  return { verdict, members: isHealthy ? [] : conditionLines }
}

/** A member with a full disk can report that it serves while every write hangs. */
function stallText(findings: DiagnoseResult['findings']): string {
  if (findings.some(({ code }) => code === 'health.no-session')) return ', but new sessions hang'
  const hasFailedWrite = findings.some(
    ({ code, source, recovered, past }) => code === 'data.disk-full' && source === 'log' && !recovered && !past,
  )
  return hasFailedWrite ? ', but writes have failed on a full disk' : ''
}

function quorumText(hasQuorum: boolean | null): string {
  if (hasQuorum === null) return 'The quorum is unknown'
  return hasQuorum ? 'The ensemble has a quorum' : 'The ensemble has no quorum'
}

/** A sentence that counts the routine log records. Undefined if there are none. */
export function routineCount({ routine }: DiagnoseResult): string | undefined {
  const total = routine.reduce((sum, { count }) => sum + count, 0)
  if (total === 0) return undefined
  return `${countText(total)} routine ${total === 1 ? 'record was' : 'records were'} set aside`
}
