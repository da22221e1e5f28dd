/* When root writes to a directory repository, new files are assigned to its owner, whose backups must keep working. */
import { lchown, stat } from 'node:fs/promises'

export type SetOwner = (path: string) => Promise<void>

/** Returns a function that assigns a new file or directory to the owner of `root`. It is a no-op for other users. */
export async function ownerSetterFor(root: string): Promise<SetOwner> {
  const owner = process.geteuid?.() === 0 ? await stat(root).catch(() => undefined) : undefined
  if (owner === undefined || owner.uid === 0) return async () => {}
  // Some mounts have fixed owners, and reject the change.
  return (path) => lchown(path, owner.uid, owner.gid).catch(() => {})
}
