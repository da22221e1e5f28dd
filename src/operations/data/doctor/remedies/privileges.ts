/* Adapts the command of a remedy to the permissions of the user who will run it. */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { nearestExisting } from '../../../../config/files/devices.ts'
import { statOf } from '../../../../datadir/resolve/stores.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { attempt } from '../../../../support/errors.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { type Proposal, SUDO_ZKOPS } from './remedy.ts'

export const onlyReads = ({ kind }: Proposal): boolean =>
  kind === 'doctor' || kind === 'comparison' || kind === 'inspection'

/** The user who will run the printed command. If zkops runs under sudo, that is the user who called sudo. */
interface Caller {
  readonly uid: number
  readonly usedSudo: boolean
}

/** Returns a function that puts sudo before a remedy if the caller could not run it. */
export function withPrivileges(serverPaths: ServerPaths): (proposal: Proposal) => Proposal {
  const caller = currentCaller()
  return (proposal) =>
    needsSudo(proposal, caller, serverPaths) ? { ...proposal, command: sudoCommand(proposal) } : proposal
}

function currentCaller(): Caller {
  const effectiveUid = process.geteuid?.()
  const sudoUid = Number(process.env.SUDO_UID ?? 0)
  if (effectiveUid === 0 && sudoUid) return { uid: sudoUid, usedSudo: true }
  return { uid: effectiveUid ?? 0, usedSudo: false }
}

function needsSudo(proposal: Proposal, { uid, usedSudo }: Caller, { dataDir, snapshots, logs }: ServerPaths): boolean {
  if (uid === 0) return false
  // The doctor has just read the files without sudo.
  if (!usedSudo && onlyReads(proposal)) return false
  if (proposal.kind === 'root') return true
  const ownsData = ownsPath(uid, dataDir) && ownsWithEntries(uid, snapshots) && ownsWithEntries(uid, logs)
  return !ownsData
}

/** A path whose owner cannot be read counts as owned. */
function ownsPath(uid: number, path: string): boolean {
  return (statOf(path)?.uid ?? uid) === uid
}

/** If the directory cannot be listed, the nearest existing path decides. */
function ownsWithEntries(uid: number, directory: string): boolean {
  if (!ownsPath(uid, directory)) return false
  const names = attempt(() => readdirSync(directory))
  if (names === undefined) return ownsPath(uid, nearestExisting(directory))
  return names.every((name) => ownsPath(uid, join(directory, name)))
}

function sudoCommand(proposal: Proposal): string {
  const { command, kind } = proposal
  const runsZkops = kind === 'change' || onlyReads(proposal)
  if (runsZkops) return `${SUDO_ZKOPS} ${command}`
  // The shell opens the target of a redirection, so the shell itself must run as root.
  if (kind === 'redirection') return `sudo sh -c ${quoted(command)}`
  return `sudo ${command}`
}
