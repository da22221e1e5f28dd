/* The steps that install the scheduled jobs and the monitoring files which --with has generated. */

import { join } from 'node:path'
import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import { INVENTORY_NAME } from '../../../../ensemble/inventory/find.ts'
import { repositoryOf } from '../extras/backup-jobs.ts'
import { copySteps } from '../extras/credential-copies.ts'
import { jobSteps, repositoryStep } from '../extras/job-steps.ts'
import { nagiosSteps } from '../extras/monitoring.ts'
import type { NewFile } from '../files.ts'
import type { GenerateOptions } from '../generate.ts'
import { isChanged } from '../output.ts'
import { type DeploymentInputs, shell } from './deployment.ts'
import { podBackupSteps } from './pod-backup-steps.ts'

const ALERTS = 'prometheus/alerts.yml'
const ALERTS_STEP = `Load ${ALERTS} only once the members run with these files and the job reaches their client ports. For other ensembles, see "Prometheus" in zkops help monitoring.`

const SCHEDULED = /^(cron|timer)\//

/** The names of Compose services resolve only in their network, so their jobs go through the engine. */
function engineJobSteps({ extras, name, backup, mailTo }: GenerateOptions, directory: string): readonly string[] {
  const schedulers = extras.filter((extra) => extra === 'cron' || extra === 'timer')
  if (!extras.includes('compose') || extras.includes('kubernetes') || schedulers.length === 0) return []
  const flags = [
    ...['--inventory', join(directory, INVENTORY_NAME), '--name', name, '--with', ...schedulers],
    ...(backup === undefined ? [] : repositoryOf(backup).args),
    ...(mailTo === undefined ? [] : ['--mail-to', mailTo]),
  ]
  return [
    `Generate the jobs for the engine's host: ${shell('zkops', 'config', 'generate', ...flags, '--output', join(directory, 'jobs'))}`,
  ]
}

interface JobInputs extends Pick<DeploymentInputs, 'output' | 'generated'> {
  readonly extras: readonly NewFile[]
  readonly inventory?: TargetBase | undefined
}

export function pendingJobSteps(
  { output, generated, extras, inventory }: JobInputs,
  options: GenerateOptions,
  { onHosts, isUpdate }: { readonly onHosts: boolean; readonly isUpdate: boolean },
): string[] {
  const { backup, name: ensemble } = options
  // A first deployment installs every job, and an update only those whose files change.
  const isPending = (name: string): boolean => !isUpdate || isChanged(output, name)
  const pendingFiles = extras.filter(({ name }) => isPending(name))
  // The expiry job names the repository, so its file changes whenever the repository does.
  const hasNewRepository = pendingFiles.some(({ name }) => name.includes('/zkops-backup-expire'))
  const hostMembers = onHosts ? generated.map(({ member }) => member) : []

  const steps = [...copySteps(pendingFiles, inventory, ensemble)]
  if (onHosts && backup !== undefined && hasNewRepository) steps.push(repositoryStep(generated[0]!, backup))
  if (backup !== undefined)
    steps.push(
      ...podBackupSteps(
        { output, generated },
        ensemble,
        backup,
        pendingFiles.map(({ name }) => name),
      ),
    )
  const engineSteps = engineJobSteps(options, output.directory)
  const isInstalledHere = (name: string): boolean =>
    isPending(name) && !(engineSteps.length > 0 && SCHEDULED.test(name))
  steps.push(...(isUpdate ? [] : engineSteps), ...jobSteps(extras, hostMembers, output.directory, isInstalledHere))
  if (pendingFiles.some(({ name }) => name === ALERTS)) steps.push(ALERTS_STEP)
  return [...steps, ...nagiosSteps(pendingFiles, output.directory, ensemble)]
}
