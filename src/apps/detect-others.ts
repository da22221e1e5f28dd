/* Recognizes the applications that have no module. They are listed, but not checked. */

import { type Application, wholeSubtree } from './application.ts'
import { unknownWaitQueue } from './elections.ts'
import type { Survey } from './survey.ts'
import type { Marker } from './survey-names.ts'

/** Finds products without a module. Their internal locks, elections and queues are not listed separately. */
export function findProducts(survey: Survey): readonly Application[] {
  const findStores = (kind: string, type: string, marker: Marker, child: string): readonly Application[] =>
    [...survey.named(marker), survey.root]
      .filter(({ name }) => name === marker)
      .filter((root) => root.unreadable || root.has(child))
      .map((root) => ({ ...wholeSubtree(kind, type, root), running: false }))
  return [
    ...findStores('yarn-state-store', 'YARN state store', 'ZKRMStateRoot', 'RMAppRoot'),
    ...findStores('hadoop-tokens', 'Hadoop delegation tokens', 'ZKDTSMRoot', 'ZKDTSMMasterKeyRoot'),
  ]
}

/** kazoo's parties, and directories of ephemeral sequential znodes, which may be a lock, an election or a group. */
export function findGroups({ withSessions }: Survey): readonly Application[] {
  return withSessions.flatMap((directory) => {
    const isParty = directory.someChild(({ name }) => /^[0-9a-f]{32}__party__$/.test(name))
    if (!isParty && unknownWaitQueue(directory).length === 0) return []
    const kind = isParty ? 'party' : 'sequence'
    const type = isParty ? 'kazoo Party' : 'probable election, lock or group'
    return [{ ...wholeSubtree(kind, type, directory), running: true }]
  })
}
