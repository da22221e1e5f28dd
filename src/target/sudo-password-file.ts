/*
 * The password of --sudo-password-file. A scheduled job would repeat a wrong one until the account is locked, so a
 * rejection is remembered until the file changes. The record has the time of the file, and nothing of its content.
 */
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isWorldReadable } from '../config/files/read-by-others.ts'
import { passwordIn } from '../ensemble/inventory/password.ts'
import { attempt } from '../support/errors.ts'
import { stateDirectory } from '../support/state-directory.ts'
import type { RejectionMemory, SudoPasswordSource } from '../support/sudo-password.ts'
import { warn } from '../support/warn.ts'

/** Throws `input.*` for a file that cannot be read. */
export function fileSource(file: string): SudoPasswordSource {
  const memory = memoryOf(file)
  const password = passwordIn(file)
  if (isWorldReadable(file)) warn(`${file} has the password for sudo, and is readable by all users.`)
  return { origin: `in ${file}`, read: async () => password, memory }
}

/** Undefined for a pipe. */
function memoryOf(file: string): RejectionMemory | undefined {
  const status = attempt(() => statSync(file, { bigint: true }))
  if (!status?.isFile()) return undefined
  const record = join(stateDirectory('sudo-rejections'), `${status.dev}-${status.ino}-${status.mtimeNs}`)
  return {
    rejectedOn: () => attempt(() => readFileSync(record, 'utf8')),
    record(host) {
      // Without a writable state directory, the rejection still ends the attempts of this run.
      attempt(() => {
        mkdirSync(dirname(record), { recursive: true, mode: 0o700 })
        writeFileSync(record, host, { mode: 0o600 })
      })
    },
  }
}
