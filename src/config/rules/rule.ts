/* The types and helpers of lint rules. The rules of one subject share a file, which is listed in index.ts. */
import type { Finding, FindingDetails, FindingExplanation } from '../../support/finding.ts'
import type { JaasFile } from '../java/jaas.ts'
import { type Member, type Setting, settingOf } from '../member.ts'
import type { Release } from '../release.ts'
import type { Verdict } from '../verdict/verdict.ts'

export interface DirectoryFacts {
  /** Directories with the same device number are on the same file system. */
  readonly device: number | null
  /** The names of the disks under the file system; empty if they are unknown. */
  readonly disks: readonly string[]
  readonly freeBytes: number | null
  /** The file system type in /proc/mounts. */
  readonly fileSystem: string | null
  readonly mountOptions: readonly string[]
  /** True for a spinning disk, or null if unknown. */
  readonly rotational: boolean | null
  readonly logs: number
  readonly snapshots: number
  /** Size of the newest snapshot. */
  readonly snapshotBytes: number | null
}

export interface HostFacts {
  /** The memory available to the JVM: the RAM, or the cgroup limit. */
  readonly ramBytes: number
  readonly swapBytes: number
  readonly swappiness: number | null
  readonly openFiles: number | null
  /** The major version of a Java executable (default: the one that a launcher finds), or undefined if unknown. */
  javaVersion?(executable: string | undefined): number | undefined
}

/** Facts from outside the configuration files. A rule reports nothing if a fact that it needs is missing. */
export interface Facts {
  /** Keyed by the path as it is written in the configuration. */
  readonly directories: ReadonlyMap<string, DirectoryFacts>
  /** The machine that zkops runs on. */
  readonly host: HostFacts | null
  /** The major version of the Java that the members run on other machines. */
  readonly java?: number | undefined
  /** Failure domain (rack, zone, site) by member id. */
  readonly zones: ReadonlyMap<bigint, string>
  /** Addresses that host names resolve to. */
  readonly addresses: ReadonlyMap<string, readonly string[]>
  /** The JAAS files that were read, by path. */
  readonly jaas?: ReadonlyMap<string, JaasFile>
}

export const NO_FACTS: Facts = {
  directories: new Map(),
  host: null,
  zones: new Map(),
  addresses: new Map(),
}

export function zonesOf(servers: readonly { id: number | bigint; zone?: string | null | undefined }[]): Facts['zones'] {
  return new Map(servers.flatMap(({ id, zone }) => (zone ? [[BigInt(id), zone]] : [])))
}

/**
 * The level states the impact in production. ERROR: the server does not start, or data is unprotected. HIGH: data loss,
 * an outage or an exposure is likely. MEDIUM: a mistake, or a risk that matters only after another failure. LOW and
 * INFO are notes: tuning advice, and defaults that most healthy ensembles keep.
 */
const LEVELS = ['ERROR', 'HIGH', 'MEDIUM', 'LOW', 'INFO'] as const
export type Level = (typeof LEVELS)[number]

const SEVERITY = { ERROR: 'error', HIGH: 'warning', MEDIUM: 'warning', LOW: 'info', INFO: 'info' } as const

/** The level determines the severity. */
export function lintFinding(code: `config.${string}`, level: Level, message: string, details: FindingDetails): Finding {
  return { code, severity: SEVERITY[level], level, message, ...details } as Finding
}

/** Sorts the worst findings first. Only notes can lack a level. */
export function byLevel(a: Finding, b: Finding): number {
  const rank = ({ level = 'INFO' }: Finding): number => LEVELS.indexOf(level as Level)
  return rank(a) - rank(b)
}

export interface LintContext {
  readonly release: Release
  /** True if the release includes a patch number, so that rules for specific releases apply. */
  readonly exactRelease: boolean
  /** The members whose files could be read. */
  readonly members: readonly Member[]
  /** The verdict for every file, including unreadable ones. */
  readonly verdicts: ReadonlyMap<Member, Verdict>
  readonly facts: Facts
}

export interface Issue {
  readonly member: Member
  readonly message: string
  /** The affected setting, which supplies the key, file and line. */
  readonly setting?: Setting | undefined
  /** The file, when the issue is about neither a setting nor the configuration file. */
  readonly file?: string
  readonly key?: string | undefined
  readonly evidence?: Readonly<Record<string, unknown>>
  readonly remedy?: string | undefined
  /** Overrides the level of the rule. */
  readonly level?: Level | undefined
}

/** An issue from the check of a single member, to which `memberRule` adds the member. */
export type MemberIssue = Omit<Issue, 'member'>

export interface Rule {
  readonly code: `config.${string}`
  readonly level: Level
  /** The server works despite an error of this rule. Any other error keeps it from starting or serving. */
  readonly isRisk?: true | undefined
  readonly explanation: FindingExplanation
  check(context: LintContext): Iterable<Issue>
}

type Definition<Check = Rule['check']> = Pick<Rule, 'code' | 'level' | 'isRisk'> & FindingExplanation & { check: Check }
type MemberCheck = (member: Member, context: LintContext) => Iterable<MemberIssue>

/** Creates a rule that checks all files together, even if there is only one. */
export function filesRule({ code, level, isRisk, check, ...explanation }: Definition): Rule {
  return { code, level, isRisk, explanation, check }
}

/** Creates a rule that checks each member separately. */
export function memberRule({ check, ...metadata }: Definition<MemberCheck>): Rule {
  function* checkAll(context: LintContext): Iterable<Issue> {
    for (const member of context.members) {
      for (const issue of check(member, context)) yield { member, ...issue }
    }
  }
  return filesRule({ ...metadata, check: checkAll })
}

/** Creates a rule that counts a member's voters or groups. It is skipped if an entry could not be parsed. */
export function membershipRule({ check, ...metadata }: Definition<MemberCheck>): Rule {
  const checkComplete: MemberCheck = (member, context) =>
    member.ensemble.unreadable.length > 0 ? [] : check(member, context)
  return memberRule({ ...metadata, check: checkComplete })
}

/** Creates a rule that compares members, and therefore needs at least two. */
export function ensembleRule({ check, ...metadata }: Definition): Rule {
  return filesRule({ ...metadata, check: (context) => (context.members.length < 2 ? [] : check(context)) })
}

/** Reports a switch with this value, from 3.`sinceMinor` on. Servers ignore the case only of booleans. */
export function whenSet(
  key: string,
  value: boolean | 'yes' | 'no',
  effect: string,
  { sinceMinor = 4 } = {},
): MemberCheck {
  return (member, { release }) => {
    const setting = settingOf(member, key)
    const writtenValue = typeof value === 'boolean' ? setting?.value.toLowerCase() : setting?.value
    if (release.minor < sinceMinor || writtenValue !== String(value)) return []
    return [{ setting, message: `${key}=${value}: ${effect}` }]
  }
}
