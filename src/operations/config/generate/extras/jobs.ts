/* The generated jobs: those for backups, and the script that installs cron jobs and timers. */

import { join, posix } from 'node:path'
import { checkEndpoint, isS3Url, parseS3Url } from '../../../../backup/store/s3-location.ts'
import type { NewMember } from '../../../../config/profiles/members.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { groupBy } from '../../../../support/group.ts'
import { commandOn, scriptCommand } from '../../install-command.ts'
import type { NewFile } from '../files.ts'
import { checkedPath } from '../options.ts'
import { rendered } from '../templates.ts'
import { configOf, connectString, type Extra, type ExtraInputs, file, type GeneratedMember, jobName } from './extra.ts'
import { podHost } from './kubernetes.ts'
import { ensembleCronJob, ensembleTimer, memberCronJob } from './schedules.ts'

export interface BackupTarget {
  readonly repo: string
  readonly endpoint?: string | undefined
}

interface Repository {
  /** The flags that select the repository. None of them needs quoting. */
  readonly args: readonly string[]
  /** Null for S3. */
  readonly directory: string | null
}

type MakeJobs = (inputs: ExtraInputs, repository: Repository) => readonly NewFile[]

const JOBS: Readonly<Partial<Record<Extra, MakeJobs>>> = { cron, timer, kubernetes }
const CRON_PERIOD_MINUTES = 15
const CRON_STAGGER_MINUTES = 5

/** Throws `usage` if no extra can run a backup, or if the repository cannot be written into job files. */
export function backupFiles(extras: readonly Extra[], inputs: ExtraInputs, target: BackupTarget): readonly NewFile[] {
  const jobs = [...new Set(extras)].flatMap((extra) => JOBS[extra] ?? [])
  if (jobs.length === 0) throw new ZkopsError('usage', '--repo requires --with cron, timer or kubernetes')
  const repository = repositoryOf(target)
  return jobs.flatMap((make) => make(inputs, repository))
}

function repositoryOf({ repo, endpoint }: BackupTarget): Repository {
  if (!isS3Url(repo)) {
    const directory = checkedPath('--repo', repo)
    return { args: ['--repo', directory], directory }
  }
  if (endpoint !== undefined) checkEndpoint(endpoint)
  const args = ['--repo', parseS3Url(repo).url, ...(endpoint === undefined ? [] : ['--s3-endpoint', endpoint])]
  if (args.every((arg) => /^[\w./:@+-]+$/.test(arg))) return { args, directory: null }
  throw new ZkopsError('usage', 'in generated files, --repo and --s3-endpoint allow letters, digits and . / : _ @ + -')
}

function cron(inputs: ExtraInputs, { args }: Repository): readonly NewFile[] {
  const { name, generated } = inputs
  const repository = args.join(' ')
  return [
    ensembleCronJob('zkops-backup-age', name, { repository, connect: connectString(inputs) }),
    ensembleCronJob('zkops-backup-expire', name, { repository }),
    ...generated.map((one, index) => {
      const minute = (index * CRON_STAGGER_MINUTES) % CRON_PERIOD_MINUTES
      return memberCronJob('zkops-backup', one, { minute, repository })
    }),
  ]
}

function timer(inputs: ExtraInputs, { args, directory }: Repository): readonly NewFile[] {
  const { name, generated } = inputs
  const repository = args.join(' ')
  return [
    ...ensembleTimer('zkops-backup-age', name, { repository, connect: connectString(inputs) }),
    ...ensembleTimer('zkops-backup-expire', name, { repository }),
    ...generated.map((one) => {
      const { dataDir, logDir } = one.paths
      const mounts = [dataDir, logDir, directory].filter((path) => path !== null).join(' ')
      const values = { id: String(one.member.id), ...configOf(one), mounts, repository }
      const unit = `${values.id}/${jobName('zkops-archive', one)}.service`
      return file(unit, rendered('timer/zkops-archive.service', values))
    }),
  ]
}

/** A directory repository is the claim NAME-backup, which the user provides and all pods share. */
function kubernetes({ name, paths, members }: ExtraInputs, { args, directory }: Repository): readonly NewFile[] {
  const { dataDir, logDir } = paths
  const repoMounts = directory === null ? [] : [{ name: 'backup', mountPath: directory }]
  const claims = directory === null ? [] : [{ name: 'backup', persistentVolumeClaim: { claimName: `${name}-backup` } }]
  const dataMounts = Object.entries({ data: dataDir, log: logDir })
    .filter(([, mountPath]) => mountPath !== null)
    .map(([volume, mountPath]) => ({ name: volume, mountPath, subPath: volume, readOnly: true }))
  const source = [dataDir, ...(logDir === null ? [] : ['--log-dir', logDir]), ...args]
  const commands = { createArgs: source.join(' '), archiveArgs: JSON.stringify([...source, '--no-create']) }
  const sidecar = { name, mounts: JSON.stringify([...dataMounts, ...repoMounts]), volumes: JSON.stringify(claims) }
  const mounts = JSON.stringify([...repoMounts, { name: 'tmp', mountPath: '/tmp' }])
  const volumes = JSON.stringify([...claims, { name: 'tmp', emptyDir: {} }])
  const cronJob = { name, repository: args.join(' '), mounts, volumes }
  const connect = members.map((_, ordinal) => `${podHost(name, ordinal)}:${members[0]!.line.client!.port}`).join(',')
  return [
    // kubectl apply skips this extension, so the directory can be applied as a whole.
    file('kubernetes/backup/sidecar.patch', rendered('kubernetes/backup-sidecar.yaml', { ...sidecar, ...commands })),
    file('kubernetes/backup/cronjob.yaml', rendered('kubernetes/backup-cronjob.yaml', cronJob)),
    file('kubernetes/backup/age-cronjob.yaml', rendered('kubernetes/backup-age-cronjob.yaml', { ...cronJob, connect })),
  ]
}

const SCRIPT = 'install-job.sh'
const DEFAULT_RECIPIENT = 'root'

/** The ensemble-wide jobs, keyed by file name prefix. */
const PURPOSES: Readonly<Record<string, string>> = {
  'zkops-health': 'the health check on one monitoring host',
  'zkops-metrics': 'the metrics job on one host with the node exporter',
  'zkops-backup-expire': 'the expiry of backups on one host that can write to the repository',
  'zkops-backup-age': 'the alert on old backups on one host that can read the repository',
}

const isCronFile = ({ name }: NewFile): boolean => /^[^/]+\/zkops-[\w-]+$/.test(name)

/** A service counts as a job only if no timer starts it. */
function jobsIn(files: readonly NewFile[]): readonly NewFile[] {
  const hasTimer = (service: string): boolean => files.some(({ name }) => name === service.replace(/service$/, 'timer'))
  const isUnit = ({ name }: NewFile): boolean =>
    /\/zkops-[\w-]+\.timer$/.test(name) || (/\/zkops-[\w-]+\.service$/.test(name) && !hasTimer(name))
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
  if (mailTo.split(/, */).every((address) => /^\w[\w.+-]*(@\w[\w.-]*)?$/.test(address))) return
  throw new ZkopsError(
    'usage',
    `invalid --mail-to "${mailTo}": expected user names or mail addresses, separated by commas`,
  )
}

/** The line is inserted here so that ejected templates get it too. A recipient in a template replaces the default. */
function withRecipient(text: string, mailTo: string | undefined): string {
  const line = `MAILTO=${mailTo?.replaceAll(' ', '') ?? DEFAULT_RECIPIENT}`
  if (!/^MAILTO=/m.test(text)) return text.replace(/^(?=[^#\n])/m, `${line}\n`)
  return mailTo === undefined ? text : text.replace(/^MAILTO=.*/m, line)
}

/** The jobs do not create the repository, because an unmounted volume looks like a first use. */
export function repositoryStep(one: GeneratedMember, { repo, endpoint }: BackupTarget): string {
  const flags = ['--repo', repo, ...(endpoint === undefined ? [] : ['--s3-endpoint', endpoint])].join(' ')
  const command = `sudo -H -u zookeeper zkops backup create ${one.paths.confDir}/${configOf(one).confName} ${flags}`
  const lead = 'Give the user zookeeper write access to the repository, and create it (add --recipient to encrypt it)'
  return `${lead}: ${commandOn(one.member.line.addresses[0]!.host, command)}`
}

/** Returns one step for each member's jobs, then one for each ensemble-wide job. Only pending files are included. */
export function jobSteps(
  files: readonly NewFile[],
  members: readonly NewMember[],
  output: string,
  isPending: (name: string) => boolean,
): readonly string[] {
  const pending = jobsIn(files).filter(({ name }) => isPending(name) || isPending(name.replace(/timer$/, 'service')))
  const byDirectory = groupBy(pending, ({ name }) => posix.dirname(name))
  const step = (jobs: readonly NewFile[], purpose: string, host: string, isAlternative: boolean): string => {
    const lead = isAlternative ? 'Or, with systemd instead of cron, install and run' : 'Install and run'
    const directory = join(output, posix.dirname(jobs[0]!.name))
    const args = jobs.map(({ name }) => posix.basename(name))
    return `${lead} ${purpose}: ${scriptCommand({ directory, host, script: SCRIPT, args })}`
  }
  const onMembers = members.flatMap(({ id, line }) => {
    const jobs = byDirectory.get(String(id)) ?? []
    // cron and systemd would do the same work twice.
    const kinds = [jobs.filter(isCronFile), jobs.filter((job) => !isCronFile(job))].filter(({ length }) => length > 0)
    return kinds.map((kind, i) => step(kind, `the jobs of member ${id}`, line.addresses[0]!.host, i > 0))
  })
  const shared = Object.entries(PURPOSES).flatMap(([prefix, purpose]) =>
    pending
      .filter(({ name }) => posix.basename(name).startsWith(`${prefix}-`))
      .toSorted((a, b) => Number(isCronFile(b)) - Number(isCronFile(a)))
      .map((job, i) => step([job], purpose, 'localhost', i > 0)),
  )
  return [...onMembers, ...shared]
}
