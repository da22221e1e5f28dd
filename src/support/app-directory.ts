/* The zkops directories under the home directory. In containers, the home directory is often missing or read-only. */
import { access, constants, mkdir } from 'node:fs/promises'
import { fileError, ZkopsError } from './errors.ts'

const CONTENTS = {
  XDG_STATE_HOME: 'journals, undo files and sandboxes',
  ZKOPS_CACHE: 'the ZooKeeper releases of sandboxes',
} as const

type Variable = keyof typeof CONTENTS

/** Creates the directory and checks that it is writable. Throws `input.*`. */
export async function createAppDirectory(directory: string, variable: Variable = 'XDG_STATE_HOME'): Promise<void> {
  try {
    await mkdir(directory, { recursive: true, ...(variable === 'XDG_STATE_HOME' ? { mode: 0o700 } : {}) })
    await access(directory, constants.W_OK)
  } catch (error) {
    throw appDirectoryError(error, directory, variable)
  }
}

/** Adds the purpose of the directory to the error, and a hint on how to relocate it. */
export function appDirectoryError(cause: unknown, directory: string, variable: Variable = 'XDG_STATE_HOME'): unknown {
  const error = fileError(cause, directory)
  if (!(error instanceof ZkopsError)) return error
  return new ZkopsError(error.code, `cannot use the directory for ${CONTENTS[variable]}: ${error.message}`, {
    file: directory,
    cause,
    hint: `Set ${variable} to a writable directory, and run the command again. In a container, use a volume that outlives it.`,
  })
}
