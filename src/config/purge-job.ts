/* A generated zoo.cfg says in a comment that a job purges in place of autopurge. */

import type { Member } from './member.ts'

export const PURGE_JOB_REASON =
  'The job zkops-purge deletes old files instead. autopurge does not read snapshots, so it can delete the only good one.'
export const PURGE_JOB_COMMENT = '# zkops-ignore: config.no-autopurge -- The job zkops-purge does that.'

export function reliesOnPurgeJob({ properties, settings }: Member): boolean {
  const isOff = settings.get('autopurge.purgeInterval')?.value === '0'
  return isOff && Buffer.from(properties.bytes).includes(PURGE_JOB_COMMENT)
}
