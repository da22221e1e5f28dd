/*
 * `config generate --with` without a profile: the scheduled jobs and the monitoring files of an ensemble that is already
 * installed. The members are only read. Each gets one directory of jobs, and placement.ts decides which.
 */

import { join } from 'node:path'
import { createWriteChange, diffOf, draftOf, type PlannedFiles } from '../../../../change/files/write.ts'
import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import { membership, type NewMember, newMembers } from '../../../../config/profiles/members.ts'
import { releaseFor } from '../../../../config/release.ts'
import type { SavedEnsemble } from '../../../../ensemble/inventory/saved.ts'
import { isThisMachine } from '../../../../hosts/member-host.ts'
import { isOnEngine } from '../../../../net/platform/container.ts'
import { GET_HOSTS } from '../../../../support/advice.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { repositoryFindings, repositoryOf } from '../extras/backup-jobs.ts'
import { copySteps } from '../extras/credential-copies.ts'
import { hasPersonalFiles } from '../extras/job-credentials.ts'
import { withJobInstallers } from '../extras/jobs.ts'
import { foundMembers, type InventoryMembers, inventoryMembers } from '../from-inventory.ts'
import { defaultNameFindings, type GenerateOptions } from '../generate.ts'
import { checkedName } from '../options.ts'
import { staleFileFindings } from '../stale-files.ts'
import { probeQuorumTls } from './election-ports.ts'
import { type EngineOptions, engineJobs } from './engine-jobs.ts'
import { type MemberHostFacts, readMember, type UnreadMember } from './members.ts'
import { metricsPortOf, prometheusSteps } from './metrics.ts'
import { filesFor, type InstalledEnsemble } from './placement.ts'
import { arePods, nameOfPods, withoutMetricsJob } from './pods.ts'
import { installSteps, type JobHost } from './steps.ts'

export interface JobsOptions extends EngineOptions, Pick<GenerateOptions, 'name' | 'zookeeper' | 'mailTo'> {
  /** The user has not passed --name. */
  readonly hasDefaultName: boolean
  readonly saved: SavedEnsemble | undefined
  readonly signal: AbortSignal
}

const DEFAULT_NAME = 'zookeeper'
const PERSONAL_FILES_STEP =
  "The checks on the members do not use the inventory's credentials, which are your personal files. To have them log in, name files in the inventory that every member has, and generate the jobs again."
const UNSEEN_PORTS_STEP =
  'No job checks the quorum certificates, because the election ports cannot be reached from here. If the members use quorum TLS, generate the jobs on a member too.'

const isScheduler = (extra: string): boolean => extra === 'cron' || extra === 'timer'

/** Throws `usage`, `input.*`, and the failure of the first member if no member can be read. */
export async function planJobs(options: JobsOptions): Promise<PlannedFiles & { readonly next: readonly string[] }> {
  const { target, output, signal } = options
  const request = withoutEngineJobs(options)
  const { extras, backup } = request
  const name = checkedName((options.hasDefaultName && nameOfPods(target)) || options.name)
  const wanted = membersOf(options)
  const members = newMembers(wanted.members)
  const repository = backup === undefined ? null : repositoryOf(backup).directory

  const results = await Promise.all(namedFirst(target).map((server) => readMember(server, repository, signal)))
  const unread = results.filter((result): result is UnreadMember => 'error' in result)
  const facts = results.filter((result): result is MemberHostFacts => !('error' in result))
  const needsHosts = extras.some(isScheduler)
  if (needsHosts && facts.length === 0 && !canDoWithoutHosts(options)) throw unread[0]!.error
  const hasTlsElectionPort = facts.length === 0 ? await probeQuorumTls(target, signal) : false

  const hosts = jobHosts(facts, members, options)
  const release = releaseFor(options.zookeeper ?? wanted.zookeeper ?? undefined)
  // The jobs connect to client ports, and have no use for the address that the operator has passed.
  const inventory = target.source.kind === 'inventory' ? wanted.inventory : undefined
  const metricsPorts = new Map(results.map((member) => [member.server.id, metricsPortOf(member, results)]))
  const isOnMember = await runsOnMember(target)
  const ensemble = { name, members, release, inventory, hasTlsElectionPort, metricsPorts, isOnMember }
  const placedFiles = filesFor(hosts, request, ensemble)
  const onEngine = request === options ? { files: [], steps: [] } : engineJobs(options, ensemble)
  const files = withJobInstallers(
    arePods(target.servers) ? withoutMetricsJob(placedFiles) : [...placedFiles, ...onEngine.files],
    options.mailTo,
  )

  const drafts = files.flatMap((file) => draftOf(join(output, file.name), file.text) ?? [])
  const base = { profile: null, zookeeper: release.line, members: membership(members) }
  const file = target.source.kind === 'inventory' ? target.source.file : undefined
  const findings = [
    ...wanted.findings,
    ...defaultNameFindings(files, wanted, { name, inventory: file }),
    ...repositoryFindings(options.backup),
    ...staleFileFindings({ directory: output, names: files.map(({ name }) => name), drafts, hasMembers: false }),
  ]
  return {
    change: createWriteChange('config generate', drafts, base, output, findings),
    diffs: drafts.flatMap(diffOf),
    next: [
      ...copySteps(files, inventory, name),
      ...(extras.includes('prometheus') ? prometheusSteps(results, output) : []),
      ...installSteps(
        files.filter((file) => !onEngine.files.some(({ name }) => name === file.name)),
        hosts,
        needsHosts ? unread : [],
        { ...request, name },
      ),
      ...onEngine.steps,
      ...(needsHosts ? personalFilesSteps(ensemble) : []),
      ...(hasTlsElectionPort === undefined ? [UNSEEN_PORTS_STEP] : []),
    ],
  }
}

/** The request for the files that are the same on every platform. It is `options` itself unless the engine gets jobs. */
function withoutEngineJobs(options: JobsOptions): JobsOptions {
  if (!options.extras.some(isScheduler) || !areOnEngine(options.target.servers)) return options
  return {
    ...options,
    extras: options.extras.filter((extra) => !isScheduler(extra)),
    backup: undefined,
    jobs: undefined,
  }
}

/** A member whose container is missing has no `exec` that names one. */
const areOnEngine = (servers: TargetBase['servers']): boolean =>
  servers.some(isOnEngine) && servers.every((server) => isOnEngine(server) || server.execProblem !== undefined)

/** The health check needs only the client ports. Host access that is configured but fails remains an error. */
function canDoWithoutHosts({ jobs = ['health'], backup, target }: JobsOptions): boolean {
  return backup === undefined && jobs.every((job) => job === 'health') && target.servers.every(({ exec }) => !exec)
}

function personalFilesSteps({ isOnMember, inventory }: InstalledEnsemble): readonly string[] {
  return isOnMember && inventory !== undefined && hasPersonalFiles(inventory) ? [PERSONAL_FILES_STEP] : []
}

function membersOf({ target, saved }: JobsOptions): InventoryMembers {
  const { source } = target
  if (saved !== undefined) {
    // The target also has the members that were added after the file was saved.
    const { members, settings } = foundMembers(target)
    return { ...inventoryMembers(saved), members, settings }
  }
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
  { target, name }: JobsOptions,
): readonly JobHost[] {
  const jobSuffix = name === DEFAULT_NAME ? '' : `-${name}`
  return facts.map((host) => {
    const member = members.find(({ id }) => Number(id) === host.server.id)!
    // The steps for this host are typed into a shell on it, with a sudo of their own.
    const server = isLocalTarget(target) ? { ...host.server, exec: null } : host.server
    return { ...host, server, member, installed: { user: host.user, jobSuffix } }
  })
}

const isLocalTarget = ({ source }: TargetBase): boolean => source.kind === 'host' && source.address.scheme === 'local'

/** An address or an inventory can be used on a member too. */
async function runsOnMember(target: TargetBase): Promise<boolean> {
  if (isLocalTarget(target)) return true
  const answers = await Promise.all(target.servers.map(({ host }) => isThisMachine(host)))
  return answers.includes(true)
}
