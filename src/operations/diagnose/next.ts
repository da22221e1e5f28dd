/* The reading command that examines a finding further. Only the recovery names commands that change a member. */
import { nearestRelease } from '../../config/release.ts'
import { memberCommand } from '../../ensemble/member-command.ts'
import { REPAIR_A_POD } from '../../net/platform/model.ts'
import { quoted } from '../../support/shell-words.ts'
import { isDataFault, type Problem } from './problem.ts'
import type { Evidence } from './recovery/evidence.ts'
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
  const release = nearestRelease(version ?? '') === undefined ? '' : ` --zookeeper ${version}`
  const logDir =
    target === dataDir && dataLogDir !== undefined && dataLogDir !== dataDir ? ` --log-dir ${quoted(dataLogDir)}` : ''
  if (/data\.config|duplicate-id|bind-failed|loopback-bind/.test(code) && config !== undefined)
    return `zkops config lint ${quoted(config)} --check-files${release}`
  if (code === 'data.config') return explain
  if (isDataFault(code) || code === 'diagnose.fatal-error') {
    const history = code === 'data.digest-mismatch' ? ' --check-history' : ''
    return `zkops data doctor ${quoted(target)}${logDir}${release}${history}`
  }
  if (code === 'diagnose.out-of-memory' && dataDir !== undefined) return `zkops snapshot du ${quoted(dataDir)}`
  if (config === undefined) return explain
  if (code === 'diagnose.peer-unresolved') return `zkops config lint ${quoted(config)} --resolve${release}`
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

const FILE_COMMAND = /zkops (data (?:repair(?: --remedy [\w.-]*\w)?|seed|init|purge)|epoch repair)(?! --)/g

/** Completes the commands of a finding for this machine. */
export function withLocalCommands(
  finding: DiagnosisFinding,
  { collected, hosts, bundleFlags, present }: Evidence,
): DiagnosisFinding {
  const { nextHost, ...local } = finding
  const { code, source, member, next = '' } = finding
  const complete = (command: string): string | undefined =>
    memberCommand(command === 'data purge' ? `${command} --keep 3` : command, collected, Number(member ?? 0))
  if (local.remedy && complete('') && (source === 'log' || source === 'host'))
    local.remedy = local.remedy.replace(FILE_COMMAND, (_, command) => `"${complete(command)}"`).replaceAll('""', '"')
  const [, command = ''] = /^zkops (data doctor|config lint|(?:health|ensemble) \w+)/.exec(next) ?? []
  if (nextHost === undefined || next.includes(' --connect ')) return { ...finding, ...local }
  const onMember = command === 'data doctor' ? complete(command) : undefined
  if (onMember !== undefined) return { ...local, next: onMember }
  const hasRun = present !== undefined && command === 'health check'
  if (bundleFlags !== undefined && !hasRun && /^(?:config|health|ensemble)/.test(command))
    return { ...local, next: `zkops ${command}${(command !== 'config lint' && collected?.flags) || bundleFlags}` }
  const { container } = hosts.find(({ id }) => nextHost === `server ${id}`) ?? {}
  if (container === 'kubectl' && command === 'data doctor') return { ...local, next: REPAIR_A_POD }
  return hasRun || container ? { ...local, next: `zkops explain ${code}` } : { ...finding, ...local }
}
