/* The script and the steps that install the generated cron jobs and timers. */

import { join, posix } from 'node:path'
import type { NewMember } from '../../../../config/profiles/members.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { groupBy } from '../../../../support/group.ts'
import { commandOn, scriptCommand } from '../../install-command.ts'
import type { NewFile } from '../files.ts'
import { rendered } from '../templates.ts'
import type { BackupTarget } from './backup-jobs.ts'
import { configOf, type GeneratedMember } from './extra.ts'

/** Names are relative to the output directory. A cron file is DIRECTORY/zkops-JOB, without an extension. */
const CRON_FILE = /^[^/]+\/zkops-[\w-]+$/
const TIMER_FILE = /\/zkops-[\w-]+\.timer$/
const SERVICE_FILE = /\/zkops-[\w-]+\.service$/
const USER_OR_MAIL_ADDRESS = /^\w[\w.+-]*(@\w[\w.-]*)?$/
const AFTER_HEADER_COMMENT = /^(?=[^#\n])/m

const SCRIPT = 'install-job.sh'
const DEFAULT_RECIPIENT = 'root'

/** The ensemble-wide jobs, keyed by file name prefix. */
const PURPOSES: Readonly<Record<string, string>> = {
  'zkops-health': 'the health check on one monitoring host',
  'zkops-metrics': 'the metrics job on one host with the node exporter',
  'zkops-backup-expire': 'the expiry of backups on one host that can write to the repository',
  'zkops-backup-age': 'the alert on old backups on one host that can read the repository',
}

const isCronFile = ({ name }: NewFile): boolean => CRON_FILE.test(name)
const cronFirst = (a: NewFile, b: NewFile): number => Number(isCronFile(b)) - Number(isCronFile(a))

/** A service counts as a job only if no timer starts it. */
function jobsIn(files: readonly NewFile[]): readonly NewFile[] {
  const hasTimer = (service: string): boolean => files.some(({ name }) => name === service.replace(/service$/, 'timer'))
  const isUnit = ({ name }: NewFile): boolean => TIMER_FILE.test(name) || (SERVICE_FILE.test(name) && !hasTimer(name))
  return files.filter((file) => isCronFile(file) || isUnit(file))
}

/** Adds the recipient to every cron file, and the install script to every directory with a job. Throws `usage`. */
export function withJobInstallers(files: readonly NewFile[], mailTo: string | undefined): readonly NewFile[] {
  if (mailTo !== undefined) checkRecipients(mailTo, files)
  const directories = new Set(jobsIn(files).map(({ name }) => posix.dirname(name)))
  return [
    ...files.map((file) => (isCronFile(file) ? { ...file, text: withRecipient(file.text, mailTo) } : file)),
    ...[...directories].map((directory) => ({ name: `${directory}/${SCRIPT}`, text: rendered(`cron/${SCRIPT}`, {}) })),
  ]
}

function checkRecipients(mailTo: string, files: readonly NewFile[]): void {
  if (!files.some(isCronFile)) throw new ZkopsError('usage', '--mail-to requires --with cron or prometheus')
  if (mailTo.split(/, */).every((address) => USER_OR_MAIL_ADDRESS.test(address))) return
  throw new ZkopsError(
    'usage',
    `invalid --mail-to "${mailTo}": expected user names or mail addresses, separated by commas`,
  )
}

/** The line is inserted here so that ejected templates get it too. A recipient in a template replaces the default. */
function withRecipient(text: string, mailTo: string | undefined): string {
  const line = `MAILTO=${mailTo?.replaceAll(' ', '') ?? DEFAULT_RECIPIENT}`
  if (!/^MAILTO=/m.test(text)) return text.replace(AFTER_HEADER_COMMENT, `${line}\n`)
  return mailTo === undefined ? text : text.replace(/^MAILTO=.*/m, line)
}

/** The jobs do not create the repository, because an unmounted volume looks like a first use. */
export function repositoryStep(server: GeneratedMember, { repo, endpoint }: BackupTarget): string {
  const flags = ['--repo', repo, ...(endpoint === undefined ? [] : ['--s3-endpoint', endpoint])].join(' ')
  const command = `sudo -H -u zookeeper zkops backup create ${server.paths.confDir}/${configOf(server).confName} ${flags}`
  const lead = 'Give the user zookeeper write access to the repository, and create it (add --recipient to encrypt it)'
  return `${lead}: ${commandOn(server.member.line.addresses[0]!.host, command)}`
}

/** Returns one step for each member's jobs, then one for each ensemble-wide job. Only pending files are included. */
export function jobSteps(
  files: readonly NewFile[],
  members: readonly NewMember[],
  output: string,
  isPending: (name: string) => boolean,
): readonly string[] {
  // A timer is also installed again if only its service has changed.
  const pendingJobs = jobsIn(files).filter(
    ({ name }) => isPending(name) || isPending(name.replace(/timer$/, 'service')),
  )
  const byDirectory = groupBy(pendingJobs, ({ name }) => posix.dirname(name))

  const memberSteps = members.flatMap(({ id, line }) => {
    const jobs = byDirectory.get(String(id)) ?? []
    // cron and systemd would do the same work twice, so the second kind is offered as an alternative.
    const kinds = [jobs.filter(isCronFile), jobs.filter((job) => !isCronFile(job))].filter(({ length }) => length > 0)
    return kinds.map((kind, i) =>
      installStep(kind, `the jobs of member ${id}`, { output, host: line.addresses[0]!.host, isAlternative: i > 0 }),
    )
  })
  const ensembleSteps = Object.entries(PURPOSES).flatMap(([prefix, purpose]) =>
    pendingJobs
      .filter(({ name }) => posix.basename(name).startsWith(`${prefix}-`))
      .toSorted(cronFirst)
      .map((job, i) => installStep([job], purpose, { output, host: 'localhost', isAlternative: i > 0 })),
  )
  return [...memberSteps, ...ensembleSteps]
}

/** The jobs are in one directory, and are either all cron files or all systemd units. */
function installStep(
  jobs: readonly NewFile[],
  purpose: string,
  { output, host, isAlternative }: { output: string; host: string; isAlternative: boolean },
): string {
  const lead = isAlternative ? 'Or, with systemd instead of cron, install and run' : 'Install and run'
  const directory = join(output, posix.dirname(jobs[0]!.name))
  const args = jobs.map(({ name }) => posix.basename(name))
  return `${lead} ${purpose}: ${scriptCommand({ directory, host, script: SCRIPT, args })}`
}
