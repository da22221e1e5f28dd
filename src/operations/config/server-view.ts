/* Replaces what the parser would see as the user of zkops with what it sees as the server's user. */
import { dirname, isAbsolute, join } from 'node:path'
import type { LoadedMember } from '../../config/files/load.ts'
import type { Member } from '../../config/member.ts'
import type { ReadAccess } from '../../config/security/store.ts'
import { type LocalAccess, localAccess } from '../../datadir/access/local.ts'
import { READ, SEARCH, WRITE } from '../../datadir/access/permissions.ts'
import { isInstalledConfig } from '../../datadir/resolve/configs.ts'
import { isDenied, offHost } from './off-host.ts'

/** The directories of a configuration on this machine. Throws `usage` for an unknown user. */
export function accessFor({ settings }: Member, user: string | undefined): LocalAccess | undefined {
  const dataDir = settings.get('dataDir')?.value
  if (dataDir === undefined) return undefined
  const logDir = settings.get('dataLogDir')?.value ?? dataDir
  return localAccess({ snapshots: join(dataDir, 'version-2'), logs: join(logDir, 'version-2'), user, isInPlace: true })
}

/** What the server may read on this machine. The evidence for its user is gathered at the first question. */
export function localReadAccess(member: Member, user?: string): ReadAccess {
  let access: LocalAccess | undefined
  return (path) => {
    access ??= accessFor(member, user)
    return isAbsolute(path) ? access?.permission(path, READ) : undefined
  }
}

export function asServerUser(loaded: LoadedMember, user: string | undefined): LoadedMember {
  const { member, view } = loaded
  const access = accessFor(member, user)
  if (access?.user === undefined) return loaded
  const dataDir = member.settings.get('dataDir')!.value
  const dynamicFile = member.settings.get('dynamicConfigFile')?.value
  const isHiddenFromCaller = (state: unknown, path: string): boolean =>
    isDenied(state) && access.permission(path, READ).answer !== 'no'
  const isPartlyHidden =
    isHiddenFromCaller(view.myid(dataDir), join(dataDir, 'myid')) ||
    (dynamicFile !== undefined && isHiddenFromCaller(view.properties(dynamicFile), dynamicFile))
  const visible = isPartlyHidden ? offHost(loaded, dataDir) : loaded
  // The directory of a draft says nothing about the one that the server will use.
  const isDraft = access.user.uid !== process.getuid?.() && !isInstalledConfig(member.file, dataDir)
  const writable = isDraft || access.permission(dirname(member.file), WRITE | SEARCH).answer !== 'no'
  return { ...visible, member: { ...visible.member, writable }, view: { ...visible.view, writable: () => writable } }
}
