/*
 * Creates the znodes that zkops keeps under /zkops. Servers do not inherit ACLs, and a client that may write these
 * znodes can block changes and silence alerts. So each gets the ACL of its parent, and can be read by monitors without
 * a login.
 */

import { PERM } from '../../formats/txnlog/perms.ts'
import type { Acl, CreateMode, Session } from '../../net/client/session.ts'
import { ignoreCodes, isCode } from '../../support/errors.ts'
import { isMasked, OPEN } from '../znodes/acl.ts'

export const OWN_ROOT = '/zkops'

const ANYONE_READS: Acl = { perms: PERM.read, scheme: 'world', id: 'anyone' }
const CREATOR: Acl = { perms: PERM.all, scheme: 'auth', id: '' }

/** Creates a child of /zkops, and /zkops itself if it is missing. Throws `server.*`. */
export async function createOwnZnode(session: Session, path: string, data: Buffer, mode: CreateMode): Promise<void> {
  // The servers delete an empty container, so a lock leaves nothing behind. Release 3.4 has no containers.
  const rootMode = mode === 'ephemeral' ? 'container' : 'persistent'
  if ((await session.exists(OWN_ROOT)) === null) {
    await createBelow('/', session, OWN_ROOT, null, rootMode).catch(ignoreCodes('server.node-exists'))
  }
  await createBelow(OWN_ROOT, session, path, data, mode)
}

async function createBelow(
  parent: string,
  session: Session,
  path: string,
  data: Buffer | null,
  mode: CreateMode,
): Promise<void> {
  const parentAcl = await session.acl(parent).catch(ignoreCodes('server.no-auth'))
  try {
    await session.create(path, data, mode, { acl: childAcl(parentAcl?.acl) })
  } catch (error) {
    if (!isCode(error, 'server.invalid-acl')) throw error
    // A session without a login cannot name itself as the creator. The parent's ACL still decides whether it may create.
    await session.create(path, data, mode)
  }
}

/** `parentAcl` is undefined if the server does not show it. The creator stands in for the entries that are hidden. */
function childAcl(parentAcl: readonly Acl[] | undefined): readonly Acl[] {
  if (parentAcl === undefined) return [CREATOR, ANYONE_READS]
  if (parentAcl.some(({ scheme, perms }) => scheme === 'world' && (perms & PERM.create) !== 0)) return OPEN
  const knownEntries = parentAcl.filter((entry) => entry.scheme !== 'world' && !isMasked([entry]))
  return [...knownEntries, ...(isMasked(parentAcl) ? [CREATOR] : []), ANYONE_READS]
}
