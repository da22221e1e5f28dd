/* The reading command that examines a finding further. Only the recovery names commands that change a member. */
import { nearestRelease } from '../../config/release.ts'
import type { Member } from '../../serverlog/members.ts'
import { quoted } from '../../support/shell-words.ts'
import { type Draft, explanationOf, type Inquiry } from './draft.ts'
import { isDataFault, type Problem } from './problem.ts'
import { commandOn, type Evidence, isPod, PURGE_FLAGS } from './recovery/evidence.ts'

const HANDSHAKE_FAULT = /tls|sasl|protocol/
const CONNECT_STRING = /^[\w.,:-]+:\d+$/
const CONFIG_FAULT = /data\.config|duplicate-id|bind-failed|loopback-bind/
/** No command shows more about these faults. */
const ONLY_IN_LOGS = /unknown-|log-flood|thread-limit|foreign|client-on|client-mismatch/

/** Suggests a command that checks the server address from the client's host. */
export function clientInquiry({ code, shown: { subject, clientFault, member } }: Problem): Inquiry | undefined {
  const connect = subject?.replace(/\/.*(?=:\d+$)/, '') ?? ''
  const isAboutAddress = clientFault !== undefined && !HANDSHAKE_FAULT.test(code)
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
  const isJvmFault = shown.advice !== undefined && /start-failed|out-of-memory/.test(code)
  return !isJvmFault && !ONLY_IN_LOGS.test(code)
}

/** A relative path works only in the server's working directory. */
const absoluteConfig = ({ config }: Member): string | undefined => (config?.startsWith('/') ? config : undefined)

const releaseFlag = ({ version }: Member): string =>
  nearestRelease(version ?? '') === undefined ? '' : ` --zookeeper ${version}`

function fileInquiry({ code }: Problem, host: Member): Inquiry | undefined {
  const config = absoluteConfig(host)
  if (CONFIG_FAULT.test(code) && config !== undefined) {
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
  const live = recovery === undefined && variant !== 'left' ? LIVE_COMMANDS[code] : undefined
  return { command: live ?? 'health check', args: `--config ${quoted(config)}`, host }
}

const LIVE_COMMANDS: Readonly<Record<string, string>> = {
  'diagnose.connection-limit': 'ensemble connections',
  'diagnose.election-loop': 'health network',
  'diagnose.isolated': 'health network',
  'diagnose.peer-unreachable': 'health network',
  'diagnose.sync-timeout': 'health network',
  'diagnose.tls': 'health certs',
}

/** The catalogues of the offline commands, and stored bundles, have these commands only as text. */
const FILE_COMMAND = /zkops (?:(data repair)( --remedy [\w.-]*\w)?|(data (?:seed|init|purge)|epoch repair))(?! --)/g

/** Completes the commands of a finding for this machine. */
export function withLocalCommands(finding: Draft, evidence: Evidence): Draft {
  const { source, member, remedy, inquiry } = finding
  const complete = (command: string, flags = ''): string | undefined =>
    commandOn(Number(member ?? 0), command, evidence, command === 'data purge' ? PURGE_FLAGS : flags)
  const doctor = complete('data doctor')
  const isFromMember = source === 'log' || source === 'host'
  let local = finding
  if (isFromMember && remedy !== undefined && doctor !== undefined) {
    const completed = remedy.replace(FILE_COMMAND, (_, repair, flags, other) => `"${complete(repair ?? other, flags)}"`)
    local = { ...finding, remedy: completed.replaceAll('""', '"') }
  }

  if (inquiry?.host === undefined || inquiry.host.isClient) return local
  if (inquiry.command === 'data doctor' && doctor !== undefined) return { next: doctor, ...local }
  return { ...local, inquiry: localInquiry(inquiry, finding.code, evidence) }
}

function localInquiry(inquiry: Inquiry, code: string, evidence: Evidence): Inquiry {
  const { collected, hosts, bundleFlags, present } = evidence
  const { command, host } = inquiry
  if (command === 'health check' && present !== undefined) return explanationOf(code)
  const readsFiles = command === 'data doctor' || command === 'snapshot du'
  if (bundleFlags !== undefined && !readsFiles) {
    return { command, args: (command !== 'config lint' && collected?.flags) || bundleFlags }
  }
  if (command === 'data doctor' && isPod(host!.id, evidence)) return { command: 'help', args: 'repair-a-pod' }
  return hosts.some(({ id, container }) => id === host!.id && container) ? explanationOf(code) : inquiry
}
