/* Finds the cron jobs and systemd timers among the generated files, and prepares them for installation. */

import { posix } from 'node:path'
import { ownerLibrary } from '../../../../hosts/run-script.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import type { NewFile } from '../files.ts'
import { rendered } from '../templates.ts'

/** Names are relative to the output directory. A cron file is DIRECTORY/zkops-JOB, without an extension. */
const CRON_FILE = /^[^/]+\/zkops-[\w-]+$/
const TIMER_FILE = /\/zkops-[\w-]+\.timer$/
const SERVICE_FILE = /\/zkops-[\w-]+\.service$/
const USER_OR_MAIL_ADDRESS = /^\w[\w.+-]*(@\w[\w.-]*)?$/
const AFTER_HEADER_COMMENT = /^(?=[^#\n])/m

export const SCRIPT = 'install-job.sh'
const DEFAULT_RECIPIENT = 'root'

export const isCronFile = ({ name }: NewFile): boolean => CRON_FILE.test(name)
/** A service counts as a job only if no timer starts it. */
export function jobsIn(files: readonly NewFile[]): readonly NewFile[] {
  const hasTimer = (service: string): boolean => files.some(({ name }) => name === service.replace(/service$/, 'timer'))
  const isUnit = ({ name }: NewFile): boolean => TIMER_FILE.test(name) || (SERVICE_FILE.test(name) && !hasTimer(name))
  return files.filter((file) => isCronFile(file) || isUnit(file))
}

/** Adds the recipient to every cron file, and the install script to every directory with a job. Throws `usage`. */
export function withJobInstallers(files: readonly NewFile[], mailTo: string | undefined): readonly NewFile[] {
  if (mailTo !== undefined) checkRecipients(mailTo, files)
  const directories = new Set(jobsIn(files).map(({ name }) => posix.dirname(name)))
  return [
    ...files.map((file) => (isCronFile(file) ? { ...file, text: withRecipient(file.text, mailTo) } : file)),
    ...[...directories].map((directory) => ({
      name: `${directory}/${SCRIPT}`,
      text: rendered(`cron/${SCRIPT}`, { functions: ownerLibrary().trimEnd() }),
    })),
  ]
}

function checkRecipients(mailTo: string, files: readonly NewFile[]): void {
  if (!files.some(isCronFile)) throw new ZkopsError('usage', '--mail-to requires --with cron or prometheus')
  if (mailTo.split(/, */).every((address) => USER_OR_MAIL_ADDRESS.test(address))) return
  throw new ZkopsError(
    'usage',
    `invalid --mail-to "${mailTo}": expected user names or mail addresses, separated by commas`,
  )
}

/** The line is inserted here so that ejected templates get it too. A recipient in a template replaces the default. */
function withRecipient(text: string, mailTo: string | undefined): string {
  const line = `MAILTO=${mailTo?.replaceAll(' ', '') ?? DEFAULT_RECIPIENT}`
  if (!/^MAILTO=/m.test(text)) return text.replace(AFTER_HEADER_COMMENT, `${line}\n`)
  return mailTo === undefined ? text : text.replace(/^MAILTO=.*/m, line)
}
