/* The targets of "znode cp" that cp(1) would read in another way. */

import { basename } from 'node:path'
import type { Connection } from '../../../change/znodes/connection.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { statOf } from '../../../support/file-status.ts'
import { call } from '../../../support/shell-words.ts'
import { warn } from '../../../support/warn.ts'
import { parentPath } from '../../../support/znode-path.ts'
import { VALUE_FILE } from './layout.ts'
import { ENDS_WITH_SLASH_OR_DOTS, inside, type Location } from './locations.ts'

/** The two arguments, as they were typed. */
export type TypedPaths = Readonly<Record<'source' | 'target', string>>

type Copy = Readonly<Record<'source' | 'target', Location>> & { readonly typed: TypedPaths }

const statAt = (connection: Connection, path: string) =>
  connection.read((session) => session.exists(connection.real(path)))

/** A backup to /var/backups/zk must not end up inside ZooKeeper. Throws `refused`. */
export async function refuseAmbiguousTarget(connection: Connection, { target, typed }: Copy): Promise<void> {
  const parent = parentPath(target.path)
  const mayBeLocal = typed.target.startsWith('/') && parent !== '/' && statOf(parent)?.isDirectory()
  if (!mayBeLocal || (await statAt(connection, parent)) !== null) return
  // Beside a zk: prefix, a plain path would be local.
  const source = typed.source.startsWith('/') ? `zk:${typed.source}` : typed.source
  throw new ZkopsError('refused', `${typed.target} is ambiguous: ${parent} is a local directory, and not a znode`, {
    hint: `For the local path, write ${call(`file:${typed.target}`)}. For a znode, write ${call(source, `zk:${typed.target}`)}`,
  })
}

/** A file goes below a znode that has children, as it goes into a directory. */
export async function uploadTarget(connection: Connection, { source, target, typed }: Copy): Promise<Location> {
  const isNamedFile = statOf(source.path)?.isFile() && basename(source.path) !== VALUE_FILE
  if (!isNamedFile || ENDS_WITH_SLASH_OR_DOTS.test(typed.target)) return target
  if (!(await statAt(connection, target.path))?.numChildren) return target
  const child = inside(target, source)
  warn(
    `${target.path} has children, so the file is copied to ${child.path}. To replace its own value, use "zkops set" with --file.`,
  )
  return child
}
