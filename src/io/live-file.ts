import { stat } from 'node:fs/promises'

const RECENT_MS = 5000

/** Whether the file changed in the last few seconds. */
export async function isRecentlyModified(file: string): Promise<boolean> {
  const found = await stat(file).catch(() => undefined)
  return found?.isFile() === true && Math.abs(Date.now() - found.mtimeMs) < RECENT_MS
}
