/*
 * `config generate --with` without a profile: the scheduled jobs and the monitoring files of an ensemble that is already
 * installed. The members are only read. Each gets one directory of jobs, which run as the user of its server. The jobs
 * that the ensemble needs only once go to the first member, because a member reaches its peers without any ssh key.
 */

import { join, posix } from 'node:path'
import { createWriteChange, diffOf, draftOf, type PlannedFiles } from '../../../../change/files/write.ts'
import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import { membership, type NewMember, newMembers } from '../../../../config/profiles/members.ts'
import { releaseFor } from '../../../../config/release.ts'
import { GET_HOSTS } from '../../../../support/advice.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { THIS_HOST } from '../../../../support/host-address.ts'
import { repositoryOf } from '../extras/backup-jobs.ts'
import { configOf, type GeneratedMember, type JobInputs } from '../extras/extra.ts'
import { type ExtraRequest, isJobOfKind, jobFiles } from '../extras/index.ts'
import { withJobInstallers } from '../extras/jobs.ts'
import type { NewFile } from '../files.ts'
import { foundMembers, type InventoryMembers, inventoryMembers } from '../from-inventory.ts'
import { defaultNameFindings, type GenerateOptions } from '../generate.ts'
import { checkedName } from '../options.ts'
import { type MemberHostFacts, readMember, type UnreadMember } from './members.ts'
import { installSteps, type JobHost } from './steps.ts'

export interface JobsOptions extends ExtraRequest, Pick<GenerateOptions, 'name' | 'zookeeper' | 'mailTo'> {
  readonly output: string
  readonly target: TargetBase
  readonly signal: AbortSignal
}

const DEFAULT_NAME = 'zookeeper'
const DEFAULT_METRICS_PORT = '7000'
const ENSEMBLE_JOB_DIRECTORY = /^(cron|timer)\//
const NO_PATHS = { confDir: '/', dataDir: '/', logDir: null }

/** Throws `usage`, `input.*`, and the failure of the first member if no member can be read. */
export async function planJobs(options: JobsOptions): Promise<PlannedFiles & { readonly next: readonly string[] }> {
  const { target, output, extras, backup, signal } = options
  const name = checkedName(options.name)
  const wanted = membersOf(target)
  const members = newMembers(wanted.members)
  const repository = backup === undefined ? null : repositoryOf(backup).directory

  const results = await Promise.all(namedFirst(target).map((server) => readMember(server, repository, signal)))
  const unread = results.filter((result): result is UnreadMember => 'error' in result)
  const facts = results.filter((result): result is MemberHostFacts => !('error' in result))
  const needsHosts = extras.includes('cron') || extras.includes('timer')
  if (needsHosts && facts.length === 0) throw unread[0]!.error

  const hosts = jobHosts(facts, members, options)
  const release = releaseFor(options.zookeeper ?? wanted.zookeeper ?? undefined)
  // The jobs of a member connect to client ports, and have no use for the address that the operator has passed.
  const inventory = target.source.kind === 'inventory' ? wanted.inventory : undefined
  const files = withJobInstallers(filesFor(hosts, options, { name, members, release, inventory }), options.mailTo)

  const drafts = files.flatMap((file) => draftOf(join(output, file.name), file.text) ?? [])
  const base = { profile: null, zookeeper: release.line, members: membership(members) }
  const file = target.source.kind === 'inventory' ? target.source.file : undefined
  const findings = [...wanted.findings, ...defaultNameFindings(files, wanted, { name, inventory: file })]
  return {
    change: createWriteChange('config generate', drafts, base, output, findings),
    diffs: drafts.flatMap(diffOf),
    next: installSteps(files, hosts, needsHosts ? unread : [], options),
  }
}

/** The first of `hosts` also gets the jobs that the ensemble needs only once. Throws `usage`. */
export function filesFor(
  hosts: readonly JobHost[],
  request: ExtraRequest,
  ensemble: Omit<JobInputs, 'generated'>,
): readonly NewFile[] {
  const generated = allMembers(ensemble.members, hosts)
  const inputs = { ...ensemble, generated }
  return placed(jobFiles(request, { ...inputs, connect: tlsOnlyTarget(inputs) }), generated, hosts)
}

function membersOf(target: TargetBase): InventoryMembers {
  const { source, ensemble } = target
  if (source.kind === 'inventory') return inventoryMembers(source.file, ensemble!)
  if (source.kind === 'host' && source.notMember !== undefined) throw source.notMember
  if (source.kind === 'host') return foundMembers(target)
  throw new ZkopsError('usage', "the jobs depend on the members' hosts, which a client address does not reach", {
    hint: `Run this command on a member, or ${GET_HOSTS}.`,
  })
}

/** Puts the server that the address names first. */
function namedFirst({ servers, source }: TargetBase): TargetBase['servers'] {
  const namedId = source.kind === 'host' ? source.ownId : undefined
  return servers.toSorted((a, b) => Number(b.id === namedId) - Number(a.id === namedId))
}

function jobHosts(
  facts: readonly MemberHostFacts[],
  members: readonly NewMember[],
  { target: { source }, name }: JobsOptions,
): readonly JobHost[] {
  const jobSuffix = name === DEFAULT_NAME ? '' : `-${name}`
  const isThisHost = source.kind === 'host' && source.address.scheme === 'local'
  return facts.map((host) => {
    const member = members.find(({ id }) => Number(id) === host.server.id)!
    // The steps for this host are typed into a shell on it, with a sudo of their own.
    const server = isThisHost ? { ...host.server, exec: null } : host.server
    return { ...host, server, member, installed: { user: host.user, jobSuffix } }
  })
}

/** The monitoring files also name the members that could not be read. They are assumed to have the first one's ports. */
function allMembers(members: readonly NewMember[], hosts: readonly JobHost[]): readonly GeneratedMember[] {
  const others = members
    .filter((member) => !hosts.some((host) => host.member === member))
    .map((member) => ({ member, paths: NO_PATHS, values: hosts[0]?.values ?? [] }))
  const metricsPort = {
    key: 'metricsProvider.httpPort',
    value: DEFAULT_METRICS_PORT,
    place: 'zoo.cfg',
    why: '',
  } as const
  return [...hosts, ...others].map((server) => ({ ...server, values: [...server.values, metricsPort] }))
}

/** Without a plaintext port or TLS settings of its own, a check uses those that zkops finds on the member's host. */
function tlsOnlyTarget({ generated, inventory }: JobInputs): string | undefined {
  const hasTlsSettings = Boolean(inventory?.tls || inventory?.clientConfig)
  if (hasTlsSettings || generated.every(({ member }) => member.line.client !== null)) return undefined
  const { confDir, confName } = configOf(generated[0]!)
  return `${THIS_HOST}${confDir}/${confName}`
}

/** Keeps the jobs that can run on their member, and moves those of the ensemble to the first member. */
function placed(
  files: readonly NewFile[],
  generated: readonly GeneratedMember[],
  hosts: readonly JobHost[],
): readonly NewFile[] {
  const canRun = (file: NewFile): boolean => {
    const owner = generated.find(({ member }) => String(member.id) === posix.dirname(file.name))
    if (owner === undefined) return true
    const host = hosts.find(({ member }) => member === owner.member)
    // The repository is created on the first member. Another one can use a directory only if it has mounted that.
    return host !== undefined && (host === hosts[0] || host.hasRepository || !isJobOfKind(file, 'backup'))
  }
  return files
    .filter(canRun)
    .map((file) => ({ ...file, name: file.name.replace(ENSEMBLE_JOB_DIRECTORY, `${hosts[0]?.member.id}/`) }))
}
