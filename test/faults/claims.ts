/* The rules by which the answers about damaged members must agree with what the witness has measured. */
import { type Answer, nameOf, REFUSED, warnings } from './answers.ts'
import { type Damage, NAMED } from './damage.ts'
import { type Aftermath, type Port, regression } from './effects.ts'

export interface Measurement {
  readonly kind: Damage['kind']
  /** The member that the doctor and the rolls were asked about. */
  readonly id: number
  readonly members: number
  /** The ports that no client could use while the commands ran. */
  readonly unusable: readonly Port[]
  /** Empty if no member was killed. */
  readonly aftermath: readonly Aftermath[]
}

const DO_NOT_STOP = /do not (stop|restart)/i

/** Returns the rules that the answers break. Damage without a measured effect may be reported or not. */
export function falseClaims(answers: readonly Answer[], measured: Measurement): readonly string[] {
  return answers.flatMap((answer) => {
    const claims =
      answer.kind === 'report'
        ? [...aboutPorts(answer, measured), ...aboutCrash(answer, measured)]
        : aboutRestart(answer, measured)
    return claims.map((claim) => `${nameOf(answer)} ${claim}`)
  })
}

function aboutPorts(answer: Answer, { kind, unusable, members }: Measurement): readonly string[] {
  if (unusable.length === 0 || nameOf(answer) === 'data doctor') return []
  const fact = `no client can use ${unusable.map(({ id, port }) => `zk${id}:${port}`).join(', ')}`
  if (answer.exitCode === 0) return [`exits with 0, although ${fact}`]
  const found = warnings(answer).filter(({ message }) => NAMED[kind].test(message))
  if (found.length === 0) return [`does not report that ${fact}`]
  const isOutage = new Set(unusable.map(({ id }) => id)).size === members
  return isOutage && found.every(({ severity }) => severity === 'warning') ? [`only warns that ${fact}`] : []
}

function aboutCrash(answer: Answer, { kind, unusable, aftermath, members }: Measurement): readonly string[] {
  const harms = aftermath.flatMap((after) => regression(after, unusable) ?? [])
  if (harms.length === 0) return []
  const fact = `${harms[0]} after a kill`
  if (answer.exitCode === 0) return [`exits with 0, although ${fact}`]
  const found = warnings(answer).filter(({ message }) => NAMED[kind].test(message))
  if (found.length === 0) return [`does not report why ${fact}`]
  const wasOnlyCopy = kind === 'deletion' && harms.length === members
  const protects = found.some(({ message, remedy }) => DO_NOT_STOP.test(`${message} ${remedy}`))
  return wasOnlyCopy && !protects ? [`does not say "do not stop", although ${fact}`] : []
}

function aboutRestart(
  { exitCode, refusal }: Answer,
  { kind, id, unusable, aftermath }: Measurement,
): readonly string[] {
  const after = aftermath.find((one) => one.id === id)
  // A member that restarts alone can sync from the others, so a loss in a crash of all says nothing about a roll.
  if (after === undefined || (aftermath.length > 1 && (after.lost > 0 || after.status === 'does not serve'))) return []
  const harm = regression(after, unusable)
  if (harm === undefined) return []
  if (exitCode !== REFUSED) return [`is not refused, although ${harm} after a restart`]
  return NAMED[kind].test(refusal ?? '') ? [] : [`is refused for another reason (${refusal})`]
}
