/* The generated checks run without zkops.yaml, so they get its thresholds, timeout and credentials as flags. */

import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import { addressFlags } from '../../../../config/inventory/target.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { call } from '../../../../support/shell-words.ts'
import type { NewFile } from '../files.ts'
import type { JobInputs } from './extra.ts'
import { credentialArgs, PLAIN_WORD } from './job-credentials.ts'

/**
 * Matches a shell command such as `zkops health check --connect zk1:2181`, and captures "connect" or "config". Also
 * matches the argument list of a container, `"health", "check"`, and then captures nothing.
 */
const CHECK_COMMAND = /zkops health (?:check|certs) --(connect|config) \S+|"health", "check"/
/** A check of hung members takes several timeouts. */
const TIMEOUTS_PER_RUN = 6

/**
 * Adds the inventory's flags to each health check in a rendered file. Editing the text also covers ejected templates,
 * the user's own copies. Throws `usage`.
 */
export function withCheckFlags(file: NewFile, inputs: JobInputs): NewFile {
  const { inventory, name } = inputs
  const form = checkFormIn(file)
  if (inventory === undefined || form === undefined) return file

  const credentials = needsCredentials(file, form) ? credentialArgs(inventory, name) : []
  const timeout = inventory.timeoutMs === null ? [] : ['--timeout', `${inventory.timeoutMs}ms`]
  const thresholds = file.job === 'zkops-certs' ? expiryArgs(inventory) : thresholdArgs(inventory)
  const args = [...credentials, ...timeout, ...thresholds]
  const address = hostAddressArgs(form, inventory)
  // The parameters of an address are safe inside quotes, for both the shell and systemd.
  requirePlainWords([...address.flatMap((word) => word.split(/[?&]/)), ...args])

  let text = withoutOverriddenThreshold(file.text, inventory)
  text = withArguments(text, form, address, args)
  text = withTimeLimit(text, inventory.timeoutMs ?? 0)
  // A dynamic user of systemd cannot be given access to a file.
  const needsFileAccess = credentials.length > 0 || address.length > 0
  if (needsFileAccess) text = text.replace(/^DynamicUser=yes$/m, 'User=zkops')
  return { ...file, text }
}

/** A check is a shell command with --connect or with --config, or the argument list of a container. */
type CheckForm = 'connect' | 'config' | 'argument-list'

/** Undefined if the file runs no check. The alert rules only mention the command. */
function checkFormIn({ name, text }: NewFile): CheckForm | undefined {
  const match = CHECK_COMMAND.exec(text)
  if (match === null || name.endsWith('alerts.yml')) return undefined
  const [, targetFlag] = match
  return targetFlag === 'connect' || targetFlag === 'config' ? targetFlag : 'argument-list'
}

/** The credential files are on this machine. The check of a member's own disks, which has --config, needs no login. */
function needsCredentials(file: NewFile, form: CheckForm): boolean {
  return !file.name.startsWith('kubernetes/') && form !== 'config'
}

/** An address such as ssh://HOST may be the only way to the client ports, and it also finds members added later. */
function hostAddressArgs(form: CheckForm, { source }: TargetBase): readonly string[] {
  if (form !== 'connect' || source.kind !== 'host') return []
  // A job runs as another user, whose contexts may have other names.
  return addressFlags({ ...source, address: source.typedAddress ?? source.address })
}

/** The inventory's threshold for the age of backups replaces the template's default. */
function withoutOverriddenThreshold(text: string, { thresholds }: TargetBase): string {
  if (thresholds['backup-age']?.warn === undefined) return text
  return text.replace(/ --warn backup-age=\S+/, '')
}

/** Appends `args` to every check. Unless `address` is empty, it replaces the target of the check. */
function withArguments(text: string, form: CheckForm, address: readonly string[], args: readonly string[]): string {
  const suffix = args.map((arg) => (form === 'argument-list' ? `, "${arg}"` : ` ${arg}`)).join('')
  return text.replace(new RegExp(CHECK_COMMAND, 'g'), (original) => {
    const check = address.length === 0 ? original : original.replace(/--connect \S+/, () => call(...address))
    return check + suffix
  })
}

function requirePlainWords(args: readonly string[]): void {
  const unsafeArg = args.find((arg) => !PLAIN_WORD.test(arg))
  if (unsafeArg === undefined) return
  const expected = 'letters, digits and . / : _ @ + = , -'
  throw new ZkopsError('usage', `cannot use "${unsafeArg}" of zkops.yaml in a job: expected ${expected}`)
}

/** Raises the time limit of a systemd service or an Icinga command, so that a check with this timeout can finish. */
function withTimeLimit(text: string, timeoutMs: number): string {
  const seconds = Math.ceil((TIMEOUTS_PER_RUN * timeoutMs) / 1000)
  // The number in "TimeoutStartSec=60" (systemd) or "timeout = 60s" (Icinga).
  const timeLimit = /(?<=TimeoutStartSec=)\d+$|(?<=timeout = )\d+(?=s$)/m
  return text.replace(timeLimit, (limit) => String(Math.max(Number(limit), seconds)))
}

/** The thresholds of certificate-expiry as flags of "health certs". A plain number counts days. */
function expiryArgs({ thresholds }: TargetBase): readonly string[] {
  return Object.entries(thresholds['certificate-expiry'] ?? {}).flatMap(([level, value]) => {
    const text = value === null || value === 'off' ? '0' : String(value).replaceAll(' ', '')
    return [`--${level}-before`, /^[\d.]+$/.test(text) ? `${text}d` : text]
  })
}

/**
 * Returns arguments such as `--warn RULE=80`. The canary thresholds belong to "health canary", and are omitted. cron
 * and systemd interpret a percent sign, and a threshold means the same without it.
 */
function thresholdArgs({ thresholds }: TargetBase): readonly string[] {
  return Object.entries(thresholds)
    .filter(([rule]) => !rule.startsWith('canary-'))
    .flatMap(([rule, levels]) =>
      Object.entries(levels).flatMap(([level, value]) => [
        `--${level}`,
        `${rule}=${value ?? 'off'}`.replaceAll(/[%\s]/g, ''),
      ]),
    )
}
