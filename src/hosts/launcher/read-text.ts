/* Reads the files that carry JVM flags from a member's host. They are decoded as Latin-1, which keeps every byte. */

import { NEEDS_ROOT } from '../../support/advice.ts'
import { ZkopsError } from '../../support/errors.ts'
import { memberHost } from '../member-host.ts'
import type { HostRoute } from '../supervisor/command.ts'

/** The user of `exec` may not read a file. */
export class DeniedRead extends ZkopsError {}

/** Null if the file is missing. Throws `stopped.command` and `refused.executor`. */
export async function readText({ executor }: HostRoute, path: string, signal: AbortSignal): Promise<string | null> {
  const bytes = await memberHost(executor.exec, executor, signal).read(path)
  if (bytes === 'missing') return null
  if (bytes !== 'denied') return bytes.toString('latin1')
  const hint = NEEDS_ROOT
  const message = `cannot read ${path} of server ${executor.id}: permission denied`
  throw new DeniedRead('stopped.command', message, { file: path, hint })
}
