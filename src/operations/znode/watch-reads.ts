/*
 * The reads of "znode watch". Each sets a watch if it is given `onEvent`. The root is the znode that the user named.
 */

import type { OnEvent, Session } from '../../net/client/session.ts'
import { ignoreCodes, isCode } from '../../support/errors.ts'
import { warn } from '../../support/warn.ts'
import type { WatchReport } from './watch.ts'

export type ZnodeState = Pick<WatchReport, 'stat' | 'data'>

/** Sets no watch on a missing znode, because the server would keep one for every deleted lock or queue entry. */
export async function readDescendant(
  session: Session,
  path: string,
  onEvent: OnEvent | undefined,
  onDenied?: () => void,
): Promise<ZnodeState> {
  const state = await session
    .read(path, onEvent)
    .catch(ignoreCodes('server.no-node'))
    .catch((error) => {
      if (!isCode(error, 'server.no-auth')) throw error
      warn(`${path} is not watched: permission denied by its ACL`)
      onDenied?.()
    })
  return state ?? { stat: null, data: undefined }
}

export async function readRoot(session: Session, path: string, onEvent?: OnEvent): Promise<ZnodeState> {
  // An exists watch fires on creation, change and deletion.
  const stat = await session.exists(path, onEvent)
  if (stat === null) return { stat, data: undefined }
  try {
    const { data, stat: statAtRead } = await session.read(path)
    return { stat: statAtRead, data }
  } catch (error) {
    if (isCode(error, 'server.no-node')) return { stat: null, data: undefined }
    if (isCode(error, 'server.no-auth')) return { stat, data: undefined }
    throw error
  }
}

export async function listChildren(
  session: Session,
  path: string,
  onEvent?: OnEvent,
): Promise<readonly string[] | undefined> {
  const listing = await session.children(path, onEvent).catch(ignoreCodes('server.no-node', 'server.no-auth'))
  return listing?.names.toSorted()
}
