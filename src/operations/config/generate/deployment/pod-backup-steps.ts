/* The steps that start the archivers and the CronJobs of a generated StatefulSet. */

import { join } from 'node:path'
import {
  ARCHIVER_PATCH,
  archiverSource,
  type BackupTarget,
  POD_BACKUP_DIRECTORY,
  repositoryOf,
} from '../extras/backup-jobs.ts'
import { kubectlFor, statefulSetIn } from '../extras/statefulset.ts'
import { type DeploymentInputs, shell } from './deployment.ts'

/** `pending` names the generated files that are not deployed yet. */
export function podBackupSteps(
  { output, generated }: Pick<DeploymentInputs, 'output' | 'generated'>,
  ensemble: string,
  backup: BackupTarget,
  pending: readonly string[],
): string[] {
  if (!pending.some((name) => name.startsWith(POD_BACKUP_DIRECTORY))) return []
  const set = statefulSetIn(output.after, ensemble)
  const kubectl = kubectlFor(set)
  const pathOf = (name: string): string => shell(join(output.directory, name))
  const schedule = `Schedule the checks of the backups: ${kubectl} apply -f ${pathOf(POD_BACKUP_DIRECTORY)}`
  if (!pending.includes(ARCHIVER_PATCH)) return [schedule]

  const storage =
    repositoryOf(backup).directory === null
      ? `Put any AWS_* variables into the Secret ${ensemble}-backup`
      : `Create the claim ${ensemble}-backup, which all pods must be able to mount`
  const patch = `${kubectl} patch statefulset ${set.name} --patch-file ${pathOf(ARCHIVER_PATCH)}`
  const create = `zkops backup create ${archiverSource(generated[0]!.paths, backup).join(' ')}`
  return [
    `${storage}, and provide the image zkops:local (see "zkops help kubernetes").`,
    `Add the archivers: ${patch} && ${kubectl} rollout status statefulset ${set.name}`,
    `Create the repository (add --recipient to encrypt it): ${kubectl} exec ${set.name}-0 -c backup -- ${create}`,
    schedule,
  ]
}
