import type { Fact } from '../../datadir/resolve/fact.ts'
import type { DoctorFacts, DoctorResult } from '../../operations/data/doctor/doctor.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, forbidsStop, hasError } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { countText } from '../common/amounts.ts'
import { findingsText, hiddenText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { chainText } from './doctor-chain.ts'
import { verdictText } from './doctor-verdict.ts'

/** Prints the recovery chain and the verdict first, then data loss, findings and remedies. */
export function doctorText(result: DoctorResult, style: Style): string {
  return [
    titleText(result, style),
    chainText(result, style),
    verdictText(result, style),
    section('Based on', evidenceText(result.evidence, style), style),
    section('Lost at the next start', lossText(result), style),
    findingsSection(result, style),
    remedySections(result, style),
  ].join('')
}

/** A section without a body is omitted. */
function section(heading: string, body: string, { color }: Style): string {
  return body === '' ? '' : `\n${color.bold(heading)}\n${body}`
}

const DO_NOT_STOP = 'Do not stop the server: it has more data in memory than in its files.'

function titleText({ prediction, findings }: DoctorResult, { color }: Style): string {
  const title = `ZooKeeper ${prediction.server}, ${prediction.role}`
  const warning = findings.some(forbidsStop) ? `${color.red(DO_NOT_STOP)}\n\n` : ''
  return `${warning}${color.bold(title)}\n`
}

function findingsSection({ prediction, findings }: DoctorResult, style: Style): string {
  // If no error explains a refusal, the notes are shown: the cause may be an empty log that only some releases refuse.
  const verbose = style.verbose || (prediction.outcome === 'refuses' && !hasError(findings))
  return section('Findings', findingsText(findings.map(withoutReferral), { ...style, verbose }), style)
}

const SENTENCE_BREAK = /(?<=\.) /
const DOCTOR_WITHOUT_FLAGS = /zkops data doctor(?! -)/

/**
 * Other commands report the same findings, so some remedies advise running the doctor. That sentence is dropped here,
 * unless it suggests further flags.
 */
function withoutReferral({ remedy = '', ...finding }: Finding): Finding {
  const sentences = remedy.split(SENTENCE_BREAK).filter((sentence) => !DOCTOR_WITHOUT_FLAGS.test(sentence))
  return sentences.join('') === '' ? finding : { ...finding, remedy: sentences.join(' ') }
}

function lossText({ loss }: DoctorResult): string {
  return loss
    .map(({ file, offset, records, firstZxid, lastZxid, why, peer }) => {
      const range = firstZxid === null ? 'unknown transactions' : `${hex64(firstZxid)} to ${hex64(lastZxid!)}`
      const count = records === null ? '' : ` (${countText(records)})`
      const offsetText = offset === null ? '' : `, offset ${offset}`
      return `  ${range}${count}: ${why} (${printable(file)}${offsetText})${peerNote(peer)}\n`
    })
    .join('')
}

/** `peer` is the directory that has the lost records: null if no peer has them all, and undefined without --peer. */
function peerNote(peer: string | null | undefined): string {
  if (peer === undefined) return ''
  if (peer === null) return '; no peer has all of them'
  return `; ${printable(peer)} has records with these zxids`
}

/** The user runs all prerequisites, then one of the alternatives, and then the follow-ups. */
function remedySections({ remedies, followUps }: DoctorResult, style: Style): string {
  const prerequisites = remedies.filter(({ prerequisite }) => prerequisite)
  const alternatives = remedies.filter(({ prerequisite }) => !prerequisite)
  const alternativesTitle = prerequisites.length === 0 ? 'Remedies' : 'Then one of these'
  // The follow-ups come after the first alternative, or after the last prerequisite if there is no alternative.
  const precedingRank = alternatives[0]?.rank ?? prerequisites.length
  return [
    section('Run first, in this order', remediesText(prerequisites, style), style),
    section(`${alternativesTitle}, least data loss first`, remediesText(alternatives, style), style),
    section(`After remedy ${precedingRank}, in this order`, remediesText(followUps, style), style),
  ].join('')
}

function remediesText(remedies: DoctorResult['remedies'], { color }: Style): string {
  const entries = remedies.map(({ rank, command, loses, why }) => {
    return `  ${rank}. ${color.bold(printable(command))}\n     loses: ${loses}\n     ${printable(why)}\n`
  })
  return entries.join('')
}

type Row = readonly [name: string, fact: Fact<unknown>, value: string | number | null]

/** One line per fact, with its source. Without --verbose, known facts other than the directories and the user are only counted. */
function evidenceText(facts: DoctorFacts, style: Style): string {
  const { dataDir, dataLogDir, user, config, myid, role, releases, jvmFlags } = facts
  const rows: readonly Row[] = [
    ['dataDir', dataDir, dataDir.value],
    ['dataLogDir', dataLogDir, dataLogDir.value],
    ['user', user, user.value === null ? null : `uid ${user.value}`],
    ['config', config, config.value],
    ['myid', myid, myid.value],
    ['role', role, role.value],
    ['release', releases, releases.value.toReversed().join(', ')],
    ['JVM flags', jvmFlags, jvmFlags.value.join(', ') || 'defaults'],
  ]
  const essentialFacts: readonly Fact<unknown>[] = [dataDir, dataLogDir, user]
  const shownRows = rows.filter(
    ([, fact]) => style.verbose || fact.status === 'unknown' || essentialFacts.includes(fact),
  )
  const hiddenCount = rows.length - shownRows.length
  const countLine = hiddenCount === 0 ? '' : hiddenText(`  ${plural(hiddenCount, 'more fact')}`, style)
  return shownRows.map(factLine).join('') + countLine
}

function factLine([name, { status, source }, value]: Row): string {
  const assumption = value === null ? '' : `; assuming ${value}`
  const text = status === 'unknown' ? `unknown (${source}${assumption})` : `${value} (${status}: ${source})`
  return `  ${name.padEnd(12)}${printable(text)}\n`
}
