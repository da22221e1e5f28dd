import { ZkopsError } from '../../../../support/errors.ts'
import type { NewFile } from '../files.ts'
import { type BackupTarget, backupFiles } from './backup-jobs.ts'
import { withCheckFlags } from './check-flags.ts'
import { compose } from './compose.ts'
import type { Extra, ExtraInputs, MakeExtra } from './extra.ts'
import { kubernetes } from './kubernetes.ts'
import { nagios, prometheus } from './monitoring.ts'
import { cron, timer } from './schedules.ts'

const GENERATORS: Readonly<Record<Extra, MakeExtra>> = { compose, kubernetes, prometheus, nagios, cron, timer }

/** Throws `usage` if an extra cannot be generated for these members. */
export function extraFiles(extras: readonly Extra[], inputs: ExtraInputs, backup?: BackupTarget): readonly NewFile[] {
  // cron treats a percent sign as a line break.
  if (extras.length > 0 && inputs.members.some(({ value }) => value.includes('%'))) {
    throw new ZkopsError('usage', '--with does not support IPv6 addresses with a zone id')
  }
  const jobs = backup === undefined ? [] : backupFiles(extras, inputs, backup)
  const files = [...[...new Set(extras)].flatMap((extra) => GENERATORS[extra](inputs)), ...jobs]
  return files.map((file) => withCheckFlags(file, inputs))
}
