import { stat } from 'node:fs/promises'

const JUST_NOW_MS = 5000

/** Whether the file changed in the last few seconds. */
export async function isRecentlyModified(file: string): Promise<boolean> {
  const found = await stat(file).catch(() => undefined)
  return found?.isFile() === true && Math.abs(Date.now() - found.mtimeMs) < JUST_NOW_MS
}
