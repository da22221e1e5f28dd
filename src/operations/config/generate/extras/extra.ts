/*
 * The inputs and helpers that all extras share. An extra is a set of optional files: a value of config generate
 * --with.
 */

import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import type { GeneratedValue, MemberPaths, ValueInputs } from '../../../../config/profiles/generated-value.ts'
import type { NewMember } from '../../../../config/profiles/members.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import type { NewFile } from '../files.ts'
import type { ReadFile } from '../output.ts'
import { DEFAULT_USER } from '../service.ts'
import type { EXTRAS } from '../templates.ts'

export type Extra = (typeof EXTRAS)[number]

export interface GeneratedMember {
  readonly member: NewMember
  readonly paths: MemberPaths
  readonly confName?: string | undefined
  readonly values: readonly GeneratedValue[]
  /** Set for a member that keeps its present installation. */
  readonly installed?: InstalledServer | undefined
}

interface InstalledServer {
  /** The name of the user that runs the server. */
  readonly user: string
  /** Tells its jobs from those of another ensemble on the host. */
  readonly jobSuffix: string
}

/** What the scheduled jobs and the monitoring files are made from. They need no profile. */
export interface JobInputs extends Pick<ValueInputs, 'members' | 'release'> {
  /** The name of the ensemble, which is used in the names of generated resources. */
  readonly name: string
  readonly generated: readonly GeneratedMember[]
  readonly inventory?: TargetBase | undefined
  /** The target of the checks, in place of the members' client addresses. */
  readonly connect?: string | undefined
  /** The member whose user runs the backup jobs of the ensemble (default: the first). */
  readonly runsOn?: GeneratedMember
  /** An election port requires TLS. It is probed only if no member's settings are known. */
  readonly hasTlsElectionPort?: boolean | undefined
}

export interface ExtraInputs extends ValueInputs, JobInputs {
  readonly paths: MemberPaths
  /** Reads the files that will be replaced. */
  readonly before: ReadFile
}

export type MakeExtra = (inputs: ExtraInputs) => readonly NewFile[]
export type MakeJobs = (inputs: JobInputs) => readonly NewFile[]

export function valueFor({ values }: Pick<GeneratedMember, 'values'>, key: string): string | undefined {
  return values.find((setting) => setting.key === key)?.value
}

/** Members that share a host need jobs with different names, so the id is appended. `onHost` is null for the others. */
export function jobName(job: string, { member, installed }: GeneratedMember): string {
  const name = job + (installed?.jobSuffix ?? '')
  return member.onHost === null ? name : `${name}-${member.id}`
}

export function metricsPort(generated: GeneratedMember): number {
  return Number(valueFor(generated, 'metricsProvider.httpPort'))
}

/**
 * The template values that locate a member's configuration file. An adopted member's file need not be named zoo.cfg.
 */
export function configOf({ paths, confName = 'zoo.cfg' }: GeneratedMember): Record<'confDir' | 'confName', string> {
  return { confDir: paths.confDir, confName }
}

export const hostOf = ({ member }: GeneratedMember): string => member.line.addresses[0]!.host

export const userOf = ({ installed }: GeneratedMember): string => installed?.user ?? DEFAULT_USER

/** Throws a `usage` error that explains why this value of --with cannot be generated. */
export function rejectExtra(extra: Extra, reason: string, hint: string): never {
  throw new ZkopsError('usage', `--with ${extra}: ${reason}`, { hint })
}

/** Joins lines for a template placeholder, without a final newline. */
export function block(texts: readonly string[]): string {
  return texts.map((text) => text.replace(/\n$/, '')).join('\n')
}

export function file(name: string, text: string, job?: string): NewFile {
  return { name, text, job }
}
