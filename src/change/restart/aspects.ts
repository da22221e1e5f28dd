/* The aspects of a member that are compared across a restart, and how a difference is reported. */

import { nameList } from '../../ensemble/network/model.ts'
import { type Comparison, unknown } from '../../ensemble/restart/compare.ts'
import type { Check } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { gapField } from '../../support/setup-gaps.ts'
import type { RollMember } from './view.ts'

/** `risk` is the value of --accept that lets the roll continue despite a difference. */
const SERVICE_ASPECTS = [
  {
    name: 'data',
    check: 'no data is missing',
    evidence: 'the zxid and the znode count were compared',
    code: 'stopped.data-lost',
    risk: 'data-differs',
    advice:
      'Keep clients away from it, and delete none of its files. Check which data directories and volumes it started with',
  },
  {
    name: 'ports',
    check: 'the client ports work',
    evidence: 'every known client port was tried',
    code: 'stopped.client-port',
    risk: 'client-port',
    advice: 'Check its client TLS stores, their passwords and its firewall',
  },
  {
    name: 'login',
    check: 'clients can log in',
    evidence: 'a session was opened',
    code: 'stopped.login',
    risk: 'login',
    advice: 'Check its JAAS file, certificates and authentication settings, or pass the new credentials',
  },
] as const

export const LAUNCH_ASPECTS = [
  {
    name: 'user',
    check: 'the server runs as its user',
    evidence: 'the user of the process was compared',
    code: 'stopped.user',
    risk: 'user',
    advice: "Stop it, give its files back to the server's user (chown), and correct the command that starts it",
  },
  {
    name: 'flags',
    check: 'the server has its JVM flags',
    evidence: 'jute.maxbuffer and the zookeeper.* flags were compared',
    code: 'stopped.jvm-flags',
    risk: 'jvm-flags',
    advice: 'Set the flags in a file that its launcher reads, such as java.env, and restart it',
  },
] as const

const ASPECTS = [...SERVICE_ASPECTS, ...LAUNCH_ASPECTS] as const

/** The differences that a new zoo.cfg can cause. */
export const REGRESSION_CODES: readonly string[] = SERVICE_ASPECTS.map(({ code }) => code)

/** An aspect is undefined if the baseline has nothing to compare it with. */
export type Comparisons = { readonly [Name in (typeof ASPECTS)[number]['name']]?: Comparison | undefined }

/** The error for the first difference that is not accepted. */
export function regressionOf(
  member: RollMember,
  comparisons: Comparisons,
  accept: readonly string[],
): ZkopsError | undefined {
  for (const { name, code, risk, advice } of ASPECTS) {
    const comparison = comparisons[name]
    if (comparison?.answer !== 'no' || accept.includes(risk)) continue
    const hint = `${advice}. If the difference is intended, pass --accept ${risk}.`
    return new ZkopsError(code, `${member.name} is serving again, but ${comparison.why}`, { hint })
  }
  return undefined
}

/** Members are grouped by the reason of their result. Those that have passed have none. */
const NO_DIFFERENCE = ''

/** `compared` has an entry for each member that this run restarted. */
export function comparisonChecks(compared: ReadonlyMap<number, Comparisons | undefined>): readonly Check[] {
  return ASPECTS.flatMap(({ name, check, evidence }): readonly Check[] => {
    const results = [...compared].map(([id, comparisons]) => ({ id: String(id), result: comparisons?.[name] }))
    if (results.every(({ result }) => result === undefined)) return []
    const groups = Map.groupBy(results, ({ result = unknown('nothing to compare with') }) =>
      result.answer === 'yes' ? NO_DIFFERENCE : result.why,
    )
    const details = [...groups].map(([why, group]) => {
      const servers = nameList(group.map(({ id }) => id))
      return why === NO_DIFFERENCE ? `${evidence} on ${servers}` : `${servers}: ${why}`
    })
    const isConfirmed = results.every(({ result }) => result?.answer === 'yes')
    const reasons = [...groups.keys()].filter((why) => why !== NO_DIFFERENCE)
    return [{ check, ok: isConfirmed ? true : null, detail: details.join('; '), ...gapField(reasons) }]
  })
}
