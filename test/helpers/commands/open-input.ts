/* Opens paths as the commands do. */
import { type OpenTree, type OpenTreeOptions, openTree as openResolved } from '../../../src/datadir/read/open-tree.ts'
import { openInput, type TreeOptions } from '../../../src/input/open.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { type OfflineTree, openOfflineTree as openResolvedOffline } from '../../../src/znodes/offline.ts'

type Options = TreeOptions & Pick<OpenTreeOptions, 'focus'>

export async function openTree(options: Options): Promise<OpenTree> {
  return openResolved({ ...(await openInput(options, 'tree')), focus: options.focus })
}

export async function openOfflineTree(options: Options): Promise<OfflineTree> {
  return openResolvedOffline({ ...(await openInput(options, 'tree')), focus: options.focus })
}

export async function resolveLogPaths(logPaths: readonly string[]): Promise<readonly string[]> {
  const request = { logPaths, juteMaxbuffer: 0xfffff, signal: new AbortController().signal, progress: noProgress }
  return (await openInput(request, 'logs')).logPaths
}
