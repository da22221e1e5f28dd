/*
 * Decides where the jobs of an installed ensemble run, so that the loss of any one host is reported.
 *
 *   health check            a monitoring host; or every member's host, if the operator may have no other
 *   certificates            like the health check, if the ensemble uses quorum TLS
 *   backup, and its age     every member's host that has the repository
 *   the only backup host    watched from the monitoring host, or else from the other members' hosts
 *   expiry                  the first member's host
 *   purge                   every member's host that has no autopurge; with --jobs, also the others
 */

import { posix } from 'node:path'
import { purgeIntervalOf } from '../../../../config/purge-interval.ts'
import { distinctBy } from '../../../../support/group.ts'
import { THIS_HOST } from '../../../../support/host-address.ts'
import { backupHostJobs } from '../extras/backup-jobs.ts'
import { withCheckFlags } from '../extras/check-flags.ts'
import { configOf, type GeneratedMember, hostOf, type JobInputs, userOf, valueFor } from '../extras/extra.ts'
import { type ExtraRequest, isJobOfKind, jobFiles } from '../extras/index.ts'
import { hasPersonalFiles } from '../extras/job-credentials.ts'
import type { NewFile } from '../files.ts'
import { PORT_KEY } from './metrics.ts'
import type { JobHost } from './steps.ts'

export interface InstalledEnsemble extends Omit<JobInputs, 'generated'> {
  /** This machine is the host of a member, so it cannot be the monitoring host. */
  readonly isOnMember?: boolean
  /** The ports that Prometheus scrapes, by server id. */
  readonly metricsPorts?: ReadonlyMap<number, string>
}

export const NO_PATHS = { confDir: '/', dataDir: '/', logDir: null }
const ENSEMBLE_JOB_DIRECTORY = /^(cron|timer)\//

export const isEnsembleJob = ({ name }: NewFile): boolean => ENSEMBLE_JOB_DIRECTORY.test(name)

/** `hosts` are the members that could be read. The repository is created on the first. Throws `usage`. */
export function filesFor(
  hosts: readonly JobHost[],
  request: ExtraRequest,
  ensemble: InstalledEnsemble,
): readonly NewFile[] {
  const generated = allMembers(ensemble, hosts)
  const inputs = { ...ensemble, generated }
  // Another member can use a directory as the repository only if it has mounted that.
  const backupHosts = hosts.filter((host) => host === hosts[0] || host.hasRepository)
  const purgeHosts = request.jobs === undefined ? hosts.filter((host) => !hasAutopurge(host)) : hosts
  const hostsFor = (file: NewFile): readonly JobHost[] => {
    if (isJobOfKind(file, 'backup')) return backupHosts
    return isJobOfKind(file, 'purge') ? purgeHosts : hosts
  }
  const canRun = (file: NewFile): boolean => {
    const owner = generated.find(({ member }) => String(member.id) === posix.dirname(file.name))
    return owner === undefined || hostsFor(file).some(({ member }) => member === owner.member)
  }

  const ensembleJobs = (job: string, jobInputs: JobInputs): readonly NewFile[] =>
    jobFiles(request, jobInputs).filter((file) => isEnsembleJob(file) && file.job === job)
  const memberJobs = (servers: readonly GeneratedMember[], job: string): readonly NewFile[] =>
    distinctBy(servers, hostOf).flatMap((server) =>
      ensembleJobs(job, inputsOn(server, onMembers(inputs))).map((file) => movedTo(server, file)),
    )

  return [
    ...jobFiles(request, inputsOn(generated[0]!, inputs)).filter((file) => !isEnsembleJob(file) && canRun(file)),
    ...memberJobs(backupHosts, 'zkops-backup-age'),
    ...memberJobs(hosts.slice(0, 1), 'zkops-backup-expire'),
    ...checks(generated, inputs, (jobInputs) => ensembleJobs('zkops-health', jobInputs)),
    ...checks(generated, inputs, (jobInputs) => ensembleJobs('zkops-certs', jobInputs)),
    ...backupHostChecks(backupHosts, request, inputs),
  ]
}

function hasAutopurge(host: JobHost): boolean {
  const interval = purgeIntervalOf(valueFor(host, 'autopurge.purgeInterval') ?? '0')
  return interval !== undefined && interval.effectiveMs > 0
}

/** If one host takes all backups, its loss also stops the alert on old backups, so another host has to report it. */
function backupHostChecks(
  backupHosts: readonly JobHost[],
  { extras, backup }: ExtraRequest,
  inputs: JobInputs & InstalledEnsemble,
): readonly NewFile[] {
  const [source, ...others] = distinctBy(backupHosts, hostOf)
  if (backup === undefined || source === undefined || others.length > 0) return []
  const otherHosts = inputs.generated.filter((server) => hostOf(server) !== hostOf(source))
  return checks(otherHosts, inputs, (jobInputs) =>
    backupHostJobs(extras, jobInputs, source).map((file) => withCheckFlags(file, jobInputs)),
  )
}

/** Leaves a check to the monitoring host if there can be one, and otherwise puts it on the hosts of `servers`. */
function checks(
  servers: readonly GeneratedMember[],
  inputs: JobInputs & InstalledEnsemble,
  filesOf: (inputs: JobInputs) => readonly NewFile[],
): readonly NewFile[] {
  if (!inputs.isOnMember && !needsHostCredentials(inputs)) return filesOf(inputsOn(inputs.generated[0]!, inputs))
  const memberInputs = onMembers(inputs)
  const readsHost = needsHostCredentials(memberInputs)
  return distinctBy(servers, hostOf).flatMap((server) =>
    filesOf(inputsOn(server, memberInputs)).map((file) =>
      movedTo(server, readsHost ? runAs(userOf(server), file) : file),
    ),
  )
}

/** The operator's personal files stay off the members' hosts, where a job connects as it would without an inventory. */
function onMembers(inputs: JobInputs): JobInputs {
  const { inventory } = inputs
  if (inventory === undefined || !hasPersonalFiles(inventory)) return inputs
  const noCredentials = { auth: null, tls: null, jaas: undefined, clientConfig: undefined, admin: undefined }
  // The inventory may list a plaintext port that it never uses, and that is closed.
  const connect = hasTlsSettings(inputs) ? THIS_HOST : undefined
  return { ...inputs, connect, inventory: { ...inventory, ...noCredentials } }
}

const movedTo = ({ member }: GeneratedMember, file: NewFile): NewFile => ({
  ...file,
  name: file.name.replace(ENSEMBLE_JOB_DIRECTORY, `${member.id}/`),
})

/** Replaces the user of a check, who cannot read the server's key stores. Editing the text covers ejected templates. */
export function runAs(user: string, file: NewFile): NewFile {
  const cronUser = /(?<=^[\d*]\S* (?:\S+ ){4})zkops(?= )/m
  return { ...file, text: file.text.replace(cronUser, user).replace(/^DynamicUser=yes$/m, `User=${user}`) }
}

/** Without a plaintext port or TLS settings of its own, a check uses those that zkops finds on the member's host. */
function needsHostCredentials(inputs: JobInputs): boolean {
  if (inputs.connect === THIS_HOST) return true
  return !hasTlsSettings(inputs) && inputs.generated.some(({ member }) => member.line.client === null)
}

const hasTlsSettings = ({ inventory }: JobInputs): boolean => Boolean(inventory?.tls || inventory?.clientConfig)

/** The inputs for the jobs of the ensemble that run on the host of `server`. */
function inputsOn(server: GeneratedMember, inputs: JobInputs): JobInputs {
  const { confDir, confName } = configOf(server)
  const config = server.paths === NO_PATHS ? '' : `${confDir}/${confName}`
  const connect = needsHostCredentials(inputs) ? THIS_HOST + config : undefined
  return { ...inputs, connect, runsOn: server }
}

/** The checks also cover the members that could not be read. They are assumed to be installed like the first one. */
function allMembers(
  { members, metricsPorts }: InstalledEnsemble,
  hosts: readonly JobHost[],
): readonly GeneratedMember[] {
  const others = members
    .filter((member) => !hosts.some((host) => host.member === member))
    .map((member) => ({ paths: NO_PATHS, values: [], ...hosts[0], member }))
  return [...hosts, ...others].map((server) => {
    const value = metricsPorts?.get(Number(server.member.id))
    if (value === undefined) return server
    return { ...server, values: [{ key: PORT_KEY, value, place: 'zoo.cfg', why: '' } as const, ...server.values] }
  })
}
