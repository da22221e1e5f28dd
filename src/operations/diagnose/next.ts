/*
 * Chooses the inquiry for a problem: a read-only command that examines it further, and the host on which to run it.
 * Only the recovery names commands that change a member.
 */

import { nearestRelease } from '../../config/release.ts'
import type { Member } from '../../serverlog/members.ts'
import { quoted } from '../../support/shell-words.ts'
import { explanationOf, type Inquiry } from './draft.ts'
import { isDataFault, type Problem } from './problem.ts'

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
