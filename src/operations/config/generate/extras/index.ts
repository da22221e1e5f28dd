import { ZkopsError } from '../../../../support/errors.ts'
import type { NewFile } from '../files.ts'
import { JOB_KINDS } from '../templates.ts'
import { type BackupTarget, backupJobs, podBackupJobs } from './backup-jobs.ts'
import { certificateJobs } from './certificate-jobs.ts'
import { withCheckFlags } from './check-flags.ts'
import { compose } from './compose.ts'
import type { Extra, ExtraInputs, JobInputs, MakeJobs } from './extra.ts'
import { kubernetes } from './kubernetes.ts'
import { nagios, prometheus } from './monitoring.ts'
import { cron, timer } from './schedules.ts'

export type JobKind = (typeof JOB_KINDS)[number]

export interface ExtraRequest {
  /** The values of --with. */
  readonly extras: readonly Extra[]
  /** The repository for the backup jobs; without it, there are none. */
  readonly backup?: BackupTarget | undefined
  /** The jobs that cron and systemd get (default: all). */
  readonly jobs?: readonly JobKind[] | undefined
}

const JOB_GENERATORS: Readonly<Partial<Record<Extra, MakeJobs>>> = { prometheus, nagios, cron, timer }
const JOBS: Readonly<Record<JobKind, readonly string[]>> = {
  backup: [
    'zkops-backup',
    'zkops-archive',
    'zkops-backup-age',
    'zkops-backup-expire',
    'zkops-backup-host',
    'zkops-backup-engine',
  ],
  health: ['zkops-health', 'zkops-disk', 'zkops-certs'],
  purge: ['zkops-purge', 'zkops-purge-engine'],
}

export const isJobOfKind = ({ job }: NewFile, kind: JobKind): boolean => JOBS[kind].some((name) => name === job)

/** Throws `usage` if an extra cannot be generated for these members. */
export function extraFiles(request: ExtraRequest, inputs: ExtraInputs): readonly NewFile[] {
  const { extras, backup } = request
  const jobs = jobFiles(request, inputs).filter((file) => inputs.hasPurgeJob || !isJobOfKind(file, 'purge'))
  const hasPods = extras.includes('kubernetes')
  const containerFiles = [
    ...(extras.includes('compose') ? compose(inputs) : []),
    ...(hasPods ? kubernetes(inputs) : []),
    ...(hasPods && backup !== undefined ? podBackupJobs(inputs, backup) : []),
  ]
  return [...containerFiles.map((file) => withCheckFlags(file, inputs)), ...jobs]
}

/** The scheduled jobs and the monitoring files. Throws `usage`. */
export function jobFiles(request: ExtraRequest, inputs: JobInputs): readonly NewFile[] {
  const { extras, backup, jobs } = request
  checkRequest(request)
  // cron treats a percent sign as a line break.
  if (extras.length > 0 && inputs.members.some(({ value }) => value.includes('%'))) {
    throw new ZkopsError('usage', '--with does not support IPv6 addresses with a zone id')
  }
  const files = [
    ...[...new Set(extras)].flatMap((extra) => JOB_GENERATORS[extra]?.(inputs) ?? []),
    ...certificateJobs(extras, inputs),
    ...(backup === undefined ? [] : backupJobs(extras, inputs, backup)),
  ]
  const omittedKinds = JOB_KINDS.filter((kind) => jobs?.includes(kind) === false)
  return files
    .filter((file) => !omittedKinds.some((kind) => isJobOfKind(file, kind)))
    .map((file) => withCheckFlags(file, inputs))
}

function checkRequest({ extras, backup, jobs }: ExtraRequest): void {
  const hasScheduler = extras.includes('cron') || extras.includes('timer')
  if (backup !== undefined && !hasScheduler && !extras.includes('kubernetes')) {
    throw new ZkopsError('usage', '--repo requires --with cron, timer or kubernetes')
  }
  if (jobs === undefined) return
  if (!hasScheduler) throw new ZkopsError('usage', '--jobs requires --with cron or timer')
  if (jobs.includes('backup') !== (backup !== undefined)) {
    throw new ZkopsError('usage', '--jobs must include backup if --repo is passed, and only then')
  }
}
