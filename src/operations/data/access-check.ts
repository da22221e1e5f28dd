/* The check of the server's user and disks, for the commands that do not run the whole doctor. */
import { DEFAULT_RELEASE_LINE, releaseOf } from '../../config/release.ts'
import { obstacleFindings } from '../../datadir/access/access-findings.ts'
import { type LocalAccess, localAccess } from '../../datadir/access/local.ts'
import { judgeStart, type Obstacle } from '../../datadir/access/obstacles.ts'
import { accessAdvice } from '../../datadir/access/remedies.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { storeAt } from '../../datadir/resolve/stores.ts'
import type { Check } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'

function obstaclesAt({ snapshots, logs }: DataLocation, lastZxid: bigint): [readonly Obstacle[], LocalAccess] {
  const access = localAccess({ snapshots, logs, isInPlace: false })
  const role = storeAt(snapshots).hasEpochs ? 'quorum' : 'standalone'
  const { obstacles } = judgeStart({ ...access, release: releaseOf(DEFAULT_RELEASE_LINE)!, role, lastZxid })
  return [obstacles, access]
}

/** Returns a failed check if the server could not use the repaired files. */
export function accessChecks(location: DataLocation, lastZxid: bigint): readonly Check[] {
  const next = `next: zkops data doctor ${quoted(location.directory)}`
  const [obstacles] = obstaclesAt(location, lastZxid)
  const fault = obstacles.find(({ effect }) => effect !== 'risk')
  if (fault === undefined) return warningChecks(obstacleFindings(obstacles, 'the server', () => undefined))
  return [{ check: 'next startup', ok: false, detail: `the server ${fault.problem}; ${next}` }]
}

/** These describe the intended result of a repair, or a loss that has its own check. */
const EXPECTED_WARNINGS: ReadonlySet<string> = new Set(['data.empty-start', 'data.no-logs', 'data.save-first'])

/** Repeats the warnings that remain after a repair. They do not make it fail. */
export function warningChecks(findings: readonly Finding[]): readonly Check[] {
  return findings
    .filter(({ code, severity }) => severity === 'warning' && !EXPECTED_WARNINGS.has(code))
    .map(({ code, message }) => ({ check: 'warning', ok: true, detail: `${message} (${code})` }))
}

/** Reports the temporary epoch files that keep a member from storing a new epoch. */
export function epochAccessFindings(location: DataLocation, lastZxid: bigint): readonly Finding[] {
  const [obstacles, { user, snapshots }] = obstaclesAt(location, lastZxid)
  const blocked = obstacles.filter(({ path, effect }) => effect !== 'risk' && path.endsWith('Epoch.tmp'))
  return obstacleFindings(blocked, 'the member', () => accessAdvice(blocked, user, [snapshots]))
}
