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

import { resolve } from 'node:path'
import type { LoadedMember } from '../../config/files/load.ts'
import { resolveForServer } from '../../config/files/names.ts'
import { configFor, configsAt } from '../../config/files/read-member.ts'
import type { Member } from '../../config/member.ts'
import { assumeRelease } from '../../config/newer-release.ts'
import { RELEASE_LINES, type Release, releaseFor, releaseOf } from '../../config/release.ts'
import { predictVerdict, type Verdict } from '../../config/verdict/verdict.ts'
import { type Finding, findingIdentity } from '../../support/finding.ts'
import { distinctBy } from '../../support/group.ts'
import { mergeConsequences } from './consequences.ts'
import { type LoadedFiles, type LoadOptions, loadFiles } from './lint-files.ts'
import { lintFindings, type ParsedFiles, reportedVerdicts } from './lint-findings.ts'
import { releasesInUse } from './lint-releases.ts'
import type { LiveComparison, LiveQuery } from './live.ts'
import type { CheckOptions } from './optional-checks.ts'
import { ignoredCodes, suppress } from './suppression.ts'

export interface LintOptions extends LoadOptions, CheckOptions {
  readonly paths: readonly string[]
  /** A release or release line. If undefined, all lines are checked, and the rules use the members' releases or the default line. */
  readonly zookeeper?: string | undefined
  /** Compares the files with the running members. */
  readonly live?: LiveQuery | undefined
  /** Finding codes to ignore. */
  readonly ignore?: readonly string[] | undefined
}

export interface FileVerdict extends Omit<Verdict, 'lacksMyid'> {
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
  /** Findings suppressed by --ignore or a comment. */
  readonly ignored: readonly Finding[]
}

/** Throws `usage` for an unknown release or code, `input.too-long` and `input.unrecognized`. All other problems are part of the result. */
export async function lintConfigs(options: LintOptions): Promise<LintResult> {
  const requestedRelease = assumeRelease(options.zookeeper)
  const namedFiles = options.paths.flatMap((inputPath) => configsAt(inputPath).map(({ file }) => configFor(file)))
  const paths = distinctBy(namedFiles, (file) => resolve(file))
  const ignore = ignoredCodes(options.ignore ?? [])

  const files = await loadFiles(paths, options)
  const members = files.configs.filter(({ problem }) => problem === null).map(({ member }) => member)
  const live = await compareWithRunning(members, options)

  const isRequested = requestedRelease.zookeeper !== undefined
  const assumedReleases = isRequested ? [requestedRelease] : releasesInUse(live?.versions ?? [], files)
  const releases = assumedReleases.map(({ zookeeper }) => releaseFor(zookeeper))
  // Without --zookeeper, each release line gets a verdict too, but the findings are only for the releases in use.
  const checkedReleases = distinctBy([...(isRequested ? [] : ALL_LINES), ...releases], ({ name }) => name)
  const verdicts = await parserVerdicts(files, checkedReleases, releases, options.signal)

  const findings = assumedReleases.flatMap((assumed) => assumed.findings)
  const parsedByRelease = releases.map((release): ParsedFiles => ({ files, members, release, verdicts }))
  for (const parsed of parsedByRelease) {
    const reported = new Set(findings.map(identityInFile))
    const ofRelease = await lintFindings(parsed, live, options)
    findings.push(...ofRelease.filter((finding) => !reported.has(identityInFile(finding))))
  }
  // If the members run several releases, the result names one that rejects a file, or else the oldest.
  const results = parsedByRelease.map((parsed) => resultOf(parsed, findings, ignore))
  return results.find(({ accepted }) => !accepted) ?? results[0]!
}

const ALL_LINES: readonly Release[] = RELEASE_LINES.map((line) => releaseOf(line)!)

const identityInFile = (finding: Finding): string => `${finding.file} ${findingIdentity(finding)}`

async function parserVerdicts(
  { configs, dynamicFiles }: LoadedFiles,
  checkedReleases: readonly Release[],
  releases: readonly Release[],
  signal: AbortSignal,
): Promise<ParsedFiles['verdicts']> {
  // 3.4 has no dynamic files, so it is skipped for them unless the findings are for 3.4.
  const dynamicReleases = checkedReleases.filter(
    ({ minor, name }) => minor > 4 || releases.some((used) => used.name === name),
  )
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
      [...verdicts.get(member)!].map(([zookeeper, { lacksMyid: _, ...rest }]) => ({
        file: member.file,
        zookeeper,
        ...rest,
      })),
    ),
    findings: mergeConsequences(suppression.findings),
    ignored: suppression.ignored,
  }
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
