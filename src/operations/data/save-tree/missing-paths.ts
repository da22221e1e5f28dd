/* Recreates the directories and the myid file that were deleted under a running server. */

import { missingStores } from '../../../ensemble/stop/forced-snapshot.ts'
import type { RunningMember } from '../../../ensemble/stop/observe.ts'
import { isInQuorum } from '../../../net/observe/model.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { call, quoted } from '../../../support/shell-words.ts'
import { hostOf } from './members.ts'

interface MissingPath {
  readonly path: string
  readonly command: string
  /** The line of a file. A directory has none. */
  readonly content?: string
}

/** Lists the deleted directories and the myid file, parents first, each with the shell command that creates it. */
export function missingPaths(member: RunningMember): readonly MissingPath[] {
  const { id, survey, used: usedDirectories } = member
  const directories = missingStores(member).flatMap(({ path, status, store }) => [
    ...(status === 'missing' ? [{ path, command: `mkdir -p -m 750 ${quoted(path)}` }] : []),
    { path: store.path, command: `mkdir ${quoted(store.path)}` },
  ])
  const myid = survey?.files.myid
  // The id is written to myid, so it must come from the user or from the server's own response.
  const isIdConfirmed = member.observed.address.id !== null || member.answer?.id === id
  // `usedDirectories` is undefined if the directories of the server cannot be seen.
  const lacksMyid = usedDirectories !== undefined && myid?.status === 'missing'
  if (!lacksMyid || !isInQuorum(member) || !isIdConfirmed) return directories
  return [...directories, { path: myid.path, command: `echo ${id} >${quoted(myid.path)}`, content: String(id) }]
}

/** Only root and the server's user can create a directory that the server may write to, so others are refused. */
export function creationRefusal(member: RunningMember, callerUid: number): Refusal | undefined {
  const serverUid = member.survey?.process?.uid
  if (serverUid !== undefined && (callerUid === serverUid || callerUid === 0)) return undefined
  const commands = missingPaths(member).map(({ command }) => command)
  return refusal(
    'other-user',
    `cannot create files for server ${member.id} as uid ${callerUid}. Run "${commands.join(' && ')}" as the server's user on its host, and retry`,
  )
}

export async function callerUidOn(member: RunningMember, signal: AbortSignal): Promise<number> {
  return Number.parseInt((await hostOf(member, signal).run('id -u')).stdout.toString(), 10)
}

/** Creates the deleted directories and myid again, and overwrites nothing. Throws `stopped.command`. */
export async function createMissing(member: RunningMember, signal: AbortSignal): Promise<void> {
  const owner = String(member.survey!.process!.uid!)
  const lines = missingPaths(member).map(({ path, content }) => {
    const creation =
      content === undefined
        ? call('set_directory', path, owner, '750')
        : `${call('echo', content)} | ${call('write_file', path, owner, '644')}`
    return `[ -e ${quoted(path)} ] || ${creation}`
  })
  await hostOf(member, signal).change(`create the directories of server ${member.id}`, ['set -e', ...lines].join('\n'))
}
