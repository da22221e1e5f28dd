/* Parses and lints the files of a roll for each member's release. Only findings that the change adds are reported. */

import type { RollMember } from '../../../change/restart/view.ts'
import { keysOf } from '../../../config/file-membership.ts'
import type { LoadedMember } from '../../../config/files/load.ts'
import { type Release, releaseOf } from '../../../config/release.ts'
import type { Verdict } from '../../../config/verdict/verdict.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import type { Refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import { allVerdicts } from '../../config/lint.ts'
import { ruleFindings } from '../../config/lint-findings.ts'
import { rollFinding } from '../findings.ts'
import { releaseFor } from '../members/member-facts.ts'
import type { RollEnv } from '../work.ts'
import { changedKeys, type MemberDraft, memberOf, refusal } from './draft.ts'
import { loadDraft } from './load-draft.ts'

interface LintedDrafts extends Judgement {
  /** The codes of the errors and unknown keys that the change removes. Its undo has to accept them. */
  readonly fixed: readonly string[]
}

interface LoadedDraft {
  readonly draft: MemberDraft
  readonly member: RollMember
  readonly release: Release
  readonly before: LoadedMember
  readonly after: LoadedMember
}

interface LintResult {
  /** Whether a server accepts each file, in the order of the files. */
  readonly verdicts: readonly Verdict[]
  readonly findings: readonly Finding[]
}

interface LintComparison {
  readonly oldFindings: readonly Finding[]
  readonly newFindings: readonly Finding[]
  /** The refusal for the first new file that its server would reject. */
  readonly firstRejection: Refusal | null
}

const REJECTED = 'config.rejected'
/** The roll judges this itself, because it knows the password of a digest. */
const ADMIN_SECRETS = 'config.admin-secrets'
export const UNKNOWN_KEY = 'config.unknown-key'

/**
 * Lints the old and the new files, grouped by release. The roll is refused if a server would reject its new file, or if
 * the change adds a lint error that the user has not accepted.
 */
export async function lintDrafts(drafts: readonly MemberDraft[], env: RollEnv): Promise<LintedDrafts> {
  const files = await Promise.all(
    drafts.map(async (draft) => {
      const member = memberOf(draft, env)
      return { draft, member, release: releaseFor(member, env), ...(await loadDraft(draft, member, env)) }
    }),
  )

  const { oldFindings, newFindings, firstRejection } = await lintOldAndNew(files, env)

  const editedKeys = new Set(drafts.flatMap(changedKeys))
  const addedFindings = findingsNotIn(newFindings, oldFindings, editedKeys).filter(({ code }) => code !== ADMIN_SECRETS)
  const fixedFindings = findingsNotIn(oldFindings, newFindings, editedKeys)
  const removesUnknownKey = fixedFindings.some(({ code }) => code === UNKNOWN_KEY)
  const releaseWarnings = unknownReleaseWarnings(files)
  return {
    refused: firstRejection ?? lintRefusal(addedFindings, env),
    findings: [...releaseWarnings, ...addedFindings],
    fixed: [...errorCodes(fixedFindings), ...(removesUnknownKey ? [UNKNOWN_KEY] : [])],
  }
}

async function lintOldAndNew(files: readonly LoadedDraft[], env: RollEnv): Promise<LintComparison> {
  const oldFindings: Finding[] = []
  const newFindings: Finding[] = []
  let firstRejection: Refusal | null = null
  for (const group of Map.groupBy(files, ({ release }) => release.name).values()) {
    const { release } = group[0]!
    const oldFiles = group.map((file) => file.before)
    const newFiles = group.map((file) => file.after)
    const before = await lintFiles(oldFiles, release, env.signal)
    const after = await lintFiles(newFiles, release, env.signal)
    oldFindings.push(...before.findings)
    newFindings.push(...after.findings)
    for (const [i, { draft, member }] of group.entries()) {
      firstRejection ??= rejectedFileRefusal(draft, member, before.verdicts[i]!, after.verdicts[i]!, env)
    }
  }
  return { oldFindings, newFindings, firstRejection }
}

async function lintFiles(files: readonly LoadedMember[], release: Release, signal: AbortSignal): Promise<LintResult> {
  const verdictsByMember = await allVerdicts(files, [release], signal)
  const verdicts = new Map(files.map(({ member }) => [member, verdictsByMember.get(member)!.get(release.name)!]))
  return { verdicts: [...verdicts.values()], findings: ruleFindings(verdicts, release) }
}

function unknownReleaseWarnings(files: readonly LoadedDraft[]): Finding[] {
  return files
    .filter(({ member }) => releaseOf(member.version ?? '') === undefined)
    .map(({ member: { id, name, version }, release }) => {
      const message = `the release of ${name} is unknown (${version ?? 'not reported'}): its file was checked for ${release.name}`
      return rollFinding('roll.unknown-release', 'warning', message, { member: String(id) })
    })
}

function rejectedFileRefusal(
  draft: MemberDraft,
  member: RollMember,
  before: Verdict,
  after: Verdict,
  { accept }: RollEnv,
): Refusal | null {
  if (after.accepted) return null
  const error = after.serverError ?? ''
  const keys = keysOf(draft.after)
  const isAboutClientAddress = ['clientPortAddress', 'secureClientPortAddress'].some(
    (key) => error.split(':')[0] === keys.get(key),
  )
  const servesDespiteError = member.ready && error === before.serverError
  // These rejections depend on the member's resolver, class path or JVM flags, which zkops may not see. The user may
  // therefore override them with --accept.
  const isUncertain = isAboutClientAddress || error.includes('class was not found') || servesDespiteError
  if (isUncertain && accept.includes(REJECTED)) return null
  const override = isUncertain ? `. If the file is valid on that host, pass --accept ${REJECTED}` : ''
  return refusal('config', `${member.name} would reject the new ${draft.file}: ${error}${override}`, draft)
}

/** Returns the findings that are not in `others`. A finding that several members share is listed once. */
function findingsNotIn(
  findings: readonly Finding[],
  others: readonly Finding[],
  editedKeys: ReadonlySet<string>,
): readonly Finding[] {
  // The message is compared only for an edited key, so that a finding about its new value counts as a new one.
  const identity = ({ code, severity, member, key = '', message }: Finding) =>
    JSON.stringify([code, severity, member, key, editedKeys.has(key) ? message : ''])
  const otherIdentities = new Set(others.map(identity))
  const remainingFindings = findings.filter((finding) => !otherIdentities.has(identity(finding)))
  return [...Map.groupBy(remainingFindings, ({ code, message }) => `${code} ${message}`).values()].map((group) => {
    const first = group[0]!
    const members = group.map(({ member }) => member).join(', ')
    return group.length === 1 ? first : { ...first, message: `${first.message} (servers ${members})` }
  })
}

const errorCodes = (findings: readonly Finding[]): readonly string[] => [
  ...new Set(findings.flatMap(({ code, severity }) => (severity === 'error' ? [code] : []))),
]

export const acceptFlags = (codes: readonly string[]): string => codes.map((code) => ` --accept ${code}`).join('')

function lintRefusal(addedFindings: readonly Finding[], { accept }: RollEnv): Refusal | null {
  const codes = errorCodes(addedFindings).filter((code) => !accept.includes(code))
  if (codes.length === 0) return null
  const why = `the new settings add lint errors. Correct them, or pass${acceptFlags(codes)}`
  return { code: 'refused.lint', why, counterexample: null }
}
