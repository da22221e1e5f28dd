/* The command to run after each finding from the logs. */
import { nearestRelease } from '../../config/release.ts'
import { type CommandTarget, memberCommand } from '../../ensemble/member-command.ts'
import { REPAIR_A_POD } from '../../net/platform/model.ts'
import { quoted } from '../../support/shell-words.ts'
import { isDataFault, type Problem } from './problem.ts'
import type { DiagnosisFinding } from './result.ts'

/** Suggests a command that checks the server address from the client's host. */
export function nextForClient({ code, shown: { subject, clientFault } }: Problem): string | undefined {
  const connect = subject?.replace(/\/.*(?=:\d+$)/, '')
  if (
    clientFault !== undefined &&
    connect !== undefined &&
    /^[\w.,:-]+:\d+$/.test(connect) &&
    !/tls|sasl|protocol/.test(code)
  )
    return `zkops health check --connect ${connect}`
  return code.startsWith('server.') ? undefined : `zkops explain ${code}`
}

/** Paths in the command refer to the server's host and are taken from its log. */
export function nextCommand({ code, shown, recovery, suspect, variant }: Problem): string {
  const { config: logged, version, dataDir, dataLogDir } = suspect ?? shown.member
  // A relative path works only in the server's working directory.
  const config = logged?.startsWith('/') ? logged : undefined
  const target = config ?? dataDir
  const explain = `zkops explain ${code}`
  if (target === undefined || /unknown-|log-flood|thread-limit|foreign|client-on|client-mismatch/.test(code))
    return explain
  // Checking the files does not help with a fault of the JVM or its start script.
  if (shown.advice !== undefined && /start-failed|out-of-memory/.test(code)) return explain
  const release = (flag: string): string => (nearestRelease(version ?? '') !== undefined ? ` ${flag} ${version}` : '')
  const logDir =
    target === dataDir && dataLogDir !== undefined && dataLogDir !== dataDir ? ` --log-dir ${quoted(dataLogDir)}` : ''
  if (/data\.config|duplicate-id|bind-failed|loopback-bind/.test(code) && config !== undefined)
    return `zkops config lint ${quoted(config)} --check-files${release('--zookeeper')}`
  if (code === 'data.config') return explain
  if (isDataFault(code) || code === 'diagnose.fatal-error') {
    const history = code === 'data.digest-mismatch' ? ' --check-history' : ''
    return `zkops data doctor ${quoted(target)}${logDir}${release('--server')}${history}`
  }
  if (code === 'diagnose.out-of-memory' && dataDir !== undefined) return `zkops snapshot du ${quoted(dataDir)}`
  if (config === undefined) return explain
  if (code === 'diagnose.peer-unresolved')
    return `zkops config lint ${quoted(config)} --resolve${release('--zookeeper')}`
  const live = recovery === undefined && variant !== 'left' ? LIVE_COMMANDS[code] : 'health check'
  return `zkops ${live ?? 'health check'} --config ${quoted(config)}`
}

const LIVE_COMMANDS: Readonly<Record<string, string>> = {
  'diagnose.connection-limit': 'ensemble connections',
  'diagnose.election-loop': 'health network',
  'diagnose.isolated': 'health network',
  'diagnose.peer-unreachable': 'health network',
  'diagnose.sync-timeout': 'health network',
  'diagnose.tls': 'health certs',
}

/** Replaces a next command that has just run, or that needs zkops inside one of these members' containers. */
export function withUsefulNext(
  finding: DiagnosisFinding,
  hasChecked: boolean,
  containers: ReadonlyMap<number, string>,
  ensemble: string | undefined,
): DiagnosisFinding {
  const { nextHost, next, ...rest } = finding
  const repairsFiles = isDataFault(finding.code) && finding.severity === 'error' && !finding.recovered
  if (repairsFiles && containers.get(Number(finding.member)) === 'kubectl') return { ...rest, next: REPAIR_A_POD }
  // With the inventory of a collection, the paths are tested from every member.
  if (ensemble !== undefined && next?.startsWith('zkops health network'))
    return { ...rest, next: `zkops health network --ensemble ${quoted(ensemble)}` }
  const hasRun = hasChecked && next?.startsWith('zkops health check --config')
  return hasRun || [...containers.keys()].some((id) => nextHost === `server ${id}`)
    ? { ...rest, next: `zkops explain ${finding.code}` }
    : finding
}

/** The faults for which `data repair` selects a remedy. */
const REPAIRABLE = /^log\.|^data\.(epoch-|no-snapshot|no-valid-snapshot|snapshot-|acl-missing|mixed)/
const FILE_COMMAND = /zkops (data (?:repair(?: --remedy [\w.-]*\w)?|seed|init|purge)|epoch repair)/g

/** Completes the commands that change the files of the finding's member, if this machine can run them. */
export function withMemberCommands(finding: DiagnosisFinding, target: CommandTarget | undefined): DiagnosisFinding {
  const { source, code, severity, recovered, member, remedy } = finding
  const complete = (command: string): string | undefined =>
    memberCommand(command === 'data purge' ? `${command} --keep 3` : command, target, Number(member))
  const repair = complete('data repair')
  // The health check prints complete commands, and those of the doctor refer to local files.
  if (repair === undefined || (source !== 'log' && source !== 'host')) return finding
  const advice = remedy
    ?.replace(FILE_COMMAND, (_, command) => `"${complete(command)}"`)
    .replace('whose --connect checks', 'which checks')
  const completed = advice === undefined ? finding : { ...finding, remedy: advice }
  const { nextHost: _, ...local } = completed
  return REPAIRABLE.test(code) && severity === 'error' && !recovered ? { ...local, next: repair } : completed
}
