/* Turns the system errors of a directory store into errors with advice. `root` is the directory of the repository. */

import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { isDiskFull } from '../../datadir/disk-full.ts'
import { fileError, systemErrorCode, writeFailure, ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'

const READ_HINTS: Readonly<Record<string, (root: string) => string>> = {
  EACCES: ownerHint,
  ENOTDIR: () =>
    'Pass the directory that contains repository.json to --repo. If it is in an archive, extract it first.',
}

export function toReadError(error: unknown, root: string, file: string): unknown {
  const failure = fileError(error, file)
  const hint = READ_HINTS[systemErrorCode(error) ?? '']?.(root)
  if (hint === undefined || !(failure instanceof ZkopsError)) return failure
  return new ZkopsError(failure.code, failure.message, { file, cause: error, hint })
}

export function toWriteError(error: unknown, root: string, file: string, verb: 'write' | 'delete'): unknown {
  const code = systemErrorCode(error)
  if (code === undefined || error instanceof ZkopsError || !/^E[A-Z]+$/.test(code)) return error
  const remedy = isDiskFull(error) ? 'Enlarge the volume or run "zkops backup expire"' : 'Fix the cause'
  const hint =
    code === 'EACCES' ? ownerHint(root) : `No stored backup is affected. ${remedy}, then run the command again.`
  // mkdir reports EEXIST if a file has the name of the directory, so that is explained as "not a directory".
  const reason = writeFailure(code === 'EEXIST' ? 'ENOTDIR' : code)
  return new ZkopsError('stopped.output', `cannot ${verb} ${file}: ${reason}`, { file, cause: error, hint })
}

export function notAnObject(file: string): ZkopsError {
  return new ZkopsError('stopped.output', `cannot write ${file}: a directory or a broken link has this name`, {
    file,
    hint: 'No stored backup is affected. Move that entry out of the repository, then run the command again.',
  })
}

function ownerHint(root: string): string {
  if (!existsSync(root)) {
    return `Run zkops as a user who may write to ${dirname(root)}, or have root create the directory for you: sudo install -d -m 700 -o ${process.geteuid?.()} ${quoted(root)}`
  }
  return `Run zkops as the owner of the repository. If some files have another owner, run as root: chown -R --reference=${quoted(root)} ${quoted(root)}`
}
