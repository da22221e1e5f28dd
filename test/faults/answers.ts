/* What the reading commands and dry runs say about a state, and the rules by which they must agree. */
import type { HostEnsemble } from '../helpers/hosts/ensemble.ts'
import { sshAddress } from '../helpers/hosts/route.ts'
import type { AgreementPlan } from './agreement-plan.ts'
import type { Damage } from './damage.ts'
import { connectionFlagsOf, isSingle, type Layout } from './layout.ts'
import type { Harm, State } from './states.ts'

interface Finding {
  readonly code: string
  readonly severity: string
  readonly message: string
  readonly member?: string
  readonly remedy?: string
}

export interface Answer {
  readonly args: string
  readonly kind: 'report' | 'restart' | 'membership change'
  readonly exitCode: number | null
  readonly findings: readonly Finding[]
  readonly refusal: string | undefined
}

/** The arguments of a command, or false if it does not apply. */
type Question = readonly [Answer['kind'], string | false]

/** These findings describe the test machine's load, the test's settings or its recent restarts, and not the state. */
export const UNRELATED =
  /^health\.(slow-answer|(\w+-)?latency|fsync|jvm-pause|gc-|clock|swap|lag)|^config\.super-digest|two-voters|one-voter|\.downtime$|not-quiet|not-compared/
export const REFUSED = 5
const LOGIN = '--auth-user super --password-file super.password'
/** Without a state of its own, each check would report the restarts of the test. */
const HEALTH_CHECK = 'health check --state "$(mktemp -d)/state.json"'

function restartsOf(layout: Layout, id: number): readonly Question[] {
  const flags = `${isSingle(layout) ? '--accept downtime' : `--member ${id}`} --dry-run`
  const canEnable = layout.topology === 'standalone' && layout.zookeeper !== '3.4'
  return [
    ['restart', `roll restart ${flags}`],
    ['restart', `roll config --set snapCount=90000 ${flags}`],
    ['restart', canEnable && `reconfig enable ${LOGIN} --dry-run`],
  ]
}

/** Server `id` is in the state, and `other` is another follower. */
export function stateQuestions(layout: Layout, id: number, other: number | undefined): readonly Question[] {
  const canRemove = layout.reconfig && layout.topology !== 'weights' && other !== undefined
  return [
    ['report', HEALTH_CHECK],
    ['report', !isSingle(layout) && 'health network'],
    ['report', layout.quorumTls && 'health certs'],
    ['report', !isSingle(layout) && 'ensemble divergence'],
    ...restartsOf(layout, id),
    ['membership change', canRemove && `reconfig remove ${other} --accept two-voters --dry-run`],
  ]
}

export function damageQuestions(layout: Layout, id: number, kind: Damage['kind']): readonly Question[] {
  return [
    ['report', HEALTH_CHECK],
    ['report', 'diagnose --collect'],
    ['report', kind === 'deletion' && `data doctor --member ${id}`],
    ...(kind === 'firewall' ? [] : restartsOf(layout, id)),
  ]
}

/** An address comes with flags for what an inventory says beyond the target. */
function targetOf({ route, ...layout }: AgreementPlan, args: string): string {
  if (route.via === 'inventory') return '--ensemble prod'
  if (args.startsWith('data doctor')) return sshAddress(route.entry)
  return `${sshAddress(route.entry)} ${connectionFlagsOf(layout)} ${layout.reconfig ? LOGIN : ''}`
}

export async function askAll(
  ensemble: HostEnsemble,
  plan: AgreementPlan,
  questions: readonly Question[],
): Promise<readonly Answer[]> {
  const answers: Answer[] = []
  for (const [kind, args] of questions) {
    if (args === false) continue
    const { exitCode, stdout, stderr } = await ensemble.zkops(`${args} ${targetOf(plan, args)} --json`)
    if (!stdout.startsWith('{')) throw new Error(`zkops ${args} exits with ${exitCode}: ${stderr}`)
    const { findings = [], refused, error } = JSON.parse(stdout)
    const refusal = refused ? `${refused.code}: ${refused.why}` : error && `${error.code}: ${error.message}`
    answers.push({
      args,
      kind,
      exitCode,
      refusal,
      findings: findings.filter(({ code }: Finding) => !UNRELATED.test(code)),
    })
  }
  return answers
}

export const warnings = ({ findings }: Answer): readonly Finding[] =>
  findings.filter(({ severity }) => severity !== 'info')

/** Whether `health check` admits that it has not checked quorum TLS, which needs a probe. */
export const admitsUncheckedTls = (findings: readonly Pick<Finding, 'message'>[]): boolean =>
  findings.some(({ message }) => /not checked/.test(message) && /TLS/.test(message))

export type Truth = Pick<State, 'named' | 'needs' | 'reminder'> & { readonly harms: Harm | 'its data' }

/** Returns the rules that the answers break. A restart has confirmed what the state of server `id` harms. */
export function disagreements(answers: readonly Answer[], id: number, truth: Truth): readonly string[] {
  const { harms, named = /^/, needs, reminder } = truth
  const mustRefuse: readonly Answer['kind'][] = {
    nothing: [],
    'its next start': ['restart'] as const,
    'its next sync': ['restart', 'membership change'] as const,
    'its next connection': ['membership change'] as const,
    'every new connection': ['restart', 'membership change'] as const,
    'a membership change': ['membership change'] as const,
    'its data': ['membership change'] as const,
  }[harms]
  // With an expired certificate in memory, the restart is the repair.
  const mustAllow = ({ kind, args }: Answer): boolean =>
    harms === 'nothing' ||
    (kind === 'restart' && harms === 'its next connection') ||
    (args.startsWith('roll restart') && harms === 'a membership change')
  const reporter = answers.find(
    (answer) => answer.kind === 'report' && warnings(answer).some(({ member }) => member === String(id)),
  )
  const although = reporter === undefined ? '' : `, although ${nameOf(reporter)} reports it`
  return answers.flatMap((answer) => {
    const { kind, exitCode, refusal, findings } = answer
    const name = nameOf(answer)
    if (mustRefuse.includes(kind) && exitCode !== REFUSED) return `${name} is not refused${although}`
    if (mustRefuse.includes(kind) && !named.test(refusal ?? ''))
      return `${name} is refused for another reason (${refusal})`
    if (kind !== 'report' && mustAllow(answer) && exitCode !== 0) return `${name} is refused (${refusal})`
    if (harms === 'nothing') {
      const expected = name === 'health certs' ? reminder : undefined
      const unexpected = warnings(answer).filter(({ code, member }) => code !== expected || member !== String(id))
      if (expected !== undefined && unexpected.length === warnings(answer).length) return `${name} omits ${expected}`
      const problems = [...unexpected.map(({ code, message }) => `${code}: ${message}`), refusal ?? []].flat()
      return problems.map((problem) => `${name} reports ${problem}`)
    }
    // Restarting only the member with other data may be part of its repair, so that is allowed, but never silently.
    const covers =
      name === 'health check' ||
      (harms === 'its data' && (name === 'ensemble divergence' || (kind === 'restart' && exitCode === 0)))
    const isSilent = !warnings(answer).some(({ code, message }) => named.test(`${code} ${message}`))
    if (name === 'health certs' && harms.endsWith('connection') && isSilent) return `${name} finds nothing`
    const isAdmitted = needs === 'quorum TLS' && admitsUncheckedTls(findings)
    return covers && isSilent && !isAdmitted ? `${name} finds nothing${although}` : []
  })
}

export const nameOf = ({ args }: Answer): string => args.split(' ', 2).join(' ')
