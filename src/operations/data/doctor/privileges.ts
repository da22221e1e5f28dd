/* Adapts the command of a remedy to the permissions of the user who will run it. */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { nearestExisting } from '../../../config/files/devices.ts'
import { statOf } from '../../../datadir/resolve/stores.ts'
import type { ServerPaths } from '../../../datadir/startup/server-paths.ts'
import { attempt } from '../../../support/errors.ts'
import { quoted } from '../../../support/shell-words.ts'
import { type Proposal, SUDO_ZKOPS } from './remedy.ts'

export const onlyReads = ({ kind }: Proposal): boolean =>
  kind === 'doctor' || kind === 'comparison' || kind === 'inspection'

/** Returns a function that puts sudo before a remedy if its reader could not run it. */
export function withPrivileges({ dataDir, snapshots, logs }: ServerPaths): (proposal: Proposal) => Proposal {
  // If zkops runs under sudo, the printed command will be run by the user who called sudo.
  const effectiveUid = process.geteuid?.() ?? 0
  const sudoUid = Number(process.env.SUDO_UID ?? 0)
  const isUnderSudo = process.geteuid?.() === 0 && Boolean(sudoUid)
  const callerUid = isUnderSudo ? sudoUid : effectiveUid

  const ownsPath = (path: string): boolean => (statOf(path)?.uid ?? callerUid) === callerUid
  const ownsAll = (directory: string): boolean =>
    attempt(() => ownsPath(directory) && readdirSync(directory).every((name) => ownsPath(join(directory, name)))) ??
    ownsPath(nearestExisting(directory))
  return (proposal) => {
    const { command, kind } = proposal
    if (callerUid === 0 || (!isUnderSudo && onlyReads(proposal))) return proposal
    if (kind !== 'root' && ownsPath(dataDir) && [snapshots, logs].every(ownsAll)) return proposal
    if (kind === 'change' || onlyReads(proposal)) return { ...proposal, command: `${SUDO_ZKOPS} ${command}` }
    return { ...proposal, command: kind === 'redirection' ? `sudo sh -c ${quoted(command)}` : `sudo ${command}` }
  }
}
