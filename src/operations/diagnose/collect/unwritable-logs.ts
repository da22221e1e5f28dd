/* Judges the `access` sections that templates/exec/logs.sh prints. */

import { posix } from 'node:path'
import type { Survey } from '../../../hosts/survey/model.ts'
import type { Section } from '../../../net/remote/frame.ts'
import type { CollectionProblem } from './problems.ts'

const ROOT_UID = 0

const FULL_KIB = 64

const WRITABLE_BY_GROUP_OR_OTHERS = 0o022

const ACCESS = /^(\d+) (\d+) (\d+) (\d+) (.*)/

/** Logs that the server cannot write lack evidence. Files of other programs are ignored. */
export function unwritableLogs(
  sections: readonly Section[],
  survey: Survey,
  isServerLog: (path: string) => boolean,
): readonly CollectionProblem[] {
  const { process, launchers } = survey
  const serverUid = process?.uid ?? survey.user?.uid ?? ROOT_UID
  return sections.flatMap(({ kind, detail }): CollectionProblem[] => {
    if (kind !== 'access') return []
    const [, ownerUid, mode, modifiedSeconds, freeKib, path] = ACCESS.exec(detail) ?? []
    if (path === undefined || !isServerLog(path)) return []
    if (Number(freeKib) < FULL_KIB) {
      const message = `the disk of ${posix.dirname(path)} is full, so the server cannot write its log`
      return [{ kind: 'log-disk-full', message }]
    }

    const isShared = (Number.parseInt(mode!, 8) & WRITABLE_BY_GROUP_OR_OTHERS) !== 0
    // A supervisor that runs as root may write the file on behalf of the server.
    const isWritten =
      1000 * Number(modifiedSeconds) >= (process?.startedAtMs ?? Number.POSITIVE_INFINITY) ||
      launchers.some(({ content }) => content.includes(`:${path}`))
    const mayWrite = serverUid === ROOT_UID || Number(ownerUid) === serverUid || isShared
    if (mayWrite || isWritten) return []
    const message = `${path} belongs to the user id ${ownerUid}, so the server (user id ${serverUid}) cannot write to it`
    return [{ kind: 'log-owner', message }]
  })
}
