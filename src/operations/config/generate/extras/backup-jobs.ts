/* The generated backup jobs for cron, systemd and Kubernetes. */

import { checkEndpoint, isS3Url, parseS3Url } from '../../../../backup/store/s3-location.ts'
import { finding } from '../../../../config/profiles/findings.ts'
import { isTemporary } from '../../../../config/temporary-path.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import type { Finding } from '../../../../support/finding.ts'
import type { NewFile } from '../files.ts'
import { checkedPath } from '../options.ts'
import { rendered } from '../templates.ts'
import { connectString } from './client-addresses.ts'
import {
  configOf,
  type Extra,
  type ExtraInputs,
  file,
  type GeneratedMember,
  type JobInputs,
  jobName,
  userOf,
} from './extra.ts'
import { podHost } from './kubernetes.ts'
import { ensembleJobs, memberCronJob } from './schedules.ts'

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

export const POD_BACKUP_DIRECTORY = 'kubernetes/backup'
/** kubectl apply skips this extension, so the directory can be applied as a whole. */
export const ARCHIVER_PATCH = `${POD_BACKUP_DIRECTORY}/sidecar.patch`

const MEMBER_JOBS = { cron: backupCronJobs, timer: archiverServices }
const CRON_PERIOD_MINUTES = 15
const CRON_STAGGER_MINUTES = 5

/** The jobs for cron and systemd. Throws `usage` if the repository cannot be written into job files. */
export function backupJobs(extras: readonly Extra[], inputs: JobInputs, target: BackupTarget): readonly NewFile[] {
  const schedulers = [...new Set(extras)].filter((extra) => extra === 'cron' || extra === 'timer')
  return schedulers.flatMap((scheduler) => {
    const { name, generated } = inputs
    const repository = repositoryOf(target)
    const values = { repository: repository.args.join(' '), user: userOf(inputs.runsOn ?? generated[0]!) }
    return [
      ...ensembleJobs([scheduler], 'zkops-backup-age', name, { ...values, connect: connectString(inputs) }),
      ...ensembleJobs([scheduler], 'zkops-backup-expire', name, values),
      ...MEMBER_JOBS[scheduler](generated, repository),
    ]
  })
}

/** The check of `source`, the only member that takes backups. It needs no access to the repository. */
export function backupHostJobs(
  extras: readonly Extra[],
  inputs: JobInputs,
  source: GeneratedMember,
): readonly NewFile[] {
  const values = { id: String(source.member.id), connect: connectString(inputs) }
  return ensembleJobs(extras, 'zkops-backup-host', inputs.name, values)
}

export function repositoryFindings(target: BackupTarget | undefined): readonly Finding[] {
  if (target === undefined || !isTemporary(target.repo)) return []
  const message = `the repository is ${target.repo}: a reboot or the cleanup of temporary files deletes the backups`
  return [finding('generate.temporary-repository', 'warning', message, { evidence: { repo: target.repo } })]
}

export function repositoryOf({ repo, endpoint }: BackupTarget): Repository {
  if (!isS3Url(repo)) {
    const directory = checkedPath('--repo', repo)
    return { args: ['--repo', directory], directory }
  }
  if (endpoint !== undefined) checkEndpoint(endpoint)
  const args = ['--repo', parseS3Url(repo).url, ...(endpoint === undefined ? [] : ['--s3-endpoint', endpoint])]
  if (args.every((arg) => /^[\w./:@+-]+$/.test(arg))) return { args, directory: null }
  throw new ZkopsError('usage', 'in generated files, --repo and --s3-endpoint allow letters, digits and . / : _ @ + -')
}

function backupCronJobs(servers: readonly GeneratedMember[], { args }: Repository): readonly NewFile[] {
  return servers.map((server, index) => {
    const minute = (index * CRON_STAGGER_MINUTES) % CRON_PERIOD_MINUTES
    return memberCronJob('zkops-backup', server, { minute, repository: args.join(' ') })
  })
}

function archiverServices(servers: readonly GeneratedMember[], { args, directory }: Repository): readonly NewFile[] {
  const repository = args.join(' ')
  return servers.map((server) => {
    const { dataDir, logDir } = server.paths
    const mounts = [dataDir, logDir, directory].filter((path) => path !== null).join(' ')
    const values = { id: String(server.member.id), user: userOf(server), ...configOf(server), mounts, repository }
    const unit = `${values.id}/${jobName('zkops-archive', server)}.service`
    return file(unit, rendered('timer/zkops-archive.service', values), 'zkops-archive')
  })
}

/** The arguments with which `backup create` and `backup archive` read a pod's files into the repository. */
export function archiverSource({ dataDir, logDir }: GeneratedMember['paths'], target: BackupTarget): readonly string[] {
  return [dataDir, ...(logDir === null ? [] : ['--log-dir', logDir]), ...repositoryOf(target).args]
}

/** A directory repository is the claim NAME-backup, which the user provides and all pods share. */
export function podBackupJobs({ name, paths, members }: ExtraInputs, target: BackupTarget): readonly NewFile[] {
  const { args, directory } = repositoryOf(target)
  const { dataDir, logDir } = paths
  const repoMounts = directory === null ? [] : [{ name: 'backup', mountPath: directory }]
  const claims = directory === null ? [] : [{ name: 'backup', persistentVolumeClaim: { claimName: `${name}-backup` } }]

  const dataMounts = Object.entries({ data: dataDir, log: logDir })
    .filter(([, mountPath]) => mountPath !== null)
    .map(([volume, mountPath]) => ({ name: volume, mountPath, subPath: volume, readOnly: true }))
  const source = archiverSource(paths, target)
  const commands = { createArgs: source.join(' '), archiveArgs: JSON.stringify([...source, '--no-create']) }
  const sidecar = { name, mounts: JSON.stringify([...dataMounts, ...repoMounts]), volumes: JSON.stringify(claims) }

  const mounts = JSON.stringify([...repoMounts, { name: 'tmp', mountPath: '/tmp' }])
  const volumes = JSON.stringify([...claims, { name: 'tmp', emptyDir: {} }])
  const cronJob = { name, repository: args.join(' '), mounts, volumes }
  const connect = members.map((_, ordinal) => `${podHost(name, ordinal)}:${members[0]!.line.client!.port}`).join(',')
  return [
    file(ARCHIVER_PATCH, rendered('kubernetes/backup-sidecar.yaml', { ...sidecar, ...commands })),
    file(`${POD_BACKUP_DIRECTORY}/cronjob.yaml`, rendered('kubernetes/backup-cronjob.yaml', cronJob)),
    file(
      `${POD_BACKUP_DIRECTORY}/age-cronjob.yaml`,
      rendered('kubernetes/backup-age-cronjob.yaml', { ...cronJob, connect }),
    ),
  ]
}
