/*
 * A member that was started by hand (the peer) inherited variables and JVM flags from the shell that started it (the
 * caller). For a new server, they go into a file that the launcher reads, so that it has the same flags however it is
 * started. Companions are the files beside zoo.cfg, such as java.env.
 */

import { posix } from 'node:path'
import type { JoinerFile } from '../../../config/joiner/inputs.ts'
import { flagAssignment, flagFileName, type JvmEnv } from '../../../config/jvm-env.ts'
import { flagName } from '../../../config/launcher/flag-name.ts'
import { withoutDerived } from '../../../hosts/supervisor/caller-environment.ts'
import { escapeInQuotes, quoted } from '../../../support/shell-words.ts'
import { SERVICE_PATH } from '../generate/service.ts'
import { jvmOptions, type Peer } from './peer.ts'

const LOG_FLAG = /^-Dzookeeper\.log\.(dir|file)=/

export const usesZkServerScript = ({ launcher }: Peer): boolean => launcher!.endsWith('/zkServer.sh')

/**
 * The JVM flags in the member's `command` that the launcher alone (`plainCommand`) would not pass. A flag of the
 * launcher is kept if it overrides one of those: with the caller's -Xmx1g before the launcher's -Xmx2g, both are
 * returned, so that -Xmx2g still wins.
 */
export function callerFlags(command: readonly string[], plainCommand: readonly string[]): readonly string[] {
  const launcherFlags = new Set(jvmOptions(plainCommand))
  const flags = jvmOptions(command).filter((flag) => !LOG_FLAG.test(flag) && !/\s/.test(flag))
  const isOverriding = (flag: string, i: number): boolean =>
    flags.slice(0, i).some((earlier) => !launcherFlags.has(earlier) && flagName(earlier) === flagName(flag))
  return flags.filter((flag, i) => !launcherFlags.has(flag) || isOverriding(flag, i))
}

export function callerVariables(peer: Peer): ReadonlyMap<string, string> {
  const variables = new Map(Object.entries(withoutDerived(Object.fromEntries(peer.variables), peer.confDir.path)))
  // The new server may have another directory for its configuration.
  variables.delete('ZOOCFGDIR')

  const { java = '' } = peer
  const isOutsidePath = java.endsWith('/bin/java') && !SERVICE_PATH.includes(posix.dirname(java))
  if (isOutsidePath && !variables.has('JAVA_HOME')) variables.set('JAVA_HOME', posix.join(java, '../..'))
  return variables
}

/** Adds the caller's variables and flags to the file that zkServer.sh reads. */
export function withCallerEnvironment(
  companions: readonly JoinerFile[],
  peer: Peer | undefined,
  jvm: JvmEnv | null,
): readonly JoinerFile[] {
  if (peer?.byHand === undefined || !usesZkServerScript(peer)) return companions
  const name = flagFileName(jvm)
  const flags = callerFlags(peer.command, peer.byHand.plainCommand)
  const exports = [...callerVariables(peer)].map(([variable, value]) => `export ${variable}=${quoted(value)}\n`)
  if (flags.length + exports.length === 0) return companions

  const origin = `server ${peer.id} had from the shell that started it.\n`
  const variableLines = exports.length === 0 ? '' : `# The variables that ${origin}${exports.join('')}`
  const flagLines =
    flags.length === 0 ? '' : `\n# The flags that ${origin}${flagAssignment(jvm, escapeInQuotes(flags.join(' ')))}\n`
  const oldBytes = companions.find((file) => file.name === name)?.bytes ?? new Uint8Array()
  // The variables come first, because the file's own lines may use them.
  const bytes = Buffer.concat([Buffer.from(variableLines), oldBytes, Buffer.from(flagLines)])
  return [{ name, bytes, isPrivate: true }, ...companions.filter((file) => file.name !== name)]
}
