/* Identifies the process that writes a journal or holds a lock. */

import { hostname } from 'node:os'
import {
  isOwnScope,
  isRunning,
  type ProcessIdentity,
  type ProcessScope,
  processIdentity,
  processScope,
} from '../../support/process-identity.ts'
import { userName } from '../../support/user.ts'

export interface JournalAuthor extends ProcessIdentity {
  readonly user: string
  readonly host: string
  /** Earlier releases and systems without /proc record none, so that only the host name identifies the machine. */
  readonly scope?: ProcessScope | undefined
}

/** Identifies the current process. */
export function journalAuthor(): JournalAuthor {
  const { pid, startedAt } = processIdentity(process.pid)!
  return { user: userName(), host: hostname(), pid, startedAt, scope: processScope() }
}

/** Undefined if the process ran where this one cannot see it: on another machine, in another boot or in a container. */
export function isAuthorRunning(author: JournalAuthor): boolean | undefined {
  const isVisible = author.host === hostname() && (!author.scope || isOwnScope(author.scope))
  return isVisible ? isRunning(author) : undefined
}

/** Whether the process ran under this host name, but before this boot or on another machine of that name. */
export function isFromOtherBoot({ host, scope }: JournalAuthor): boolean {
  return host === hostname() && Boolean(scope) && scope!.boot !== processScope()?.boot
}
