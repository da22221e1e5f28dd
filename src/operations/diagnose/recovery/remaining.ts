/* The steps for the present faults that no repair, start or restart removes. Pure. */

import { groupDefinedBy } from '../../../support/group.ts'
import { listText } from '../../../support/plural.ts'
import type { Draft } from '../draft.ts'
import { isSymptom } from '../finding-roles.ts'
import { readingStep, remedyStep, type Step } from './steps.ts'

export const LOST_DATA = /^health\.(?:zxid-back|tree-shrank)|^diagnose\.client-ahead/

/** Faults with the same remedy share a step, unless each names a peer. The likely `cause` also gets its inquiry. */
export function remedySteps(faults: readonly Draft[], cause: Draft | undefined): readonly Step[] {
  const keyOf = (fault: Draft): unknown => (isSymptom(fault) ? fault : `${fault.code} ${fault.remedy}`)
  return [...groupDefinedBy(faults, keyOf).values()].flatMap((group) => {
    const fault = group[0]!
    const step = sharedRemedyStep(fault, group)
    return fault === cause && showsMore(fault) ? [step, readingStep(fault)] : [step]
  })
}

/** The remedy of `fault`, with the other members of its group added to the reason. */
function sharedRemedyStep(fault: Draft, group: readonly Draft[]): Step {
  const step = remedyStep(fault)
  const otherNames = group
    .filter(({ member }) => member && member !== fault.member)
    .map(({ member }) => `server ${member}`)
  if (otherNames.length === 0) return step
  return { ...step, why: `${step.why} (also ${listText([...new Set(otherNames)])})` }
}

/** An explanation repeats the remedy, and the health check is the last step anyway. */
function showsMore({ next, inquiry }: Draft): boolean {
  if (inquiry === undefined) return next !== undefined
  return inquiry.host?.isClient === true || (inquiry.command !== 'explain' && inquiry.command !== 'health check')
}

/** A data directory that gets cleaned up is only a risk, until data is missing. */
export function realizedRisks(all: readonly Draft[], faults: readonly Draft[]): readonly Draft[] {
  const hasLoss = faults.some(({ code }) => LOST_DATA.test(code) || code === 'data.missing')
  return hasLoss ? all.filter(({ code }) => code === 'config.temporary-directory') : []
}
