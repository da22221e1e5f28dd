/* Reports the obstacles to a start, and what was assumed about the server's user and mounts. Pure. */

import type { Finding } from '../../support/finding.ts'
import type { Unknown } from '../resolve/fact.ts'
import { RESOLVER_FINDINGS, unknownFinding } from '../resolve/findings.ts'
import { dataFinding } from '../startup/findings.ts'
import type { Obstacle } from './obstacles.ts'
import type { Credentials } from './permissions.ts'
import type { DataDirectory } from './start-evidence.ts'

/** Lists the server's user as an unknown fact if there is doubt about it, and otherwise returns nothing. */
export function unknownUser(user: Credentials | undefined): readonly Unknown[] {
  const hint = RESOLVER_FINDINGS['data.user-unknown'].remedy
  return user?.doubt === undefined ? [] : [{ fact: 'user', why: user.doubt, flag: '--user', hint }]
}

export function readOnlyFinding(file: string, severity: Finding['severity']): Finding {
  const message = 'the mount is read-only, so a server cannot start on it; the data was checked as if it were writable'
  return { code: 'data.read-only', severity, message, file, remedy: RESOLVER_FINDINGS['data.read-only'].remedy }
}

/** Reports what a verdict has assumed about the server's user and mounts. */
export function assumptionFindings(user: Credentials | undefined, directories: readonly DataDirectory[]): Finding[] {
  const readOnlyDirectory = directories.find(({ isReadOnlyView }) => isReadOnlyView)
  const mountFindings =
    readOnlyDirectory === undefined ? [] : [readOnlyFinding(readOnlyDirectory.store.path, 'warning')]
  return [...unknownUser(user).map((fact) => unknownFinding(fact)), ...mountFindings]
}

/** One finding for each kind of obstacle. `subject` names the server. */
export function obstacleFindings(
  obstacles: readonly Obstacle[],
  subject: string,
  remedyOf: (group: readonly Obstacle[]) => string | undefined,
): readonly Finding[] {
  // A lack of space is reported for each path. All other obstacles are grouped by their code.
  const groups = Map.groupBy(obstacles, ({ code, path, space }) => (space === undefined ? code : path))
  return [...groups.values()].map((group) => {
    const firstFailure = group.find(({ effect }) => effect !== 'risk')
    const { code, path: file, problem, space: evidence } = firstFailure ?? group[0]!
    const countSuffix = group.length === 1 ? '' : ` (and ${group.length - 1} more)`
    const details = { file, evidence, remedy: remedyOf(group) }
    return dataFinding(
      code,
      firstFailure === undefined ? 'warning' : 'error',
      `${subject} ${problem}${countSuffix}`,
      details,
    )
  })
}
