import { type ErrorKind, errorKind, type ZkopsError } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'

/** The exit codes of all commands. Nagios mode has its own: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN. */
export const ExitCode = {
  Ok: 0,
  Findings: 1,
  Usage: 2,
  Input: 3,
  Unreachable: 4,
  Refused: 5,
  Stopped: 6,
  Bug: 70,
  Interrupted: 130,
} as const

/** Printed by `zkops help exit-codes`. */
export const EXIT_CODE_TABLE: readonly (readonly [code: number, meaning: string])[] = [
  [ExitCode.Ok, 'success, no problems found'],
  [ExitCode.Findings, 'problems found: findings, an unhealthy ensemble or differences'],
  [ExitCode.Usage, 'invalid usage'],
  [ExitCode.Input, 'input is unreadable, or too damaged for the request'],
  [ExitCode.Unreachable, 'server unreachable or timed out, or a required program (Java, Maven) is missing'],
  [ExitCode.Refused, 'refused by a safety check; no changes were made'],
  [ExitCode.Stopped, 'stopped before completion; the state is safe and resumable'],
  [ExitCode.Bug, 'internal error (a bug in zkops)'],
  [ExitCode.Interrupted, 'interrupted'],
]

interface MemberStatus {
  readonly state: string
  readonly unreachable?: string | undefined
}

/** A member with an unknown address counts as not responding, unless all are unknown and so none was queried. */
export function noMemberResponds(members: readonly MemberStatus[]): boolean {
  if (members.length === 0) return true
  if (!members.every(({ state }) => state === 'down' || state === 'unknown')) return false
  return members.some(
    ({ state, unreachable }) => state === 'down' || unreachable === 'tls' || unreachable === 'cut-off',
  )
}

/** The exit code for a check of a live ensemble: unreachable, problems found, or OK. */
export function exitCodeOfMembers(result: {
  readonly members: readonly MemberStatus[]
  readonly findings: readonly Pick<Finding, 'severity'>[]
}): number {
  if (noMemberResponds(result.members)) return ExitCode.Unreachable
  return exitCodeOfFindings(result.findings)
}

/** Errors and warnings count as problems; notes do not. */
export function exitCodeOfFindings(findings: readonly Pick<Finding, 'severity'>[]): number {
  return findings.some(({ severity }) => severity !== 'info') ? ExitCode.Findings : ExitCode.Ok
}

/** A walk that left out unreadable znodes has a partial result, whatever else it found. */
export function exitCodeOfWalk(findings: readonly Pick<Finding, 'code'>[]): number {
  return findings.some(({ code }) => code === 'znode.not-readable') ? ExitCode.Input : ExitCode.Ok
}

const BY_KIND: Readonly<Record<ErrorKind, number>> = {
  usage: ExitCode.Usage,
  input: ExitCode.Input,
  server: ExitCode.Unreachable,
  environment: ExitCode.Unreachable,
  refused: ExitCode.Refused,
  stopped: ExitCode.Stopped,
  bug: ExitCode.Bug,
  interrupted: ExitCode.Interrupted,
}

export const exitCodeOf = ({ code }: ZkopsError): number => BY_KIND[errorKind(code)]
