/* The reading command that examines a finding further. Only the recovery names commands that change a member. */

import { nearestRelease } from '../../config/release.ts'
import type { Member } from '../../serverlog/members.ts'
import { quoted } from '../../support/shell-words.ts'
import { type Draft, explanationOf, type Inquiry } from './draft.ts'
import { isDataFault, type Problem } from './problem.ts'
import { commandOn, type Evidence, isPod, PURGE_FLAGS } from './recovery/evidence.ts'

const HANDSHAKE_FAULT = new Set(['client.sasl', 'client.tls', 'client.wrong-protocol'])
/** The middle of "host/10.0.0.1:2181", as Java prints an address. */
const RESOLVED_ADDRESS = /\/.*(?=:\d+$)/
const CONNECT_STRING = /^[\w.,:-]+:\d+$/
const CONFIG_FAULT = new Set(['data.config', 'diagnose.bind-failed', 'diagnose.duplicate-id', 'diagnose.loopback-bind'])
/** No command shows more about these faults. */
const ONLY_IN_LOGS = new Set([
  'diagnose.client-mismatch',
  'diagnose.client-on-election-port',
  'diagnose.foreign-protocol',
  'diagnose.log-flood',
  'diagnose.thread-limit',
  'diagnose.unknown-error',
  'diagnose.unknown-warning',
])

/** Suggests a command that checks the server address from the client's host. */
export function clientInquiry({ code, shown: { subject, clientFault, member } }: Problem): Inquiry | undefined {
  const connect = subject?.replace(RESOLVED_ADDRESS, '') ?? ''
  const isAboutAddress = clientFault !== undefined && !HANDSHAKE_FAULT.has(code)
  if (isAboutAddress && CONNECT_STRING.test(connect)) {
    return { command: 'health check', args: `--connect ${connect}`, host: member }
  }
  return code.startsWith('server.') ? undefined : explanationOf(code)
}

/** Paths in the command refer to the server's host and are taken from its log. */
export function serverInquiry(problem: Problem): Inquiry {
  const host = problem.suspect ?? problem.shown.member
  const inquiry = canBeExamined(problem) ? (fileInquiry(problem, host) ?? ensembleInquiry(problem, host)) : undefined
  return inquiry ?? explanationOf(problem.code)
}

function canBeExamined({ code, shown }: Problem): boolean {
  // Checking the files does not help with a fault of the JVM or its start script.
  const isJvmFault =
    shown.advice !== undefined && (code === 'diagnose.start-failed' || code === 'diagnose.out-of-memory')
  return !isJvmFault && !ONLY_IN_LOGS.has(code)
}

/** A relative path works only in the server's working directory. */
const absoluteConfig = ({ config }: Member): string | undefined => (config?.startsWith('/') ? config : undefined)

const releaseFlag = ({ version }: Member): string =>
  nearestRelease(version ?? '') === undefined ? '' : ` --zookeeper ${version}`

function fileInquiry({ code }: Problem, host: Member): Inquiry | undefined {
  const config = absoluteConfig(host)
  if (CONFIG_FAULT.has(code) && config !== undefined) {
    return { command: 'config lint', args: `${quoted(config)} --check-files${releaseFlag(host)}`, host }
  }
  if (code === 'data.config') return undefined
  if (isDataFault(code) || code === 'diagnose.fatal-error') return doctorInquiry(code, host)
  if (code === 'diagnose.out-of-memory' && host.dataDir !== undefined) {
    return { command: 'snapshot du', args: quoted(host.dataDir), host }
  }
  return undefined
}

function doctorInquiry(code: string, host: Member): Inquiry | undefined {
  const { dataDir, dataLogDir } = host
  const target = absoluteConfig(host) ?? dataDir
  if (target === undefined) return undefined

  const needsLogDir = target === dataDir && dataLogDir !== undefined && dataLogDir !== dataDir
  const logDir = needsLogDir ? ` --log-dir ${quoted(dataLogDir)}` : ''
  const history = code === 'data.digest-mismatch' ? ' --check-history' : ''
  return { command: 'data doctor', args: `${quoted(target)}${logDir}${releaseFlag(host)}${history}`, host }
}

function ensembleInquiry({ code, recovery, variant }: Problem, host: Member): Inquiry | undefined {
  const config = absoluteConfig(host)
  if (config === undefined) return undefined
  if (code === 'diagnose.peer-unresolved') {
    return { command: 'config lint', args: `${quoted(config)} --resolve${releaseFlag(host)}`, host }
  }
  // These commands show only a current fault, and a peer that has left is no fault of the network.
  const liveCommand = recovery === undefined && variant !== 'left' ? LIVE_COMMANDS[code] : undefined
  return { command: liveCommand ?? 'health check', args: `--config ${quoted(config)}`, host }
}

const LIVE_COMMANDS: Readonly<Record<string, string>> = {
  'diagnose.connection-limit': 'ensemble connections',
  'diagnose.election-loop': 'health network',
  'diagnose.isolated': 'health network',
  'diagnose.peer-unreachable': 'health network',
  'diagnose.sync-timeout': 'health network',
  'diagnose.tls': 'health certs',
}

/** A command in the text of a remedy. Captures "data repair" and its --remedy flag, or else another command. */
const FILE_COMMAND = /zkops (?:(data repair)( --remedy [\w.-]*\w)?|(data (?:seed|init|purge)|epoch repair))(?! --)/g

/** Completes the commands of a finding for this machine. */
export function withLocalCommands(finding: Draft, evidence: Evidence): Draft {
  const { inquiry } = finding
  const doctorCommand = localCommand('data doctor', finding, evidence)
  const canReachHost = doctorCommand !== undefined
  const localFinding = canReachHost ? withLocalRemedy(finding, evidence) : finding

  if (inquiry?.host === undefined || inquiry.host.isClient) return localFinding
  // The spread comes last, so that a `next` from the doctor itself is kept.
  if (inquiry.command === 'data doctor' && canReachHost) return { next: doctorCommand, ...localFinding }
  return { ...localFinding, inquiry: localInquiry(inquiry, finding.code, evidence) }
}

/** A finding without a member is about a standalone server, which has the id 0. */
function localCommand(command: string, { member }: Draft, evidence: Evidence, flags = ''): string | undefined {
  return commandOn(Number(member ?? 0), command, evidence, command === 'data purge' ? PURGE_FLAGS : flags)
}

function withLocalRemedy(finding: Draft, evidence: Evidence): Draft {
  const { source, remedy } = finding
  const isFromMember = source === 'log' || source === 'host'
  if (!isFromMember || remedy === undefined) return finding

  const localRemedy = remedy.replace(
    FILE_COMMAND,
    (_, repair, repairFlags, otherCommand) =>
      `"${localCommand(repair ?? otherCommand, finding, evidence, repairFlags)}"`,
  )
  // A command that was already in quotes now has them twice.
  return { ...finding, remedy: localRemedy.replaceAll('""', '"') }
}

/** Replaces a command for the member's host by one that works from this machine, where that is possible. */
function localInquiry(inquiry: Inquiry, code: string, evidence: Evidence): Inquiry {
  const { collected, hosts, bundleFlags, present } = evidence
  const { command, host } = inquiry
  // The health check has just run, so repeating it would show nothing new.
  if (command === 'health check' && present !== undefined) return explanationOf(code)
  const readsFiles = command === 'data doctor' || command === 'snapshot du'
  if (bundleFlags !== undefined && !readsFiles) {
    // Lint reads the configurations through the inventory. The other commands connect as this run did.
    const liveFlags = command === 'config lint' ? undefined : collected?.flags
    return { command, args: liveFlags || bundleFlags }
  }
  if (command === 'data doctor' && isPod(host!.id, evidence)) return { command: 'help', args: 'repair-a-pod' }
  // The paths in the log of a container do not exist on its host.
  const isContainer = hosts.some(({ id, container }) => id === host!.id && container)
  return isContainer ? explanationOf(code) : inquiry
}
