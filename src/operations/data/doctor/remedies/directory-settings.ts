/*
 * Remedies for files that only appear to be misplaced, because dataDir and dataLogDir are swapped or are the same
 * directory. They correct zoo.cfg or, without one, the arguments of the doctor, and move no files.
 */

import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { logsIn, snapshotsIn } from '../../../../datadir/startup/listing.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { commandProposal, type RemedyContext } from './proposals.ts'
import { doctorCommand, NOTHING, type Proposal } from './remedy.ts'

/** Also lists files such as snapshot.1.gz, which older releases ignore. */
export const WITH_SUFFIXES = true

/** A server compares the two paths as text, and so finds each kind of file in the wrong directory. */
export function sameDirectoryProposal({ serverPaths, given }: RemedyContext): Proposal {
  const file = serverPaths.config?.member.file
  const why = 'dataDir and dataLogDir are two mounts of the same directory'
  if (file === undefined) {
    const command = doctorCommand({ ...given, logDir: undefined })
    return commandProposal('doctor', command, NOTHING, `${why}: start the server without dataLogDir`)
  }
  const command = `sed -E -i.before ${quoted('s/^ *dataLogDir *[=:]/#&/')} ${quoted(file)}`
  return commandProposal('shell', command, NOTHING, `${why}: this command disables dataLogDir and moves no data files`)
}

/** Whether each directory has files of the other kind, and none of its own. */
export function isSwapped({ snapshots, logs }: Start['listings']): boolean {
  const hasBoth = snapshotsIn(logs, WITH_SUFFIXES).length > 0 && logsIn(snapshots, WITH_SUFFIXES).length > 0
  return hasBoth && snapshotsIn(snapshots, WITH_SUFFIXES).length + logsIn(logs, WITH_SUFFIXES).length === 0
}

const hasMyidBeside = (versionDirectory: string): boolean => existsSync(join(dirname(versionDirectory), 'myid'))

/** Handles a complete swap of the two directories. myid and the epoch files belong with the snapshots. */
export function directorySwapProposals({ start, serverPaths, given }: RemedyContext): readonly Proposal[] {
  if (!isSwapped(start.listings)) return []
  // A 3.4.11 member swaps the files but keeps myid in dataDir, so its configuration is right (ZOOKEEPER-2960).
  if (hasMyidBeside(serverPaths.snapshots) && !hasMyidBeside(serverPaths.logs)) return []

  const file = serverPaths.config?.member.file
  const why = 'dataDir and dataLogDir are swapped'
  if (file === undefined) {
    const swappedArguments = { ...given, dir: given.logDir ?? serverPaths.logs, logDir: given.dir }
    return [
      commandProposal(
        'doctor',
        doctorCommand(swappedArguments),
        NOTHING,
        `${why}: this command passes them in the correct order`,
      ),
    ]
  }
  // Exchanges the two keys in zoo.cfg through the temporary name "swapped".
  const renameKey = (from: string, to: string): string => `s/^( *)${from}( *[=:])/\\1${to}\\2/`
  const script = [
    renameKey('dataDir', 'swapped'),
    renameKey('dataLogDir', 'dataDir'),
    renameKey('swapped', 'dataLogDir'),
  ].join('; ')
  const command = `sed -E -i.before ${quoted(script)} ${quoted(file)}`
  return [commandProposal('shell', command, NOTHING, `${why}: this command swaps the two keys and moves no data files`)]
}
