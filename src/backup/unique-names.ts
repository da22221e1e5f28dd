/* Ids and names that concurrent writers of a repository can choose without coordination. */

import { randomBytes } from 'node:crypto'

export const randomId = (): string => randomBytes(8).toString('hex')

/** Returns a unique name that sorts chronologically. */
export const timestampedName = (timeMs = Date.now()): string =>
  `${new Date(timeMs).toISOString().replace(/[-:.]/g, '')}-${randomId()}`
