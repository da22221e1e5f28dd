/* Any user can start a process with the arguments of a server, and with a zoo.cfg that names someone else's data. Pure. */

import { credentialsOf } from '../../datadir/access/parse-credentials.ts'
import { type Credentials, modeGrants, WRITE } from '../../datadir/access/permissions.ts'

/** Captures the mode, the mark of an ACL, the uid and the gid in a line of `ls -ldn`. */
const DIRECTORY_LINE = /^d([-rwxsStT]{9})(\S?) +\d+ +(\d+) +(\d+)/gm

interface Directory {
  readonly uid: number
  readonly gid: number
  readonly mode: number
  readonly hasAcl: boolean
}

/**
 * Whether the user of a process certainly could not write one of its directories. `status` is from /proc. Each listing
 * shows a dataDir or dataLogDir, and then its version-2, if they exist.
 */
export function cannotWriteData(status: string, listings: readonly string[]): boolean {
  const user = credentialsOf(status)
  if (user === undefined || user.uid === 0 || (user.overrides & WRITE) !== 0) return false
  return listings.map(directoriesIn).some(([root, store = root]) => {
    // The owner of the outer directory could replace a version-2 that root has left there.
    return store !== undefined && root!.uid !== user.uid && !mayWrite(user, store)
  })
}

function mayWrite(user: Credentials, { uid, gid, mode, hasAcl }: Directory): boolean {
  const mayUseGroupBits = hasAcl || user.groups.includes(gid)
  return uid === user.uid || modeGrants(mode, 'others', WRITE) || (mayUseGroupBits && modeGrants(mode, 'group', WRITE))
}

function directoriesIn(listing: string): readonly Directory[] {
  return [...listing.matchAll(DIRECTORY_LINE)].map(([, bits, mark, uid, gid]) => ({
    uid: Number(uid),
    gid: Number(gid),
    mode: Number.parseInt(bits!.replace(/[^-]/g, '1').replaceAll('-', '0'), 2),
    hasAcl: mark === '+',
  }))
}

/** The start of the line that `ls -ldn` prints for a directory without an ACL. */
export function directoryLine({ uid, gid, mode }: Omit<Directory, 'hasAcl'>): string {
  const bits = [...'rwxrwxrwx'].map((letter, i) => (mode & (0o400 >> i) ? letter : '-')).join('')
  return `d${bits} 2 ${uid} ${gid}\n`
}
