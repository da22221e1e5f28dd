/* The backup jobs that --repo adds to the cron, systemd and Kubernetes files. */
import { checkEndpoint, isS3Url, parseS3Url } from '../../../../backup/store/s3-location.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import type { NewFile } from '../files.ts'
import { checkedPath } from '../options.ts'
import { rendered } from '../templates.ts'
import { connectString, type Extra, type ExtraInputs, file, jobName } from './extra.ts'
import { podHost } from './kubernetes.ts'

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
  const check = { name, repository, connect: connectString(inputs) }
  return [
    file(`cron/zkops-backup-age-${name}`, rendered('cron/zkops-backup-age', check)),
    file(`cron/zkops-backup-expire-${name}`, rendered('cron/zkops-backup-expire', { name, repository })),
    ...generated.map((one, index) => {
      const job = jobName('zkops-backup', one)
      const minute = (index * CRON_STAGGER_MINUTES) % CRON_PERIOD_MINUTES
      const values = { id: String(one.member.id), confDir: one.paths.confDir, job, minute, repository }
      return file(`${values.id}/${job}`, rendered('cron/zkops-backup', values))
    }),
  ]
}

function timer(inputs: ExtraInputs, { args, directory }: Repository): readonly NewFile[] {
  const { name, generated } = inputs
  const repository = args.join(' ')
  const check = { name, repository, connect: connectString(inputs) }
  const [age, expire] = [`timer/zkops-backup-age-${name}`, `timer/zkops-backup-expire-${name}`]
  return [
    file(`${age}.service`, rendered('timer/zkops-backup-age.service', check)),
    file(`${age}.timer`, rendered('timer/zkops-backup-age.timer', { name })),
    file(`${expire}.service`, rendered('timer/zkops-backup-expire.service', { name, repository })),
    file(`${expire}.timer`, rendered('timer/zkops-backup-expire.timer', { name })),
    ...generated.map((one) => {
      const { confDir, dataDir, logDir } = one.paths
      const mounts = [dataDir, logDir, directory].filter((path) => path !== null).join(' ')
      const values = { id: String(one.member.id), confDir, mounts, repository }
      const unit = `${values.id}/${jobName('zkops-archive', one)}.service`
      return file(unit, rendered('timer/zkops-archive.service', values))
    }),
  ]
}

/** A directory repository is the claim NAME-backup, which the user provides and all pods share. */
function kubernetes({ name, paths, members }: ExtraInputs, { args, directory }: Repository): readonly NewFile[] {
  const { dataDir, logDir } = paths
  const repoMounts = directory === null ? [] : [{ name: 'backup', mountPath: directory }]
  const claim = { name: 'backup', persistentVolumeClaim: { claimName: `${name}-backup` } }
  const dataMounts = Object.entries({ data: dataDir, log: logDir })
    .filter(([, mountPath]) => mountPath !== null)
    .map(([volume, mountPath]) => ({ name: volume, mountPath, subPath: volume, readOnly: true }))
  const shared = { name, volumes: JSON.stringify(directory === null ? [] : [claim]) }
  const source = [dataDir, ...(logDir === null ? [] : ['--log-dir', logDir]), ...args]
  const commands = { createArgs: source.join(' '), archiveArgs: JSON.stringify([...source, '--no-create']) }
  const sidecar = { ...shared, ...commands, mounts: JSON.stringify([...dataMounts, ...repoMounts]) }
  const cronJob = { ...shared, repository: args.join(' '), mounts: JSON.stringify(repoMounts) }
  const clientPort = members[0]!.line.client!.port
  const connect = members.map((_, ordinal) => `${podHost(name, ordinal)}:${clientPort}`).join(',')
  return [
    // kubectl apply skips this extension, so the directory can be applied as a whole.
    file('kubernetes/backup/sidecar.patch', rendered('kubernetes/backup-sidecar.yaml', sidecar)),
    file('kubernetes/backup/cronjob.yaml', rendered('kubernetes/backup-cronjob.yaml', cronJob)),
    file('kubernetes/backup/age-cronjob.yaml', rendered('kubernetes/backup-age-cronjob.yaml', { ...cronJob, connect })),
  ]
}
