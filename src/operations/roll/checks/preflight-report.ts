/* Turns the answers of the preflight into the notes and findings of a roll's plan. */

import type { RollView } from '../../../change/restart/view.ts'
import { nameList } from '../../../ensemble/network/model.ts'
import {
  type Answer,
  examinedIfPassed,
  QUESTIONS,
  unknownText,
  warningsOf,
} from '../../../ensemble/preflight/answer.ts'
import { type PendingChange, pendingText } from '../../../ensemble/preflight/pending.ts'
import type { Finding } from '../../../support/finding.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { clauseList, PASSED_NOTE, reasonText, uncheckedNote } from '../../../support/plan-phrases.ts'
import { rollFinding } from '../findings.ts'

/** Notes for the plan on which checks ran and which did not. */
export function preflightNotes(answers: readonly Answer[]): readonly string[] {
  const questions = [...Map.groupBy(answers, ({ question }) => question)]
  const notes: string[] = []

  const passedTexts: string[] = []
  for (const [question, itsAnswers] of questions) {
    const subject = examinedIfPassed(itsAnswers)
    if (subject === undefined) continue
    // A result for the whole ensemble names no server, so the note lists what was examined.
    const isForEnsemble = itsAnswers[0]!.server === null
    passedTexts.push(isForEnsemble ? `${QUESTIONS[question]} ${reasonText(subject)}` : QUESTIONS[question])
  }
  if (passedTexts.length > 0) notes.push(`${PASSED_NOTE}${clauseList(passedTexts)}`)

  // A question without an unknown answer has no reason, so groupBy leaves it out.
  const uncheckedByReason = groupDefinedBy(questions, ([, itsAnswers]) => unknownText(itsAnswers) || undefined)
  for (const [reason, group] of uncheckedByReason) {
    const clauses = group.map(([question]) => QUESTIONS[question])
    notes.push(uncheckedNote(`whether ${clauseList(clauses)}`, reason))
  }
  return notes
}

export function preflightFindings(answers: readonly Answer[], view: RollView): readonly Finding[] {
  const warnings = answers.flatMap((answer) =>
    warningsOf([answer]).map(({ server, message }) =>
      rollFinding(codeOf(answer), 'warning', message, server === null ? {} : { member: String(server) }),
    ),
  )
  const unchecked = view.members.filter(({ id }) =>
    answers.some(
      ({ question, answer, server }) => question === 'data-directory' && answer === 'unknown' && server === id,
    ),
  )
  if (unchecked.length === 0) return warnings
  const message = `not checked whether the data directory is empty: ${unchecked.map(({ name }) => name).join(', ')}`
  const severity = unchecked.every(({ ready }) => ready) ? 'info' : 'warning'
  return [...warnings, rollFinding('roll.data-not-checked', severity, message)]
}

/** Members with the same new Java, release or revision, or the same new flags, share a finding. A new value of a flag is a warning. */
export function pendingFindings(pending: ReadonlyMap<number, readonly PendingChange[]>): readonly Finding[] {
  const news = [...pending].map(([id, changes]) => ({
    id,
    changes: changes.filter(
      ({ subject, running }) => running === null || ['Java', 'release', 'revision'].includes(subject),
    ),
  }))
  const groups = groupDefinedBy(news, ({ changes }) => pendingText(changes) || undefined)
  return [...groups].map(([text, group]) => {
    const members = group.map(({ id }) => id)
    const message = `the restart changes ${nameList(members.map(String))}: ${text}`
    return rollFinding('roll.pending-settings', 'info', message, { evidence: { members, changes: group[0]!.changes } })
  })
}

function codeOf({ cause }: Answer): 'roll.upgrade-sasl' | 'roll.preflight' {
  return cause === 'fips-digest' ? 'roll.upgrade-sasl' : 'roll.preflight'
}
