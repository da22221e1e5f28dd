import { hex64 } from '../../../support/hex.ts'
import { backupAgeOf } from '../backup.ts'
import { isSustained, rounded, rule, severityOf } from '../rule.ts'

const HOUR_MS = 3_600_000

export const backupAge = rule(
  {
    code: 'health.backup-age',
    summary: 'The newest backup is too old, not restorable or ambiguous, or the repository cannot be read.',
    cause:
      'The archiver or the backup job has stopped, fails, or reads a member that is stopped, frozen or out of the ensemble.',
    evidence:
      'The last zxid in the repository and that of the ensemble. If they differ, the age is that of the newest stored transaction.',
    remedy: 'Check the log of the archiver or backup job, and that it writes to this repository.',
    source: 'the metadata of the repository in --repo or zkops.yaml, including how far the backups were replayed',
    limits: { warn: 26, critical: 50, unit: 'h' },
    expectedInMaintenance: false,
  },
  function* (view, limits) {
    const { backup, at, expected } = view
    if (backup == null) return
    const { repo, latest, problem } = backup
    if (problem !== null) {
      yield { severity: 'warning', message: `the age of the backups is unknown: ${problem}`, evidence: { repo } }
      return
    }
    if (latest === null) {
      yield { severity: 'error', message: `${repo} contains no backup`, evidence: { repo } }
      return
    }
    const { ms, ensembleZxid, rolledBackZxid: behind } = backupAgeOf(latest, view)
    const [hours, confirmedHours] = [ms / HOUR_MS, (at.getTime() - latest.confirmedMs) / HOUR_MS]
    const evidence = { repo, zxid: latest.zxid, value: rounded(hours), warn: limits.warn, critical: limits.critical }
    if (latest.failedZxid !== undefined) {
      const message = `the backups in ${repo} cannot be restored after ${hex64(latest.zxid)}: the digests differ at ${hex64(latest.failedZxid)}`
      yield { severity: 'error', message, evidence: { ...evidence, failedZxid: latest.failedZxid } }
      return
    }
    if (latest.live !== undefined) {
      const zxid = view.leader?.answer?.zxid
      yield {
        severity: severityOf(confirmedHours, limits) ?? 'warning',
        message: `timelines ${latest.live.join(' and ')} in ${repo} could each be that of the ensemble: pass the unwanted one to "zkops backup expire --retire-timeline"`,
        remedy: `Run "zkops backup ls" on this repository to see which members wrote each timeline, and where it ends.${zxid == null ? '' : ` The ensemble is at ${hex64(zxid)}.`}`,
        evidence: { ...evidence, timelines: latest.live },
      }
      return
    }
    if (behind !== undefined) {
      yield {
        severity: severityOf(hours, limits) ?? 'warning',
        message: `the ensemble is at ${hex64(behind)}, before the end of the backups in ${repo} (${hex64(latest.zxid)}): it may have gone back to older data that is not backed up`,
        evidence: { ...evidence, ensembleZxid: behind },
      }
      return
    }
    const isEmpty = latest.timeMs === null && ensembleZxid !== undefined
    const reached = severityOf(hours, limits) ?? (isEmpty ? 'warning' : null)
    if (reached === null) return
    // After a quiet period, the archiver lags behind the first write for a few seconds.
    const isCertain =
      isEmpty || ensembleZxid === undefined || expected.stateless || isSustained(view, 'health.backup-age')
    const overdue = severityOf(confirmedHours, limits)
    if (ensembleZxid === undefined || overdue === reached || (overdue !== null && !isCertain)) {
      const message = `the newest backup in ${repo} is ${ageText(confirmedHours)} old`
      yield { severity: overdue ?? reached, message, evidence }
      return
    }
    const end = isEmpty ? 'contain no transaction' : `end at ${hex64(latest.zxid)}, ${ageText(hours)} ago`
    const cause = isEmpty
      ? `the logs of ${latest.source} may be in another directory`
      : `${latest.source} may be out of the ensemble`
    yield {
      severity: isCertain ? reached : 'info',
      message: `the backups in ${repo} ${end}, and the ensemble is at ${hex64(ensembleZxid)}: ${cause}`,
      evidence: { ...evidence, ensembleZxid },
    }
  },
)

function ageText(hours: number): string {
  if (hours >= 2) return `${Math.floor(hours)} h`
  return hours >= 1 / 30 ? `${Math.floor(hours * 60)} min` : `${Math.floor(hours * 3600)} s`
}
