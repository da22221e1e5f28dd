import type { Count } from './json-types.ts'

/**
 * A finding is a fact about the input that the user should know. Findings are collected as values rather than thrown.
 * All commands (verify, lint, doctor, compare, check) use the same shape, which --json prints unchanged.
 */
export type Severity = 'error' | 'warning' | 'info'

export interface Finding {
  /**
   * `<area>.<what>`, e.g. `log.torn-tail`; every code has an entry in a catalogue.
   * @pattern ^[a-z0-9]+(\.[a-z0-9-]+)+$
   */
  readonly code: string
  readonly severity: Severity
  /** The level, for catalogues with a finer scale (config lint: ERROR, HIGH, MEDIUM, LOW, INFO). */
  readonly level?: string
  /** One sentence. */
  readonly message: string
  readonly file?: string
  /** Byte position in `file` (after decompression). */
  readonly offset?: Count
  readonly zxid?: bigint
  readonly path?: string
  readonly key?: string
  readonly member?: string
  /** The observed values. Keys are camelCase, and bigints are printed as 0x… */
  readonly evidence?: Readonly<Record<string, unknown>>
  /** One or two sentences that say what to do. */
  readonly remedy?: string
}

/** Ordered from most to least severe. */
export const SEVERITIES: readonly Severity[] = ['error', 'warning', 'info']

/** The finding says that a running server must not be stopped. */
export const forbidsStop = ({ evidence }: Finding): boolean => evidence?.safeToStop === false

/** Sorts the worst findings first. A warning not to stop a server precedes any remedy that could lead to a stop. */
export function bySeverity(a: Finding, b: Finding): number {
  const order = SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity)
  return order || Number(forbidsStop(b)) - Number(forbidsStop(a))
}

export const hasError = (findings: readonly Finding[]): boolean => findings.some(({ severity }) => severity === 'error')

/** The text that `zkops explain CODE` prints. */
export interface FindingExplanation {
  readonly summary: string
  readonly cause: string
  /** The observations that lead zkops to report the finding. */
  readonly evidence: string
  /** The possible fixes, safest first. */
  readonly remedy: string
  /** Server class, JIRA number or documentation page that the rule follows. */
  readonly source: string
}

/**
 * The codes of one area. Declare it as `export const AREA_FINDINGS = { … } satisfies FindingCatalogue`, which keeps the
 * codes in its type. The build collects these constants for `zkops explain`.
 */
export type FindingCatalogue = Readonly<Record<string, FindingExplanation>>

/** The optional fields of a finding. Those that are undefined are omitted. */
export type FindingDetails = {
  readonly [Key in Exclude<keyof Finding, 'code' | 'severity' | 'message'>]?: Finding[Key] | undefined
}

/** A finding without a default remedy. The code must be declared in a catalogue. */
export function makeFinding(code: string, severity: Severity, message: string, details: FindingDetails = {}): Finding {
  const defined = Object.entries(details).filter(([, value]) => value !== undefined)
  return { code, severity, message, ...Object.fromEntries(defined) }
}

/** Returns a constructor that accepts only the codes of `catalogue`, and takes the default remedy from it. */
export function findingFactory<Code extends string>(catalogue: Readonly<Record<Code, FindingExplanation>>) {
  return (code: Code, severity: Severity, message: string, details: FindingDetails = {}): Finding => ({
    ...makeFinding(code, severity, message, details),
    remedy: details.remedy ?? catalogue[code].remedy,
  })
}

/** Builds a catalogue of errors or refusals, whose entries share their evidence and source. */
export function errorCatalogue<Code extends string>(
  shared: Pick<FindingExplanation, 'evidence' | 'source'>,
  entries: Readonly<Record<Code, Pick<FindingExplanation, 'summary' | 'cause' | 'remedy'>>>,
): Readonly<Record<Code, FindingExplanation>> {
  const { evidence, source } = shared
  const complete = (Object.keys(entries) as Code[]).map((code) => {
    const { summary, cause, remedy } = entries[code]
    return [code, { summary, cause, evidence, remedy, source }]
  })
  return Object.fromEntries(complete)
}

/** Equal for the same finding in the files of different members. */
export const findingIdentity = ({ code, level, key, message, remedy }: Finding): string =>
  JSON.stringify([code, level, key, message, remedy])

/** Groups the findings that occur once in every member's file. Every other finding forms its own group. */
export function groupCommonFindings(findings: readonly Finding[], members: number): readonly (readonly Finding[])[] {
  return [...Map.groupBy(findings, findingIdentity).values()].flatMap((group) => {
    const isCommon = group.length === members && new Set(group.map(({ file }) => file)).size === members
    return isCommon ? [group] : group.map((finding) => [finding])
  })
}
