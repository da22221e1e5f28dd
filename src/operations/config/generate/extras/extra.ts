/* The optional files that config generate creates for --with. */
import type { NewMember } from '../../../../config/profiles/members.ts'
import type { GeneratedValue, MemberPaths, ValueInputs } from '../../../../config/profiles/values.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { hostPort } from '../../../../support/host-port.ts'
import type { NewFile } from '../files.ts'
import type { ReadFile } from '../output.ts'

export const EXTRAS = ['compose', 'kubernetes', 'prometheus', 'nagios', 'cron', 'timer'] as const

export type Extra = (typeof EXTRAS)[number]

export interface GeneratedMember {
  readonly member: NewMember
  readonly paths: MemberPaths
  readonly values: readonly GeneratedValue[]
}

export interface ExtraInputs extends ValueInputs {
  /** The name of the ensemble, which is used in the names of generated resources. */
  readonly name: string
  readonly paths: MemberPaths
  readonly generated: readonly GeneratedMember[]
  /** Reads the files that will be replaced. */
  readonly before: ReadFile
}

export type MakeExtra = (inputs: ExtraInputs) => readonly NewFile[]

export function valueFor({ values }: Pick<GeneratedMember, 'values'>, key: string): string | undefined {
  return values.find((one) => one.key === key)?.value
}

/** Members that share a host need jobs with different names. */
export function jobName(job: string, { member }: GeneratedMember): string {
  return member.onHost === null ? job : `${job}-${member.id}`
}

export function metricsPort(generated: GeneratedMember): number {
  return Number(valueFor(generated, 'metricsProvider.httpPort'))
}

/** If the client port is bound to a wildcard, clients connect to the member's quorum host. */
function clientAddress({ line }: NewMember): string {
  const { host, port } = line.client!
  return hostPort({ host: isWildcardAddress(host) ? line.addresses[0]!.host : host, port })
}

export function connectString(inputs: ExtraInputs): string {
  return inputs.members.map(clientAddress).join(',')
}

export function isWildcardAddress(host: string): boolean {
  return ['0.0.0.0', '::', '0:0:0:0:0:0:0:0'].includes(host)
}

/** Throws `usage`. */
export function rejectExtra(extra: Extra, reason: string, hint: string): never {
  throw new ZkopsError('usage', `--with ${extra}: ${reason}`, { hint })
}
