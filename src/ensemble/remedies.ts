/* A remedy that depends on the member or on the access to its host is a function, which is worded once these are known. */
import { ASK_DIAGNOSE } from '../support/advice.ts'
import type { Finding } from '../support/finding.ts'
import { quoted } from '../support/shell-words.ts'
import type { Target } from './inventory/target.ts'

/** A command comes last in a remedy or is quoted, so that the user can copy it. */
export interface Commands {
  /** The sentence that leads to the cause and the recovery. */
  readonly askDiagnose: string
  /** Restarts the member of the finding, or all members. */
  readonly restart: string
  readonly forecast: string
  readonly certs: string
}

export type Remedy = string | ((commands: Commands) => string)

export interface RemedyTarget extends Partial<Pick<Target, 'servers'>> {
  /** The check's state file, which forecasts read. */
  readonly state?: string | undefined
  /** The zoo.cfg of a run that has no ensemble. */
  readonly config?: string | undefined
  /** Remedies do not refer to `diagnose`, because it is running or does not apply. */
  readonly omitsDiagnose?: boolean | undefined
}

const hasExec = ({ servers = [] }: RemedyTarget): boolean => servers.some(({ exec }) => exec)

/** The command that plans the recovery. */
export function diagnoseCommand(target: RemedyTarget): string {
  return `zkops diagnose${hasExec(target) ? ' --collect' : ''}`
}

function diagnoseAdvice(target: RemedyTarget): string {
  if (target.omitsDiagnose) return 'Check the process and the end of its log.'
  const logs = hasExec(target) ? '' : 'add the server logs as arguments, and '
  return `For the cause and the steps, ${logs}run: ${diagnoseCommand(target)}`
}

/** Without a target, this is the text for `zkops explain`. */
export function remedyText(remedy: Remedy, target?: RemedyTarget, member = ''): string {
  if (typeof remedy === 'string') return remedy
  return remedy({
    askDiagnose: target === undefined ? ASK_DIAGNOSE : diagnoseAdvice(target),
    restart: `zkops roll restart${/^[1-9]\d*$/.test(member) ? ` --member ${member}` : ''}`,
    certs: `zkops health certs${target?.config === undefined ? '' : ` ${quoted(target.config)}`}`,
    forecast: `zkops health forecast${target?.state === undefined ? '' : ` --state ${quoted(target.state)}`}`,
  })
}

/** Words the remedies for a target. A finding for which `remedyOf` has none keeps its own. */
export function withRemedies(
  findings: readonly Finding[],
  target: RemedyTarget,
  remedyOf: (finding: Finding) => Remedy | undefined,
): readonly Finding[] {
  return findings.map((finding) => {
    const remedy = remedyOf(finding)
    return remedy === undefined ? finding : { ...finding, remedy: remedyText(remedy, target, finding.member) }
  })
}
