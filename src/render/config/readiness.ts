import type { JobReadiness } from '../../operations/config/inventory/job-needs.ts'
import { printable, type Style } from '../common/style.ts'

const NAMES: Readonly<Record<JobReadiness['job'], string>> = {
  status: 'health checks',
  backup: 'backups',
  roll: 'rolling restarts',
  repair: 'repairs',
  reconfig: 'membership changes',
}

/** Jobs that lack the same things share a line. */
export function readinessText(jobs: readonly JobReadiness[], { color }: Style): string {
  const groups = [...Map.groupBy(jobs, ({ lacks }) => lacks.map((lack) => `  ${printable(lack)}\n`).join(''))]
  const readyGroups = groups.filter(([lacks]) => lacks === '')
  const blockedGroups = groups.filter(([lacks]) => lacks !== '')
  return [...readyGroups, ...blockedGroups]
    .map(([lacks, group]) => {
      const verdict = lacks === '' ? color.green('ready') : color.yellow('not ready')
      return `${verdict}: ${group.map(({ job }) => NAMES[job]).join(', ')}\n${lacks}`
    })
    .join('')
}
