/* The generated checks run without zkops.yaml, so they get its thresholds, timeout and credentials as flags. */

import { credentialFlags, type PortOptions } from '../../../../config/inventory/credentials.ts'
import type { InventoryAdmin } from '../../../../config/inventory/inventory.ts'
import type { TargetBase } from '../../../../config/inventory/target.ts'
import { addressFlags } from '../../../../config/inventory/target.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import { warn } from '../../../../support/warn.ts'
import type { NewFile } from '../files.ts'
import type { ExtraInputs } from './extra.ts'

/** TLS is enabled only by a flag with a value, so empty TLS settings name the CA certificates of the system. */
const SYSTEM_CAS = '/etc/ssl/certs/ca-certificates.crt'
/**
 * Matches a shell command such as `zkops health check --connect zk1:2181`, and captures "connect" or "config". Also
 * matches the argument list of a container, `"health", "check"`, and then captures nothing.
 */
const CHECK_COMMAND = /zkops health check --(connect|config) \S+|"health", "check"/
const PLAIN_WORD = /^[\p{L}\w./:@+=,-]+$/u
/** A check of hung members takes several timeouts. */
const TIMEOUTS_PER_RUN = 6

/**
 * Adds the inventory's flags to each health check in a rendered file. Editing the text also covers ejected templates,
 * the user's own copies. The alert rules only mention the command, so they are skipped. Throws `usage`.
 */
export function withCheckFlags(file: NewFile, { inventory, name, members }: ExtraInputs): NewFile {
  const [command, targetFlag] = CHECK_COMMAND.exec(file.text) ?? []
  if (inventory === undefined || command === undefined || file.name.endsWith('alerts.yml')) return file

  // The credential files are on this machine. A member needs a copy only if it has no plaintext port.
  const runsInPod = file.name.startsWith('kubernetes/')
  const usesOwnPlaintextPort = targetFlag === 'config' && members[0]!.line.client !== null
  const credentials = runsInPod || usesOwnPlaintextPort ? [] : credentialArgs(inventory, `/etc/zkops/${name}`)
  const timeout = inventory.timeoutMs === null ? [] : ['--timeout', `${inventory.timeoutMs}ms`]
  const args = [...credentials, ...timeout, ...thresholdArgs(inventory)]
  // The client ports may be reachable only through the address, and that also finds later members.
  const address = targetFlag === 'connect' && inventory.source.kind === 'host' ? addressFlags(inventory.source) : []
  requirePlainWords([...address, ...args])

  let { text } = file
  // The inventory's threshold replaces the template's default.
  if (inventory.thresholds['backup-age']?.warn !== undefined) text = text.replace(/ --warn backup-age=\S+/, '')

  const isArgumentList = targetFlag === undefined
  const addedFlags = args.map((arg) => (isArgumentList ? `, "${arg}"` : ` ${arg}`)).join('')
  const withFlags = (original: string): string => {
    const check = address.length === 0 ? original : `zkops health check ${address.join(' ')}`
    return check + addedFlags
  }
  text = text.replace(new RegExp(CHECK_COMMAND, 'g'), withFlags)
  text = withTimeLimit(text, inventory.timeoutMs ?? 0)

  // A dynamic user cannot be given access to a file.
  if (credentials.length + address.length > 0) text = text.replace(/^DynamicUser=yes$/m, 'User=zkops')
  return { ...file, text }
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

function credentialArgs(inventory: TargetBase, pathPrefix: string): readonly string[] {
  const admin = inventory.admin && portOptions(inventory.admin, `${pathPrefix}.admin-password`)
  const flags = credentialFlags({ ...portOptions(inventory, `${pathPrefix}.password`), jaas: inventory.jaas, admin })
  // The job formats have no common quoting, so a job reads a copy of a file whose path needs it.
  const needsCopy = (value: string): boolean => value.startsWith('/') && !PLAIN_WORD.test(value)
  return Object.entries(flags).flatMap(([flag, value]) => {
    if (!value) return []
    return [`--${flag}`, needsCopy(value) ? `${pathPrefix}.${flag}` : value]
  })
}

/** A job does not have the operator's variables, so it reads such a password from `passwordFile`. */
function portOptions({ auth: login, tls, clientConfig }: InventoryAdmin, passwordFile: string): PortOptions {
  const auth = loginForJobs(login)
  const hasEmptyTls = tls !== null && clientConfig === undefined && Object.values(tls).every((value) => value === null)
  const defaultCa = hasEmptyTls ? SYSTEM_CAS : undefined
  const fileForVariable = auth?.passwordEnv ? passwordFile : undefined
  return {
    authUser: auth?.user,
    authScheme: auth?.scheme === 'digest' ? undefined : auth?.scheme,
    passwordFile: auth?.passwordFile ?? fileForVariable,
    tlsCa: tls?.ca ?? defaultCa,
    tlsCert: tls?.cert ?? undefined,
    tlsKey: tls?.key ?? undefined,
    tlsServername: tls?.servername ?? undefined,
    clientConfig,
  }
}

function loginForJobs(login: InventoryAdmin['auth']): InventoryAdmin['auth'] {
  if (!login?.user || PLAIN_WORD.test(login.user)) return login
  warn(`the jobs do not log in as "${login.user}", because that name would need quoting.`)
  return null
}
