/* Applications that are only detected and measured. */
import type { Application } from './application.ts'
import { unknownWaitQueue } from './elections.ts'
import type { Marker, Survey } from './survey.ts'

/** Finds products without a module. Their internal locks, elections and queues are not listed separately. */
export function findProducts(survey: Survey): readonly Application[] {
  const store = (kind: string, type: string, marker: Marker, child: string): readonly Application[] =>
    [...survey.named(marker), ...(survey.root.name === marker ? [survey.root] : [])]
      .filter((root) => root.unreadable || root.has(child))
      .map((root) => ({ kind, path: root.path, type, running: false, subtrees: [root] }))
  return [
    ...store('yarn-state-store', 'YARN state store', 'ZKRMStateRoot', 'RMAppRoot'),
    ...store('hadoop-tokens', 'Hadoop delegation tokens', 'ZKDTSMRoot', 'ZKDTSMMasterKeyRoot'),
  ]
}

/** kazoo's parties, and directories of ephemeral sequential znodes, which may be a lock, an election or a group. */
export function findGroups({ withSessions }: Survey): readonly Application[] {
  return withSessions.flatMap((directory) => {
    const isParty = directory.someChild(({ name }) => /^[0-9a-f]{32}__party__$/.test(name))
    if (!isParty && unknownWaitQueue(directory).length === 0) return []
    const [kind, type] = isParty ? ['party', 'kazoo Party'] : ['sequence', 'probable election, lock or group']
    return [{ kind, path: directory.path, type, running: true, subtrees: [directory] }]
  })
}
