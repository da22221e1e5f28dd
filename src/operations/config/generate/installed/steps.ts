/* The printed steps that put the jobs on the hosts of an installed ensemble: one for the repository, and one for each host. */

import { join, posix } from 'node:path'
import { throughExec } from '../../../../net/remote/command.ts'
import { asLoginOf, withPrompt } from '../../../../net/remote/sudo/typed.ts'
import { call, quoted } from '../../../../support/shell-words.ts'
import { scriptCommand } from '../../install-command.ts'
import { type BackupTarget, repositoryOf } from '../extras/backup-jobs.ts'
import type { GeneratedMember } from '../extras/extra.ts'
import { isJobOfKind } from '../extras/index.ts'
import { firstBackupCommand, jobSteps, schedulerSteps } from '../extras/job-steps.ts'
import { jobsIn, SCRIPT } from '../extras/jobs.ts'
import { nagiosSteps } from '../extras/monitoring.ts'
import { keptSnapshots } from '../extras/schedules.ts'
import type { NewFile } from '../files.ts'
import { type MemberHostFacts, namesOf, type UnreadMember } from './members.ts'

const UPLOADS = 'zkops-jobs'

export type JobHost = MemberHostFacts & GeneratedMember

interface StepOptions {
  readonly output: string
  readonly name: string
  readonly backup?: BackupTarget | undefined
}

export function installSteps(
  files: readonly NewFile[],
  hosts: readonly JobHost[],
  unread: readonly UnreadMember[],
  { output, name, backup }: StepOptions,
): readonly string[] {
  const isOfMember = (file: NewFile): boolean => [...hosts, ...unread].some((host) => isOnHost(file, host))
  const namesForMonitor = files.filter((file) => !isOfMember(file)).map((file) => file.name)
  return [
    ...(backup === undefined ? [] : [repositoryStep(hosts[0]!, backup)]),
    ...hosts.flatMap((host) => hostSteps(host, jobsIn(files), output)),
    ...unread.flatMap((member) => checkSteps(member, jobsIn(files), output)),
    ...(backup === undefined ? [] : unsharedSteps(hosts.slice(1), backup)),
    ...unreadSteps(unread),
    ...singleHostSteps(files, [...hosts, ...unread]),
    ...jobSteps(files, [], output, namesForMonitor),
    ...nagiosSteps(files, output, name),
  ]
}

const isOnHost = ({ name }: NewFile, { server }: Pick<JobHost, 'server'>): boolean =>
  posix.dirname(name) === String(server.id)

/** The operator runs a command for this machine, and need not be root if zkops is. */
const sudoFor = ({ server, isRoot }: JobHost): string => (server.exec !== null && isRoot ? '' : 'sudo ')
const onHost = ({ server }: JobHost, command: string): string => throughExec(command, server.exec, server).text

/** The jobs do not create the repository, because an unmounted volume looks like a first use. */
function repositoryStep(host: JobHost, backup: BackupTarget): string {
  const { directory } = repositoryOf(backup)
  const commands = [`sudo -H -u ${host.user} ${firstBackupCommand(host, backup)}`]
  if (directory !== null && !host.hasRepository) {
    commands.unshift(`${sudoFor(host)}install -d -m 700 -o ${host.user} ${directory}`)
  }
  const lead = `Take a first backup on ${host.server.host}, as the user ${host.user} (add --recipient to encrypt a new repository)`
  return `${lead}: ${withPrompt(onHost(host, commands.join(' && ')))}`
}

function hostSteps(host: JobHost, allJobs: readonly NewFile[], output: string): readonly string[] {
  const jobs = allJobs.filter((job) => isOnHost(job, host))
  const hasPurge = jobs.some((job) => isJobOfKind(job, 'purge'))
  const purge = hasPurge ? `; the purge deletes all but ${keptSnapshots(host)} snapshots` : ''
  return schedulerSteps(jobs, `the jobs of ${namesOf([host])}${purge}`, (names) => installCommand(host, names, output))
}

/** A member that was not read has only checks of the client ports, and no `exec` that is known to work. */
function checkSteps(member: UnreadMember, allJobs: readonly NewFile[], output: string): readonly string[] {
  const { id, host } = member.server
  const jobs = allJobs.filter((job) => isOnHost(job, member))
  const command = (args: readonly string[]): string =>
    scriptCommand({ directory: join(output, String(id)), host, script: SCRIPT, args })
  return schedulerSteps(jobs, `the checks on ${namesOf([member])}, which report the loss of another host`, command)
}

/** The files travel through the member's `exec`, which has the user, the port and the options that reach the host. */
function installCommand(host: JobHost, jobs: readonly string[], output: string): string {
  const directory = join(output, String(host.server.id))
  if (host.server.exec === null) return call('sudo', 'sh', '--', join(directory, SCRIPT), ...jobs)
  const pack = `tar -cC ${quoted(directory)} .`
  const install = `${sudoFor(host)}sh ${call(SCRIPT, ...jobs)}`
  // A terminal for the prompt of sudo carries no files, so they go to the login's home directory first.
  const upload = asLoginOf(onHost(host, 'true'), `mkdir -p ${UPLOADS} && tar -xoC ${UPLOADS}`)
  if (upload === undefined) return `${pack} | ${onHost(host, `cd $(mktemp -d) && tar -xo && ${install}`)}`
  return `${pack} | ${upload} && ${withPrompt(onHost(host, `cd ${UPLOADS} && ${install}`))}`
}

function unsharedSteps(otherHosts: readonly JobHost[], { repo }: BackupTarget): readonly string[] {
  const hosts = otherHosts.filter(({ hasRepository }) => !hasRepository)
  if (hosts.length === 0) return []
  const step = `To back up ${namesOf(hosts)} too, mount the same ${repo} there, and generate the jobs again.`
  if (hosts.length < otherHosts.length) return [step]
  const risk = `Only one host has ${repo}: if that is its own disk, the backups are lost with it, and nothing reports if its scheduler stops running the backup and the alert.`
  return [`${risk} ${step}`]
}

function unreadSteps(unread: readonly UnreadMember[]): readonly string[] {
  if (unread.length === 0) return []
  const { message, hint = 'Fix that, and generate the jobs again.' } = unread[0]!.error
  return [`No backup, purge or disk job was written for ${namesOf(unread)}: ${message}. ${hint}`]
}

function singleHostSteps(files: readonly NewFile[], members: readonly Pick<JobHost, 'server'>[]): readonly string[] {
  const [host, ...otherHosts] = new Set(members.map(({ server }) => server.host))
  const jobs = jobsIn(files).filter((job) => isJobOfKind(job, 'health') || isJobOfKind(job, 'backup'))
  const areAllOnMembers = jobs.length > 0 && jobs.every((job) => members.some((member) => isOnHost(job, member)))
  if (otherHosts.length > 0 || !areAllOnMembers) return []
  return [`All jobs run on ${host}, so none reports the loss of that host. Schedule a health check on another machine.`]
}
