/*
 * The service of a new server whose peer, the member that is copied, was started by hand and has no unit. The
 * generated unit runs the peer's launcher, which is zkServer.sh or Kafka's start script.
 */

import { escapeInQuotes, quoted } from '../../../support/shell-words.ts'
import { type InstallPaths, quoteForUnit, SERVICE_PATH, UNIT_DIRECTORY } from '../generate/service.ts'
import { rendered } from '../generate/templates.ts'
import { callerVariables, usesZkServerScript } from './caller-environment.ts'
import type { ByHand, Peer, PeerFile } from './peer.ts'

type Target = Required<Pick<InstallPaths, 'id' | 'confDir' | 'configName' | 'dataDir' | 'logDir' | 'unit'>>

/** The unit, and any file that it reads. */
export function byHandFiles(peer: Peer, byHand: ByHand, target: Target): readonly PeerFile[] {
  const { id, dataDir, logDir, unit } = target
  const launch = usesZkServerScript(peer) ? zkServerLaunch(peer, target) : kafkaLaunch(peer, target)
  const text = rendered('config/by-hand.service', {
    id,
    dataDir: quoteForUnit(dataDir),
    logDir: quoteForUnit(logDir),
    user: peer.user,
    environment: launch.environment,
    workingDirectory: peer.cwd.replaceAll('%', '%%'),
    command: launch.command.map(quoteForUnit).join(' '),
    openFiles: byHand.openFiles,
  })
  return [rootOwnedFile('unit', `${UNIT_DIRECTORY}/${unit}`, '644', text), ...launch.files]
}

/** The parts of the service that depend on the launcher. */
interface Launch {
  readonly command: readonly string[]
  /** The line of the unit that sets the environment. */
  readonly environment: string
  readonly files: readonly PeerFile[]
}

function zkServerLaunch(peer: Peer, { confDir, configName }: Target): Launch {
  return {
    command: [peer.launcher!, 'start-foreground', `${confDir}/${configName}`],
    environment: `Environment=${quoteForUnit(`ZOOCFGDIR=${confDir}`)}`,
    files: [],
  }
}

/** Kafka's launcher reads no file with variables, so systemd supplies them. */
function kafkaLaunch(peer: Peer, { confDir, configName, unit }: Target): Launch {
  const variableFile = `${UNIT_DIRECTORY}/${unit}.d/variables`
  const variables = [...callerVariables(peer)].map(([name, value]) => `${name}="${escapeInQuotes(value)}"\n`)
  return {
    command: [peer.launcher!, `${confDir}/${configName}`],
    environment: `EnvironmentFile=${variableFile}`,
    files: [rootOwnedFile('variable-file', variableFile, '640', variables.join(''))],
  }
}

function rootOwnedFile(role: PeerFile['role'], path: string, mode: string, content: string): PeerFile {
  // The text of a PeerFile has one character per byte.
  return { role, path, mode, owner: 'root', group: 'root', text: Buffer.from(content).toString('latin1') }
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
