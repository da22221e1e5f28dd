/*
 * config lint:
 *
 * 1. Every file is loaded with its related files (load.ts), here or from the members (member-configs.ts).
 * 2. Each is checked as a server would parse it, for the requested release or for every release line. Host names are
 *    resolved only where the parser resolves them.
 * 3. The lint rules run on the files of each ensemble together.
 * 4. --check-files, --resolve, --detect and --live add checks of stores, directories, permissions, host names, memory
 *    and the settings of running members.
 */

import type { LoadedMember } from '../../config/files/load.ts'
import { resolveForServer } from '../../config/files/names.ts'
import { configsAt } from '../../config/files/read-member.ts'
import type { Member } from '../../config/member.ts'
import { assumeRelease, inferRelease } from '../../config/newer-release.ts'
import { nearestRelease, RELEASE_LINES, type Release, releaseFor, releaseOf } from '../../config/release.ts'
import { predictVerdict, type Verdict } from '../../config/verdict/verdict.ts'
import type { Finding } from '../../support/finding.ts'
import { mergeConsequences } from './consequences.ts'
import { type LoadedFiles, type LoadOptions, loadFiles } from './lint-files.ts'
import type { ParsedFiles } from './lint-findings.ts'
import { lintFindings, reportedVerdicts } from './lint-findings.ts'
import type { LiveComparison, LiveQuery } from './live.ts'
import type { CheckOptions } from './optional-checks.ts'
import { ignoredCodes, suppress } from './suppression.ts'

export interface LintOptions extends LoadOptions, CheckOptions {
  readonly paths: readonly string[]
  /** A release or release line. If undefined, all lines are checked, and the rules use the members' or the default line. */
  readonly zookeeper?: string | undefined
  /** Compares the files with the running members. */
  readonly live?: LiveQuery | undefined
  /** Finding codes to ignore. */
  readonly ignore?: readonly string[] | undefined
}

export interface FileVerdict extends Verdict {
  readonly file: string
  readonly zookeeper: string
}

export interface LintResult {
  readonly zookeeper: string
  readonly accepted: boolean
  readonly serverError: string | null
  readonly files: readonly string[]
  readonly verdicts: readonly FileVerdict[]
  readonly findings: readonly Finding[]
  /**
   * Findings suppressed by --ignore or a comment.
   * @optional
   */
  readonly ignored: readonly Finding[]
}

/** Throws `usage` for an unknown release or code, and `input.too-long`. All other problems are part of the result. */
export async function lintConfigs(options: LintOptions): Promise<LintResult> {
  const requestedRelease = assumeRelease(options.zookeeper)
  const checkedReleases = releasesToCheck(requestedRelease.zookeeper)
  const paths = [...new Set(options.paths.flatMap((inputPath) => configsAt(inputPath).map(({ file }) => file)))]
  const ignore = ignoredCodes(options.ignore ?? [])

  const files = await loadFiles(paths, options)
  const members = files.configs.filter(({ problem }) => problem === null).map(({ member }) => member)
  const live = await compareWithRunning(members, options)

  // Each checked release gets a verdict, but the findings and `accepted` are for one release only.
  const inferredRelease = releaseInUse(live?.zookeeper ?? files.remote?.zookeeper, files.allFiles)
  const assumedRelease = requestedRelease.zookeeper === undefined ? inferredRelease : requestedRelease
  const release = releaseFor(assumedRelease.zookeeper)
  const verdicts = await parserVerdicts(files, checkedReleases, release, options.signal)

  const parsed = { files, members, release, verdicts }
  const findings = await lintFindings(parsed, live, options)
  return resultOf(parsed, [...assumedRelease.findings, ...findings], ignore)
}

async function parserVerdicts(
  { configs, dynamicFiles }: LoadedFiles,
  checkedReleases: readonly Release[],
  release: Release,
  signal: AbortSignal,
): Promise<ParsedFiles['verdicts']> {
  // 3.4 has no dynamic files, so it is skipped for them unless the findings are for 3.4.
  const dynamicReleases = checkedReleases.filter(({ minor, name }) => minor > 4 || name === release.name)
  return new Map([
    ...(await allVerdicts(configs, checkedReleases, signal)),
    ...(await allVerdicts(dynamicFiles, dynamicReleases, signal)),
  ])
}

function resultOf(parsed: ParsedFiles, findings: readonly Finding[], ignore: ReadonlySet<string>): LintResult {
  const { release, verdicts } = parsed
  const { allFiles, configs, dynamicFiles, deniedFiles } = parsed.files
  const loadedFiles = [...configs, ...dynamicFiles]
  const rejection = [...reportedVerdicts(loadedFiles, parsed).values()].find(({ accepted }) => !accepted)
  // Ignoring a cause does not ignore its consequences.
  const suppression = suppress(findings, [...loadedFiles, ...deniedFiles], ignore)
  return {
    zookeeper: release.name,
    accepted: rejection === undefined && deniedFiles.length === 0,
    serverError: rejection?.serverError ?? null,
    files: allFiles.map(({ member }) => member.file),
    verdicts: loadedFiles.flatMap(({ member }) =>
      [...verdicts.get(member)!].map(([zookeeper, verdict]) => ({ file: member.file, zookeeper, ...verdict })),
    ),
    findings: mergeConsequences(suppression.findings),
    ignored: suppression.ignored,
  }
}

/** The releases whose parsers give a verdict: the requested one, or else every release line. */
function releasesToCheck(requested: string | undefined): readonly Release[] {
  if (requested !== undefined) return [releaseFor(requested)]
  return RELEASE_LINES.map((line) => releaseOf(line)!)
}

/** Prefers the release that the members report to the one that their settings suggest. */
function releaseInUse(
  reportedVersion: string | null | undefined,
  files: readonly LoadedMember[],
): ReturnType<typeof assumeRelease> {
  const deployedLine = nearestRelease(reportedVersion ?? '')?.line
  return deployedLine ? assumeRelease(deployedLine) : inferRelease(files.map(({ member }) => member))
}

async function compareWithRunning(
  members: readonly Member[],
  { live, signal }: LintOptions,
): Promise<LiveComparison | undefined> {
  if (live === undefined || members.length === 0) return undefined
  const { compareLive } = await import('./live.ts')
  return compareLive(members, live, signal)
}

/** Returns each member's verdict by release. The host names that the parser needs are resolved in one batch. */
export async function allVerdicts(
  loadedFiles: readonly LoadedMember[],
  releases: readonly Release[],
  signal: AbortSignal,
): Promise<ReadonlyMap<Member, ReadonlyMap<string, Verdict>>> {
  const memberVerdicts = ({ member, view }: LoadedMember) =>
    new Map(releases.map((release) => [release.name, predictVerdict(member.file, view, release)]))
  const verdicts = new Map(loadedFiles.map((config) => [config.member, memberVerdicts(config)]))
  const withUnresolvedHosts = loadedFiles.filter(({ view }) => view.unresolved.size > 0)
  if (withUnresolvedHosts.length === 0) return verdicts
  const names = await resolveForServer(withUnresolvedHosts.flatMap(({ view }) => [...view.unresolved]))
  signal.throwIfAborted()
  for (const config of withUnresolvedHosts) {
    for (const host of [...config.view.unresolved]) config.view.addResolved(host, names.get(host)!)
    verdicts.set(config.member, memberVerdicts(config))
  }
  return verdicts
}
