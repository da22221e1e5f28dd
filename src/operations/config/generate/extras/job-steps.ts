/*
 * The printed steps that install the generated jobs. If a job was generated for both cron and systemd, installing both
 * would do the work twice, so the systemd unit is offered as an alternative.
 */

import { join, posix } from 'node:path'
import type { NewMember } from '../../../../config/profiles/members.ts'
import { isLocalHost } from '../../../../hosts/member-host.ts'
import { commandOn, scriptCommand } from '../../install-command.ts'
import type { NewFile } from '../files.ts'
import { type BackupTarget, repositoryOf } from './backup-jobs.ts'
import { configOf, type GeneratedMember, userOf } from './extra.ts'
import { isCronFile, jobsIn, SCRIPT } from './jobs.ts'

/** The ensemble-wide jobs, keyed by template. */
const PURPOSES: Readonly<Record<string, string>> = {
  'zkops-health': 'the health check on one monitoring host',
  'zkops-certs': 'the daily check of the certificates on one host that reaches the election ports',
  'zkops-backup-host': 'the alert on stopped backups on one monitoring host',
  'zkops-metrics': 'the metrics job on one host with the node exporter',
  'zkops-backup-expire': 'the expiry of backups on one host that can write to the repository',
  'zkops-backup-age': 'the alert on old backups on one host that can read the repository',
}

const cronFirst = (a: NewFile, b: NewFile): number => Number(isCronFile(b)) - Number(isCronFile(a))

/** The jobs do not create the repository, because an unmounted volume looks like a first use. */
export function repositoryStep(server: GeneratedMember, backup: BackupTarget): string {
  const command = `sudo -H -u ${userOf(server)} ${firstBackupCommand(server, backup)}`
  const lead = `Give the user ${userOf(server)} write access to the repository, and create it (add --recipient to encrypt it)`
  return `${lead}: ${commandOn(server.member.line.addresses[0]!.host, command)}`
}

export function firstBackupCommand(server: GeneratedMember, backup: BackupTarget): string {
  const { confDir, confName } = configOf(server)
  return `zkops backup create ${confDir}/${confName} ${repositoryOf(backup).args.join(' ')}`
}

/** Returns one step for each member's jobs, then one for each ensemble-wide job. Only pending files are included. */
export function jobSteps(
  files: readonly NewFile[],
  members: readonly NewMember[],
  output: string,
  pending: readonly string[],
): string[] {
  // A timer is also installed again if only its service has changed.
  const pendingJobs = jobsIn(files).filter(
    ({ name }) => pending.includes(name) || pending.includes(name.replace(/timer$/, 'service')),
  )
  const byDirectory = Map.groupBy(pendingJobs, ({ name }) => posix.dirname(name))

  return [
    ...members.flatMap((member) => memberSteps(member, byDirectory.get(String(member.id)) ?? [], output)),
    ...ensembleSteps(pendingJobs, members, output),
  ]
}

function memberSteps({ id, line }: NewMember, jobs: readonly NewFile[], output: string): readonly string[] {
  const destination = { directory: join(output, String(id)), host: line.addresses[0]!.host }
  const command = (args: readonly string[]): string => scriptCommand({ ...destination, script: SCRIPT, args })
  return schedulerSteps(jobs, `the jobs of member ${id}`, command)
}

/** Installing a job for both cron and systemd would do its work twice, so the units are offered as an alternative. */
export function schedulerSteps(
  jobs: readonly NewFile[],
  purpose: string,
  command: (names: readonly string[]) => string,
): readonly string[] {
  const variants = [jobs.filter(isCronFile), jobs.filter((job) => !isCronFile(job))].filter(({ length }) => length > 0)
  return variants.map(
    (variant, i) => `${leadOf(i)} ${purpose}: ${command(variant.map(({ name }) => posix.basename(name)))}`,
  )
}

const leadOf = (variant: number): string =>
  variant === 0 ? 'Install and run' : 'Or, with systemd instead of cron, install and run'

function ensembleSteps(jobs: readonly NewFile[], members: readonly NewMember[], output: string): readonly string[] {
  return Object.entries(PURPOSES).flatMap(([template, purpose]) => {
    const variants = jobs.filter(({ job }) => job === template).toSorted(cronFirst)
    const steps = (what: string, host: string): readonly string[] =>
      variants.map(({ name }, i) => {
        const directory = join(output, posix.dirname(name))
        return `${leadOf(i)} ${what}: ${scriptCommand({ directory, host, script: SCRIPT, args: [posix.basename(name)] })}`
      })
    const peers = template === 'zkops-health' ? peersOfThisHost(members) : []
    if (peers.length === 0) return steps(purpose, 'localhost')
    return [
      ...steps('the health check on this host', 'localhost'),
      ...peers.flatMap((host) => steps('the health check on another member too', host)),
    ]
  })
}

/** A check on a member cannot report the loss of its own host, so the other hosts need one too. Empty elsewhere. */
function peersOfThisHost(members: readonly NewMember[]): readonly string[] {
  const hosts = [...new Set(members.map(({ line }) => line.addresses[0]!.host))]
  return hosts.some(isLocalHost) ? hosts.filter((host) => !isLocalHost(host)) : []
}
