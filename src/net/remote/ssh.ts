/*
 * Keeps zkops's ssh from becoming the master of a shared connection. A master also carries the user's later sessions,
 * which would end with it. With ControlMaster=no, ssh still uses a master that already exists.
 */
import { basename, delimiter, join } from 'node:path'
import { attempt } from '../../support/errors.ts'
import { readStart } from '../../support/file-status.ts'
import type { MemberCommand } from './command.ts'

/** The arguments to start the command with. An `exec` that configures sharing itself is left as it is. */
export function argumentsOf({ program, args }: Pick<MemberCommand, 'program' | 'args'>): readonly string[] {
  const isConfigured = args.slice(0, -1).some((word) => /Control(Master|Persist)/i.test(word))
  return basename(program) === 'ssh' && !isConfigured && isBinary(program) ? ['-o', 'ControlMaster=no', ...args] : args
}

/** A wrapper script with the same name may not accept options. */
function isBinary(program: string): boolean {
  const directories = program.includes('/') ? [''] : (process.env.PATH ?? '').split(delimiter)
  const start = directories.map((directory) => attempt(() => readStart(join(directory, program), 2))).find(Boolean)
  return start !== undefined && start.toString('latin1') !== '#!'
}
