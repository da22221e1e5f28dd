/*
 * The service of a new server whose peers were started by hand. What they got from the caller's environment goes into a
 * file that the launcher reads, so that the server has the same flags however it is started.
 */
import { posix } from 'node:path'
import type { JoinerFile } from '../../../config/joiner/joiner.ts'
import { flagAssignment, flagFileName, type JvmEnv } from '../../../config/jvm-env.ts'
import { flagName } from '../../../config/launcher/flag-name.ts'
import { escapeInQuotes, quoted } from '../../../support/shell-words.ts'
import { type InstallPaths, quoteForUnit, SERVICE_PATH, UNIT_DIRECTORY } from '../generate/service.ts'
import { rendered } from '../generate/templates.ts'
import { type ByHand, jvmOptions, type Peer, type PeerFile } from './peer.ts'

type Target = Required<Pick<InstallPaths, 'id' | 'confDir' | 'configName' | 'dataDir' | 'logDir' | 'unit'>>

/** The launcher derives these from its arguments. */
const DERIVED_VARIABLES = ['ZOOCFG', 'ZOOCFGDIR', 'ZOOBINDIR', 'ZOOMAIN']
const RELATIVE_TO_BIN = /(^|\/)bin\/\.\.\//
const LOG_FLAG = /^-Dzookeeper\.log\.(dir|file)=/

const usesZkServerScript = ({ launcher }: Peer): boolean => launcher!.endsWith('/zkServer.sh')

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

function callerVariables(peer: Peer): ReadonlyMap<string, string> {
  const variables = new Map([...peer.variables].filter(([name]) => !DERIVED_VARIABLES.includes(name)))
  // The launcher has added its own entries to the class path.
  const isFromLauncher = (entry: string): boolean => RELATIVE_TO_BIN.test(entry) || entry === peer.confDir.path
  const classPath = (variables.get('CLASSPATH') ?? '')
    .split(':')
    .filter((entry) => entry !== '' && !isFromLauncher(entry))
  if (classPath.length === 0) variables.delete('CLASSPATH')
  else variables.set('CLASSPATH', classPath.join(':'))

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

/** Kafka's launcher reads no file, so its unit has one with the variables. */
export function byHandFiles(peer: Peer, { openFiles }: ByHand, target: Target): readonly PeerFile[] {
  const { id, confDir, configName, dataDir, logDir, unit } = target
  const variableFile = `${UNIT_DIRECTORY}/${unit}.d/variables`
  const command = [
    peer.launcher!,
    ...(usesZkServerScript(peer) ? ['start-foreground'] : []),
    `${confDir}/${configName}`,
  ]
  const text = rendered('config/by-hand.service', {
    id,
    dataDir: quoteForUnit(dataDir),
    logDir: quoteForUnit(logDir),
    user: peer.user,
    environment: usesZkServerScript(peer)
      ? `Environment=${quoteForUnit(`ZOOCFGDIR=${confDir}`)}`
      : `EnvironmentFile=${variableFile}`,
    workingDirectory: peer.cwd.replaceAll('%', '%%'),
    command: command.map(quoteForUnit).join(' '),
    openFiles,
  })
  // The text of a PeerFile has one character per byte.
  const file = (role: PeerFile['role'], path: string, mode: string, content: string): PeerFile => {
    return { role, path, mode, owner: 'root', group: 'root', text: Buffer.from(content).toString('latin1') }
  }
  const unitFile = file('unit', `${UNIT_DIRECTORY}/${unit}`, '644', text)
  if (usesZkServerScript(peer)) return [unitFile]
  const variables = [...callerVariables(peer)].map(([name, value]) => `${name}="${escapeInQuotes(value)}"\n`)
  return [unitFile, file('variable-file', variableFile, '640', variables.join(''))]
}

/** The commands that stop and start the server without its unit. Undefined if the launcher cannot stop one server. */
export function byHandCommands(peer: Peer, { confDir, configName }: Target): InstallPaths['commands'] {
  if (peer.byHand === undefined || !usesZkServerScript(peer)) return undefined
  const variables = [`PATH=${SERVICE_PATH.join(':')}`, `USER=${peer.user}`, `ZOOCFGDIR=${confDir}`]
  const run = (verb: string): string => {
    const words = ['runuser', '-u', peer.user, '--', 'env', '-i', ...variables, peer.launcher!, verb]
    return `cd ${quoted(peer.cwd)} || cd /; ${[...words, `${confDir}/${configName}`].map(quoted).join(' ')}`
  }
  return { start: run('start'), stop: run('stop') }
}
