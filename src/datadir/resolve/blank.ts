/* Recognizes a path that has no sign of a server. It may be a wrong path or an unmounted volume, so no check passes on it. */
import { ZkopsError } from '../../support/errors.ts'
import type { Unknown } from './fact.ts'
import type { Layout } from './layout.ts'
import { hasData, storeAt } from './stores.ts'

export function isBlankDirectory(directory: string): boolean {
  const store = storeAt(directory)
  const hasVersionEntries = store.isVersioned && store.names.length > 0
  const hasFiles = hasData(store) || store.hasMyid || hasVersionEntries
  return !hasFiles && store.error === undefined
}

/** The directory of a new server is not blank if its configuration, its myid or an inventory identifies it. */
export function isBlank(layout: Layout | undefined): boolean {
  if (layout === undefined || layout.config.value !== null || layout.root !== undefined) return false
  return [layout.dataDir.value, layout.snapshots, layout.logs].every(isBlankDirectory)
}

const HINT = 'Check the path and its mount. For a server that has never run, pass its zoo.cfg with --config.'
const problem = (directory: string): string => `${directory} contains no snapshots, transaction logs or myid`

export function blankError(directory: string): ZkopsError {
  return new ZkopsError('input.no-snapshots', problem(directory), { file: directory, hint: HINT })
}

export function blankUnknown(directory: string): Unknown {
  return { fact: 'dataDir', why: problem(directory), flag: '--config', hint: HINT }
}
