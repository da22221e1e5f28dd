/* Runs the lint rules and the optional checks, and collects their findings with those from loading the files. */

import { isMembershipFinding } from '../../config/files/dynamic-file.ts'
import type { LoadedMember } from '../../config/files/load.ts'
import { OTHER_FINDINGS } from '../../config/findings.ts'
import type { Member } from '../../config/member.ts'
import { patchFindings } from '../../config/newer-release.ts'
import type { Release } from '../../config/release.ts'
import { absentSecurity } from '../../config/rules/absent-security.ts'
import { withDirectoryMove } from '../../config/rules/directory-remedy.ts'
import { RULES } from '../../config/rules/index.ts'
import { type Facts, type Issue, lintFinding, NO_FACTS, type Rule, zonesOf } from '../../config/rules/rule.ts'
import type { Verdict } from '../../config/verdict/verdict.ts'
import type { Finding, FindingCatalogue } from '../../support/finding.ts'
import { ensemblesOf, separationFindings } from './ensembles.ts'
import type { LoadedFiles } from './lint-files.ts'
import type { LiveComparison } from './live.ts'
import { type CheckOptions, runOptionalChecks } from './optional-checks.ts'

/** The files with the parser's verdicts: whether a server of each checked release accepts them. */
export interface ParsedFiles {
  readonly files: LoadedFiles
  /** The configurations that could be loaded. */
  readonly members: readonly Member[]
  /** The release for which findings are reported. */
  readonly release: Release
  /** By member, and then by the name of the release. */
  readonly verdicts: ReadonlyMap<Member, ReadonlyMap<string, Verdict>>
}

export async function lintFindings(
  parsed: ParsedFiles,
  live: LiveComparison | undefined,
  options: CheckOptions,
): Promise<readonly Finding[]> {
  const { members, release } = parsed
  const { remote, configs, dynamicFiles, deniedFiles } = parsed.files
  const optionalChecks = await runOptionalChecks(members, options, release)
  const facts = { ...optionalChecks.facts, zones: zonesOf(remote?.servers ?? []) }
  const ensembles = remote ? [members] : ensemblesOf(members)
  return [
    ...deniedFiles.map(({ member }) => unreadableConfig(member.file)),
    ...(remote?.findings ?? []),
    ...separationFindings(ensembles),
    ...[...configs, ...dynamicFiles].flatMap(loadFindings),
    ...unloadedFileFindings(parsed, optionalChecks.facts),
    ...ensembles.flatMap((ensemble) => ensembleFindings(ensemble, parsed, facts)),
    ...dynamicFiles.flatMap((file) => dynamicFileFindings(file, parsed)),
    ...[...optionalChecks.findings, ...(live?.findings(release) ?? [])].map(withDefaultRemedy),
    ...patchFindings(members, release),
    ...members.flatMap((member) => absentSecurity(member, release)),
  ]
}

/** The verdicts of the release for which findings are reported. */
export function reportedVerdicts(
  files: readonly LoadedMember[],
  { verdicts, release }: ParsedFiles,
): ReadonlyMap<Member, Verdict> {
  return new Map(files.map(({ member }) => [member, verdicts.get(member)!.get(release.name)!]))
}

/** A file that could not be loaded has a verdict to report, but is not a member whose settings can be checked. */
function unloadedFileFindings(parsed: ParsedFiles, facts: Facts): readonly Finding[] {
  const unloadedFiles = parsed.files.configs.filter(({ problem }) => problem !== null)
  return ruleFindings(reportedVerdicts(unloadedFiles, parsed), parsed.release, facts, [])
}

function ensembleFindings(ensemble: readonly Member[], parsed: ParsedFiles, facts: Facts): readonly Finding[] {
  const configs = parsed.files.configs.filter(({ member }) => ensemble.includes(member))
  return ruleFindings(reportedVerdicts(configs, parsed), parsed.release, facts)
}

function dynamicFileFindings(file: LoadedMember, parsed: ParsedFiles): readonly Finding[] {
  return ruleFindings(reportedVerdicts([file], parsed), parsed.release).filter(isMembershipFinding)
}

/** config.read-beside only reports which file was read, so it gets no remedy. */
function loadFindings({ findings }: LoadedMember): readonly Finding[] {
  return findings.map((finding) => (finding.code === 'config.read-beside' ? finding : withDefaultRemedy(finding)))
}

/** Runs every rule. `members` excludes those whose files could not be read. */
export function ruleFindings(
  verdicts: ReadonlyMap<Member, Verdict>,
  release: Release,
  facts: Facts = NO_FACTS,
  members: readonly Member[] = [...verdicts.keys()],
): readonly Finding[] {
  const hasPatchNumber = /\.\d+\./.test(release.name)
  const context = { release, exactRelease: hasPatchNumber, members, verdicts, facts }
  return RULES.flatMap((rule) => [...rule.check(context)].map((issue) => findingOf(rule, issue)))
}

function withDefaultRemedy(finding: Finding): Finding {
  return { remedy: (OTHER_FINDINGS as FindingCatalogue)[finding.code]?.remedy, ...finding } as Finding
}

function findingOf(rule: Rule, issue: Issue): Finding {
  const { member, message, setting, file, key, evidence, remedy = rule.explanation.remedy, level = rule.level } = issue
  const id = member.myid.state === 'id' ? String(member.myid.id) : undefined
  return lintFinding(rule.code, level, message, {
    file: setting?.file ?? file ?? member.file,
    key: setting?.key ?? key,
    member: id,
    evidence: {
      ...(rule.isRisk && { isRisk: true }),
      ...(setting === undefined ? {} : { line: setting.line }),
      ...evidence,
    },
    remedy: withDirectoryMove(remedy, rule.code, issue),
  })
}

/** The server's user may be able to read the file, so no verdict follows. */
function unreadableConfig(file: string): Finding {
  const message = `not checked: ${file} cannot be opened: permission denied`
  const remedy = "Run lint as the server's user, or as root."
  return lintFinding('config.not-checked', 'ERROR', message, { file, remedy })
}
