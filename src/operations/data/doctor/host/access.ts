/* Applies the verdict on the server's user and disks (datadir/access/) to a simulated start. */

import { basename, dirname } from 'node:path'
import { obstacleFindings, unknownUser } from '../../../../datadir/access/access-findings.ts'
import { type EmptyDirectory, emptyDirectoryOf } from '../../../../datadir/access/empty-start.ts'
import { isGranted } from '../../../../datadir/access/local-files.ts'
import type { Obstacle } from '../../../../datadir/access/obstacles.ts'
import { READ } from '../../../../datadir/access/permissions.ts'
import { type AccessFix, accessAdvice, accessFixes } from '../../../../datadir/access/remedies.ts'
import { isAssumedRoot, type ServerUser } from '../../../../datadir/access/server-user.ts'
import { type Fact, given, inferred, type Unknown, unknown } from '../../../../datadir/resolve/fact.ts'
import { unknownFinding } from '../../../../datadir/resolve/findings.ts'
import { statOf } from '../../../../datadir/resolve/stores.ts'
import { unwritableRefusal } from '../../../../datadir/startup/directory-checks.ts'
import { deniedRefusal, type Refusal } from '../../../../datadir/startup/log-refusals.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import type { Finding } from '../../../../support/finding.ts'
import { type DoctorArguments, doctorCommand, SUDO_ZKOPS } from '../remedies/remedy.ts'
import type { Trial } from '../start/trials.ts'
import { mismatchFindings, mountFindings } from './access-findings.ts'
import type { AccessOptions } from './judge-access.ts'
import { judgeAccess } from './judge-access.ts'

export interface Access {
  readonly user: Fact<number | null>
  readonly unknowns: readonly Unknown[]
  readonly obstacles: readonly Obstacle[]
  /** The commands for root that remove the obstacles of ownership. */
  readonly fixes: readonly AccessFix[]
  /** A directory without data, whose mount must be checked before an obstacle is removed. */
  readonly emptyDirectory: EmptyDirectory | undefined
  /** Why the server stops before it loads its data, and why after that. */
  readonly refusals: { readonly before: Refusal | null; readonly after: Refusal | null }
  /** The paths that the server may not read. */
  readonly denied: ReadonlySet<string>
  readonly findings: readonly Finding[]
  /** The obstacles are on a member, so this machine's files say nothing about them. */
  readonly isRemote: boolean
}

/** Throws `input.unreadable` if the start needs a file that the server may read, but the user of zkops may not. */
export function examineAccess(trial: Trial, options: AccessOptions & DoctorArguments): Access {
  const { serverPaths } = trial
  const judgement = judgeAccess(trial, options)
  const { user, obstacles } = judgement
  const dataDirectories = judgement.directories.map(({ path }) => path)
  const unknowns = unknownUser(user)
  const readObstacles = obstacles.filter(({ code }) => code === 'data.unreadable' || code === 'data.unlistable')
  // Obstacles have the paths of the member's host, but the simulation reads the local copy.
  const copyRoot = options.remote?.root ?? ''
  const denied = new Set(readObstacles.map(({ path }) => copyRoot + path))
  requireCallerAccess(trial, denied, options)

  const fixes = user === undefined ? [] : accessFixes(obstacles, user, dataDirectories)
  const remedy = accessAdvice(obstacles, user, judgement.directories)
  const hasRemedy = ({ code, denial }: Obstacle): boolean => code === 'data.missing' || denial?.blocker !== undefined
  return {
    user: userFact(user),
    unknowns,
    obstacles,
    fixes,
    emptyDirectory: emptyDirectoryOf(judgement.directories),
    refusals: refusalsOf(obstacles, trial),
    denied,
    isRemote: options.remote !== undefined,
    findings: [
      ...obstacleFindings(obstacles, 'the server', ([first]) => (hasRemedy(first!) ? remedy : undefined)),
      ...mismatchFindings(judgement, copyRoot),
      ...unknowns.map((fact) => unknownFinding(fact)),
      ...mountFindings(judgement, serverPaths, options.assumeWritable ?? false),
    ],
  }
}

/** A server checks its directories before it loads data. It meets a full disk or an unwritable data file afterwards. */
function refusalsOf(obstacles: readonly Obstacle[], { serverPaths, settings }: Trial): Access['refusals'] {
  const fatalObstacles = obstacles.filter(({ effect }) => effect === 'refuses')
  const isDataFile = (path: string): boolean => basename(dirname(path)) === 'version-2'
  const beforeLoad = fatalObstacles.find(({ code, path }) => code !== 'data.disk-full' && !isDataFile(path))
  const afterLoad = fatalObstacles.find(({ code }) => code === 'data.not-writable' || code === 'data.disk-full')

  const refusalOf = (obstacle: Obstacle | undefined): Refusal | null => {
    if (obstacle === undefined) return null
    const { code, path } = obstacle
    if (code === 'data.disk-full') return { code, message: 'java.io.IOException: No space left on device', file: path }
    const failsDirectoryCheck = obstacle === beforeLoad && code !== 'data.unreadable'
    if (!failsDirectoryCheck) return deniedRefusal(code, path)
    // ZooKeeper's message calls the log directory "data", and the snapshot directory "snap".
    const directoryLabel = serverPaths.logs.endsWith(path) ? 'data' : 'snap'
    return unwritableRefusal(code, path, directoryLabel, settings.release)
  }
  return { before: refusalOf(beforeLoad), after: refusalOf(afterLoad) }
}

/**
 * The simulation reads as the user of zkops. A file that only this user cannot read would produce a fault that the
 * server does not have, so it is an error. `denied` are the paths that the server cannot read either.
 */
function requireCallerAccess(
  { start, serverPaths }: Trial,
  denied: ReadonlySet<string>,
  options: DoctorArguments,
): void {
  const { listings, picked, refusal } = start
  const epochFiles = ['currentEpoch', 'acceptedEpoch'].map((name) => `${serverPaths.snapshots}/${name}`)
  const openedPaths = [
    ...[listings.snapshots, listings.logs].map(({ path }) => path),
    ...(picked?.unloaded ?? []).map(({ file }) => file),
    ...(refusal?.file === undefined ? [] : [refusal.file]),
    ...(serverPaths.role === 'quorum' ? epochFiles : []),
  ]
  const isDeniedToServer = (path: string): boolean => denied.has(path) || denied.has(dirname(path))
  const file = openedPaths.find((path) => isGranted(path, READ) === false && !isDeniedToServer(path))
  if (file === undefined) return
  const { uid } = statOf(file) ?? statOf(dirname(file)) ?? {}
  const hint = `Run the command as its owner (uid ${uid}), or as root: ${SUDO_ZKOPS} ${doctorCommand(options)}`
  throw new ZkopsError('input.unreadable', `${file} cannot be opened: permission denied`, { file, hint })
}

function userFact(user: ServerUser | undefined): Fact<number | null> {
  if (user === undefined) return unknown(null, 'the owners of the files are not known')
  if (user.doubt !== undefined) return unknown(user.uid, user.doubt)
  if (user.origin === 'given') return given(user.uid, user.source)
  return inferred(
    user.uid,
    isAssumedRoot(user) ? `${user.source}; pass --user if the server runs as another` : user.source,
  )
}
