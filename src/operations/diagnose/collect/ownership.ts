/* Finds the data files that the server's user cannot access, using the directory listing in a bundle. */

export interface ForeignFile {
  readonly path: string
  readonly owner: string
  readonly needs: 'read' | 'write'
}

interface Entry {
  readonly path: string
  readonly mode: string
  readonly owner: string
  readonly group: string
}

/** A line of "ls -l". A plus sign after the mode marks an ACL, which may grant anything, so such lines do not match. */
const ENTRY = /^([-d][-rwxsStT]{9})\.? +\d+ (\S+) +(\S+) .* (\S+)$/
const DATA_FILE_NAME = /^(?:version-2|myid|(?:log|snapshot)\.[0-9a-f]+(?:\.\w+)?|(?:current|accepted)Epoch)$/

/** `owner` is the owner of dataDir. Bundles of earlier releases lack it, so the owner of version-2 is used. */
export function foreignFiles(
  listing: string,
  owner: string | undefined,
): { user: string; files: readonly ForeignFile[] } {
  const entries = entriesOf(listing)
  const user = owner ?? entries.find(({ path }) => path.endsWith('/version-2'))?.owner ?? 'root'
  if (user === 'root') return { user, files: [] }
  const files = entries.flatMap(({ path, mode, owner, group }): ForeignFile[] => {
    // The user's groups are unknown, but no service account is in the group root.
    const granted = group === 'root' ? mode.slice(7) : mode.slice(4)
    const needs = mode.startsWith('d') ? 'write' : 'read'
    return owner === user || granted.includes(needs[0]!) ? [] : [{ path, owner, needs }]
  })
  return { user, files }
}

function entriesOf(listing: string): readonly Entry[] {
  let directory = ''
  return listing.split('\n').flatMap((line) => {
    if (line.startsWith('/') && line.endsWith(':')) directory = line.slice(0, -1)
    const [, mode, owner, group, name = ''] = ENTRY.exec(line.slice(0, 400)) ?? []
    return DATA_FILE_NAME.test(name)
      ? [{ path: `${directory}/${name}`, mode: mode!, owner: owner!, group: group! }]
      : []
  })
}
