/* The steps that install the scheduled jobs and the monitoring files which --with has generated. */

import { copySteps } from '../extras/credential-copies.ts'
import { jobSteps, repositoryStep } from '../extras/job-steps.ts'
import { nagiosSteps } from '../extras/monitoring.ts'
import type { GenerateOptions } from '../generate.ts'
import { isChanged } from '../output.ts'
import type { Deployment, DeploymentInputs, PendingJobs } from './deployment.ts'
import type { PlanInputs } from './plan.ts'

const ALERTS = 'prometheus/alerts.yml'
const ALERTS_STEP = `Load ${ALERTS} only once the members run with these files and the job reaches their client ports. For other ensembles, see "Prometheus" in zkops help monitoring.`

/** Members on hosts have no `deployment` if zkops installs them, or if they already run. */
export function pendingJobSteps(
  inputs: PlanInputs,
  options: GenerateOptions,
  deployment: Deployment | undefined,
  isUpdate: boolean,
): string[] {
  const { output, extras, inventory } = inputs
  // A first deployment installs every job, and an update only those whose files change.
  const pendingFiles = extras.filter(({ name }) => !isUpdate || isChanged(output, name))
  const jobs = { options, files: extras, pending: pendingFiles.map(({ name }) => name), isUpdate }
  return [
    ...copySteps(pendingFiles, inventory, options.name),
    ...(deployment?.jobSteps(jobs) ?? hostJobSteps(inputs, jobs)),
    ...(jobs.pending.includes(ALERTS) ? [ALERTS_STEP] : []),
    ...nagiosSteps(pendingFiles, output.directory, options.name),
  ]
}

export function hostJobSteps(
  { output, generated }: Pick<DeploymentInputs, 'output' | 'generated'>,
  { options: { backup }, files, pending }: PendingJobs,
): string[] {
  // The expiry job names the repository, so its file changes whenever the repository does.
  const hasNewRepository = files.some(({ name, job }) => job === 'zkops-backup-expire' && pending.includes(name))
  const members = generated.map(({ member }) => member)
  return [
    ...(backup !== undefined && hasNewRepository ? [repositoryStep(generated[0]!, backup)] : []),
    ...jobSteps(files, members, output.directory, pending),
  ]
}
