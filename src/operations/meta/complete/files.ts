/* Completes paths. The candidates are all subdirectories and the files of the requested kind. */

import type { Dirent } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { zxidFromName } from '../../../datadir/names.ts'
import { statOf } from '../../../support/file-status.ts'
import { homeDirectory } from '../../../support/user.ts'
import type { Candidate } from './model.ts'

export type FileKind = 'log' | 'snapshot' | 'config' | 'inventory' | 'file' | 'directory'

const IS_OF_KIND: Readonly<Record<FileKind, (name: string) => boolean>> = {
  log: (name) => zxidFromName(name, 'log') !== undefined,
  snapshot: (name) => zxidFromName(name, 'snapshot') !== undefined,
  config: (name) => /\.cfg(\.|$)/.test(name),
  inventory: (name) => /\.ya?ml$/.test(name),
  file: () => true,
  directory: () => false,
}

/** `typed` may begin with `~/`. Hidden entries are offered only after their dot has been typed. */
export async function fileCandidates(kind: FileKind, typed: string): Promise<readonly Candidate[]> {
  const nameStart = typed.lastIndexOf('/') + 1
  const parentPath = typed.slice(0, nameStart)
  const namePrefix = typed.slice(nameStart)
  const directoryPath = parentPath.startsWith('~/') ? join(homeDirectory(), parentPath.slice(2)) : parentPath || '.'
  const entries = await readdir(directoryPath, { withFileTypes: true }).catch((): Dirent[] => [])
  const matches = entries.filter(
    ({ name }) => name.startsWith(namePrefix) && (!name.startsWith('.') || namePrefix !== ''),
  )
  return matches.flatMap((entry) => {
    const target = entry.isSymbolicLink() ? statOf(join(directoryPath, entry.name)) : entry
    if (target?.isDirectory()) return { value: `${parentPath}${entry.name}/` }
    return IS_OF_KIND[kind](entry.name) ? { value: parentPath + entry.name } : []
  })
}
