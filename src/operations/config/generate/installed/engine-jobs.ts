/*
 * The jobs for containers of Docker or Podman, which have no scheduler. They run on this machine, as this user and with
 * the target of this run, which is known to reach the engine. Each covers all members, so a membership change keeps it.
 */

import { existsSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join, posix, resolve } from 'node:path'
import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import { addressFlags } from '../../../../config/inventory/target.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { call } from '../../../../support/shell-words.ts'
import { repositoryOf } from '../extras/backup-jobs.ts'
import { type ExtraRequest, isJobOfKind, jobFiles } from '../extras/index.ts'
import { schedulerSteps } from '../extras/job-steps.ts'
import { jobsIn, SCRIPT } from '../extras/jobs.ts'
import { ensembleJobs } from '../extras/schedules.ts'
import type { NewFile } from '../files.ts'
import { USER_NAME } from './members.ts'
import { type InstalledEnsemble, isEnsembleJob, NO_PATHS, runAs } from './placement.ts'

export interface EngineJobs {
  readonly files: readonly NewFile[]
  readonly steps: readonly string[]
}

export interface EngineOptions extends ExtraRequest {
  readonly target: TargetBase
  readonly sudo: boolean
  readonly output: string
}

/** Stands for the target in the templates of the checks, which have --connect. */
const ANY_TARGET = 'TARGET'
/** cron or systemd would interpret these, even inside quotes. */
const UNSAFE_CHARACTER = /[%$\\'"\p{Cc}]/u

/** Throws `usage`. */
export function engineJobs(options: EngineOptions, { name, members, release }: InstalledEnsemble): EngineJobs {
  const { extras, backup, jobs, output } = options
  const user = userInfo().username
  if (!USER_NAME.test(user)) throw new ZkopsError('usage', `a job cannot run as the user "${user}"`)
  const target = targetFlags(options)

  const generated = members.map((member) => ({
    member,
    paths: NO_PATHS,
    values: [],
    installed: { user, jobSuffix: '' },
  }))
  const checks = jobFiles(options, { name, members, release, generated, connect: ANY_TARGET })
    .filter(isEnsembleJob)
    .map((file) => runAs(user, { ...file, text: file.text.replace(`--connect ${ANY_TARGET}`, () => target) }))
  const job = (template: string, values = {}): NewFile[] =>
    ensembleJobs(extras, template, name, { ...values, user, target })
  const repository = backup && repositoryOf(backup)
  const files = [
    ...(repository === undefined ? [] : job('zkops-backup-engine', { repository: repository.args.join(' ') })),
    ...checks,
    ...(jobs?.includes('purge') === false ? [] : job('zkops-purge-engine')),
  ]

  const purge = files.some((file) => isJobOfKind(file, 'purge')) ? '; the purge deletes old snapshots and logs' : ''
  const install = (names: readonly string[]): string => {
    const directory = posix.dirname(files.find((file) => posix.basename(file.name) === names[0])!.name)
    return call('sudo', 'sh', '--', join(output, directory, SCRIPT), ...names)
  }
  const steps = [
    ...(repository === undefined ? [] : [firstBackupStep(repository, user, target)]),
    ...schedulerSteps(jobsIn(files), `the jobs on this machine, as the user ${user}${purge}`, install),
    'No job reports the loss of this machine. Schedule a health check on another one too.',
  ]
  return { files, steps }
}

/** Selects the target in any directory and environment. Throws `usage`. */
function targetFlags({ target: { source, ensemble }, sudo }: EngineOptions): string {
  const words =
    source.kind === 'inventory'
      ? ['--inventory', resolve(source.file), '--ensemble', ensemble!, ...(sudo ? ['--sudo'] : [])]
      : addressFlags(source as Extract<typeof source, { kind: 'host' }>)
  const unsafe = words.find((word) => UNSAFE_CHARACTER.test(word))
  if (unsafe === undefined) return call(...words)
  throw new ZkopsError('usage', `cannot use "${unsafe}" in a job: it has a quote, a backslash, % or $`)
}

/** The jobs do not create the repository, because an unmounted volume looks like a first use. */
function firstBackupStep({ args, directory }: ReturnType<typeof repositoryOf>, user: string, target: string): string {
  const create = directory === null || existsSync(directory) ? '' : `sudo install -d -m 700 -o ${user} ${directory} && `
  return `Take a first backup (add --recipient to encrypt a new repository): ${create}zkops backup create ${target} ${args.join(' ')}`
}
