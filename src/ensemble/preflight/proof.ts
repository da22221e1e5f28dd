/*
 * Whether a running member would start again. A yes needs a proof: its inputs are unchanged, a trial start has used
 * them, or a model vouches for each changed one. Any other changed input makes the answer unknown, and is named. Pure.
 */

import { configuredKeys } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { unknownClass } from '../../config/rules/class-names.ts'
import { harmlessFlags } from '../../hosts/launcher/java-trial.ts'
import { isObstacle } from '../../hosts/launcher/launcher.ts'
import type { ChangedInput } from '../../hosts/survey/inputs.ts'
import type { NextStart } from '../../hosts/survey/next-start.ts'
import { untriedSettings } from '../../hosts/trial/unit-settings.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { type Answer, no, type Outcome, type Proof, unknown } from './answer.ts'
import { isFileOfFlags, type LauncherEvidence, nextFlagChanges } from './launcher.ts'
import { passwordFiles, securityFiles } from './start-files.ts'

export interface ProofEvidence extends LauncherEvidence {
  readonly release: Release
}

const SHOWN_INPUTS = 3

export function judgeStart(evidence: ProofEvidence, next: NextStart): Outcome {
  const { id, trial } = evidence
  const { process, inputs } = next.survey
  if (process === undefined) return unknown(SETUP_GAPS.noProcess)
  if (inputs === undefined) return unknown(SETUP_GAPS.noInputs)

  const changed = inputs.changed.filter(({ change }) => change !== 'maybe-gone')
  const fault = startFault(evidence, changed)
  if (fault !== undefined) return fault

  const isVouchedFor = trial?.result === 'started' ? isProvenByTrial : isModelled
  const unproven = changed.filter((input) => !isVouchedFor(input, evidence, next))
  if (unproven.length > 0) {
    const why = `${changesText(unproven)}, and ${whyUntried(
      evidence,
      unproven.flatMap((input) => untriedIn(input, next)),
    )}`
    return {
      answer: 'unknown',
      why,
      warning: `the next start of server ${id} is untested: ${why}`,
      inputs: pathsOf(unproven),
    }
  }
  if (trial?.result === 'started') return proven('tried')
  if (inputs.hidden.length > 0) return unknown(SETUP_GAPS.hiddenInputs)
  return proven(changed.length > 0 || evidence.isPlanned ? 'modelled' : 'unchanged')
}

/** Java's own words about a flag are clearer than the output of a launcher. */
function startFault(evidence: ProofEvidence, changed: readonly ChangedInput[]): Outcome | undefined {
  const { id, trial } = evidence
  if (trial?.result === 'started') return undefined
  const complaint = javaVerdictOf(evidence)?.complaint
  const error = complaint ?? (trial?.result === 'failed' ? trial.error : undefined)
  if (error === undefined) return undefined
  const remedy = changed.length === 0 ? 'Correct that' : `Correct that. Since its start, ${changesText(changed)}`
  const fault = complaint === undefined ? 'config.rejected' : 'config.jvm-flag-invalid'
  return { ...no(fault, `server ${id} would not start: ${error}`, remedy), inputs: pathsOf(changed) }
}

export const proven = (proof: Proof): Outcome => ({ answer: 'yes', examined: ['its inputs'], proof })

const javaVerdictOf = ({ nextCommand }: ProofEvidence) =>
  isObstacle(nextCommand) ? undefined : nextCommand?.javaVerdict

const pathsOf = (inputs: readonly ChangedInput[]): readonly string[] => [...new Set(inputs.map(({ path }) => path))]

/** A file that is gone says more than the directory that has lost it. */
function changesText(inputs: readonly ChangedInput[]): string {
  const gone = pathsOf(inputs.filter(({ change }) => change === 'gone'))
  const paths = gone.length > 0 ? gone : pathsOf(inputs)
  const more = paths.length > SHOWN_INPUTS ? ` and ${paths.length - SHOWN_INPUTS} more` : ''
  const [is, has] = paths.length === 1 ? ['is', 'has'] : ['are', 'have']
  return `${paths.slice(0, SHOWN_INPUTS).join(', ')}${more} ${gone.length > 0 ? `${is} gone` : `${has} changed`}`
}

function whyUntried({ trial, needsReload }: ProofEvidence, unitSettings: readonly string[]): string {
  if (trial?.result === 'unknown') return trial.why
  if (trial === undefined) return 'no trial start can run there'
  if (needsReload) return 'a reboot would use other unit files than a restart: run "systemctl daemon-reload"'
  if (unitSettings.length > 0) return `a trial start does not apply ${unitSettings.join(', ')}`
  return 'a server may use the rewritten part only after its start'
}

/** Packages replace their files. One that was written in place may be damaged where a start does not look. */
function isProvenByTrial(input: ChangedInput, { needsReload }: ProofEvidence, next: NextStart): boolean {
  const { kind, change } = input
  if (isUnitFile(input)) return !needsReload && untriedIn(input, next).length === 0
  return change !== 'rewritten' || (kind !== 'library' && kind !== 'java')
}

const isUnitFile = ({ path }: ChangedInput): boolean => path.includes('/systemd/')

function untriedIn(input: ChangedInput, { survey }: NextStart): readonly string[] {
  const file = survey.launchers.find(({ path }) => path === input.path)
  return file !== undefined && isUnitFile(input) ? untriedSettings(file.content) : []
}

/** The models are the other checks of the preflight, and the member's own Java. */
function isModelled(input: ChangedInput, evidence: ProofEvidence, next: NextStart): boolean {
  const { kind, path, change } = input
  const { release } = evidence
  const { config, survey } = next
  switch (kind) {
    case 'config':
      // A standalone server needs no myid, but rejects one that is not a number.
      if (path === survey.files.myid?.path) return change === 'gone' || /^\d+\s*$/.test(survey.files.myid.content)
      return !configuredKeys(config).some((key) => unknownClass(config, key, release)?.level === 'ERROR')
    case 'names': {
      // The probes between members resolve the host names, and a member without peers gets none.
      const isUnprobed = path === '/etc/hosts' && config.ensemble.servers.size === 1
      return (change === 'replaced' || change === 'rewritten') && !isUnprobed
    }
    case 'packages':
      return true
    case 'system':
      return isFromPackage(input, survey.inputs!.changed)
    case 'named':
      return [...securityFiles(next, release), ...passwordFiles(next, release)].includes(path)
    case 'program':
    case 'java':
      return isJavaReplaced(survey.inputs!.changed) && acceptsFlags(evidence, next)
    default:
      return change !== 'gone' && isFileOfFlags(survey, path) && acceptsFlags(evidence, next)
  }
}

/** A package manager replaces files, and then records that in its database. */
function isFromPackage({ change, changedMs }: ChangedInput, changed: readonly ChangedInput[]): boolean {
  const isRecorded = changed.some((other) => other.kind === 'packages' && other.changedMs >= changedMs)
  return isRecorded && (change === 'replaced' || change === 'gone')
}

/** `java -version` vouches for an installation as a whole, and not for one file of it. */
const isJavaReplaced = (changed: readonly ChangedInput[]): boolean =>
  changed.some(({ kind, change }) => kind === 'program' && change === 'replaced')

/** Whether the next Java can vouch for every flag that comes or goes. */
function acceptsFlags(evidence: ProofEvidence, next: NextStart): boolean {
  const { nextCommand } = evidence
  const changes = nextFlagChanges(evidence, next)
  if (changes === undefined || javaVerdictOf(evidence) === undefined || isObstacle(nextCommand)) return false
  const { added, changed, lost } = changes
  const differingFlags = [...added, ...changed.map((change) => change.next!), ...lost.map(({ running }) => running)]
  const untried = differingFlags.filter((flag) => harmlessFlags([flag]).length === 0 && !/^-Xms\d+[kmg]?$/i.test(flag))
  return !nextCommand!.isPartial && untried.length === 0
}

/** A trial also fails for a fault that another check describes better, and that --accept knows by another name. */
export function withoutRepeatedFaults(answers: readonly Answer[]): readonly Answer[] {
  const isStartFault = (answer: Answer): boolean => answer.answer === 'no' && !answer.starts && !answer.tolerated
  const isRepeated = ({ question, server }: Answer): boolean =>
    question === 'start' &&
    answers.some((other) => other.server === server && other.question !== 'start' && isStartFault(other))
  return answers.filter((answer) => answer.answer === 'yes' || !isRepeated(answer))
}
