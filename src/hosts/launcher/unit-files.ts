/*
 * Reads the files that define the environment of a systemd unit, in ascending order of precedence. A file is the
 * unit's own (`isOwn`) if zkops may edit it, provided that nothing else reads it (readers.ts).
 */

import { posix } from 'node:path'
import type { Unit } from '../installation/model.ts'
import type { HostRoute } from '../supervisor/command.ts'
import type { FlagFile } from './launcher.ts'
import { readText } from './read-text.ts'
import { dropInOf, type UnitFiles } from './service.ts'

type UnreadFile = Omit<FlagFile, 'text'>

/** A pattern of file names, the system-wide file, or a file that is generated at run time. */
const UNEDITABLE_ENVIRONMENT = /[*?]|^\/etc\/environment$|^\/run\//

/** Missing files are left out, except for the drop-in of zkops, which an edit may create. */
export async function readUnitFiles(unit: Unit, route: HostRoute, signal: AbortSignal): Promise<UnitFiles> {
  const { name, environmentFiles } = unit
  const candidates = [
    ...definitionPaths(unit).map((path) => describeDefinition(name, path)),
    ...environmentFiles.map(describeEnvironmentFile),
  ]
  const files = await Promise.all(
    candidates.map(async (file) => ({ ...file, text: await readText(route, file.path, signal) })),
  )
  return { name, files: files.filter(({ path, text }) => text !== null || path === dropInOf(name)) }
}

/** The unit file, and then its drop-ins in the order of their names, as systemd applies them. */
function definitionPaths({ name, files: [mainFile, ...existingDropIns] }: Unit): readonly string[] {
  const dropIns = [...new Set([...existingDropIns, dropInOf(name)])]
  dropIns.sort((a, b) => (posix.basename(a) < posix.basename(b) ? -1 : 1))
  return [mainFile!, ...dropIns]
}

function describeDefinition(unit: string, path: string): UnreadFile {
  return { path, syntax: 'unit', isOwn: path.startsWith('/etc/') && belongsTo(unit, path) }
}

function describeEnvironmentFile(path: string): UnreadFile {
  return { path, syntax: 'environment', isOwn: !UNEDITABLE_ENVIRONMENT.test(path) }
}

/** Whether a path is the file of this unit or one of its drop-ins, as opposed to a template or another unit. */
const belongsTo = (unit: string, path: string): boolean =>
  posix.basename(path) === unit || posix.basename(posix.dirname(path)) === `${unit}.d`
