/*
 * Exports the writes that a member drops when it syncs from the leader. They are usually proposals that no client saw
 * succeed, but the files cannot tell those from acknowledged writes that the other members have lost.
 */

import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import { createAppDirectory } from '../../support/app-directory.ts'
import { quoted } from '../../support/shell-words.ts'
import { stateDirectory } from '../../support/state-directory.ts'
import { commonAncestor } from '../../support/znode-path.ts'
import type { MemberTree } from '../data/member-tree.ts'
import { exportOffline } from '../znode/export.ts'

export interface WritesExport {
  readonly file: string
  /** What the file is for, with the command that reads it. */
  readonly advice: string
  /** Throws `input.*` and `stopped.output`. */
  write(): Promise<void>
}

/** The file is not in the current directory, because it may hold secrets, and the user has not asked for it. */
function exportFileOf(id: number, { znodes }: MemberTree): string {
  return unusedFile(join(stateDirectory('exports'), `server-${id}-${znodes.zxid.toString(16)}`))
}

export function unusedFile(name: string): string {
  let file = `${name}.jsonl`
  for (let n = 2; existsSync(file); n++) file = `${name}-${n}.jsonl`
  return file
}

/** Plans the export of the znodes at `paths`, which the leader lacks or has with older content. */
export function exportOfWrites(
  id: number,
  tree: MemberTree,
  paths: readonly string[],
  work: ReadOptions,
): WritesExport {
  const file = exportFileOf(id, tree)
  const hasUpdates = paths.some((path) => {
    const { version, aversion } = tree.znodes.get(path)!
    return version !== 0 || aversion !== 0
  })
  const command = `zkops znode import ${quoted(file)}${hasUpdates ? ' --on-conflict overwrite' : ''}`
  return { file, advice: `to bring those writes back, run: ${command}`, write: () => save(id, tree, file, paths, work) }
}

/** Plans the export of all znodes, for a member that could not be compared with the leader. */
export function exportOfTree(id: number, tree: MemberTree, work: ReadOptions): WritesExport {
  const file = exportFileOf(id, tree)
  const advice = `to look for lost writes, run: zkops znode import ${quoted(file)} --dry-run`
  return { file, advice, write: () => save(id, tree, file, undefined, work) }
}

async function save(
  id: number,
  { location }: Pick<MemberTree, 'location'>,
  file: string,
  only: readonly string[] | undefined,
  work: ReadOptions,
): Promise<void> {
  await createAppDirectory(dirname(file))
  await exportMemberTree(id, location, file, work, only)
}

/** Writes the tree in a member's directories to `output`, or `only` these znodes and the parents that connect them. */
export async function exportMemberTree(
  id: number,
  { snapshots, logs }: MemberTree['location'],
  output: string,
  work: ReadOptions,
  only?: readonly string[],
): Promise<void> {
  const input = { ...work, kind: 'directory', location: snapshots, logs: [logs], replayed: true } as const
  const path = only === undefined ? '/' : commonAncestor(only)
  const options = { path, only, output, write() {}, showSecrets: true, progress: work.progress }
  await exportOffline(input, `server ${id}`, options)
}
