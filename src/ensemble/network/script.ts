/*
 * The script that probes ports and resolves names on a member, all at the same time. A port is tried with bash's
 * /dev/tcp or with `nc -z`. Names are resolved with getent, which uses the same resolver as the server.
 *
 *   section port 3 1 bash: connect: Connection refused     index, exit status and message
 *   section name 0 0 10.0.0.1 10.0.0.2                     index, exit status and addresses
 *   section toolless                                       neither bash nor nc is available
 */

import type { Reach, ReachOutcome } from '../../net/reach.ts'
import type { Sections } from '../../net/remote/frame.ts'
import { unbracketed } from '../../support/host-port.ts'
import type { Link } from './model.ts'

/** Whether a host name needs no quoting in a shell command. */
export const isPlainHost = (host: string): boolean => /^[A-Za-z0-9_][A-Za-z0-9._:-]{0,254}$/.test(unbracketed(host))

/** The exit status with which the script reports that getent is missing. */
const NOT_INSTALLED = 126
/** The exit statuses after SIGKILL and SIGTERM. */
const TERMINATED = [137, 143]

/**
 * Defines `limited COMMAND…`, for use in a subshell. It replaces `timeout`, whose BusyBox version leaves an orphan at
 * every call.
 *
 * The command runs in the background, beside a watchdog that sleeps and then terminates it. When the command ends, the
 * watchdog is terminated, and its trap kills and reaps the sleep. The result is the command's exit status.
 */
export const limitedFunction = (seconds: number): string => `limited() {
"$@" & job=$!
{ trap 'kill -9 $!; wait; exit' TERM; sleep ${seconds} & wait $! && kill $job; } >/dev/null 2>&1 &
{ wait $job; status=$?; kill $!; wait; } 2>/dev/null
return $status
}`

/** All hosts and names must satisfy `isPlainHost`. */
export function probeScript(
  ports: readonly Pick<Link, 'host' | 'number'>[],
  names: readonly string[],
  timeoutMs: number,
): string {
  const seconds = Math.max(1, Math.ceil(timeoutMs / 1000))
  return [
    'has() { command -v "$1" >/dev/null 2>&1; }',
    limitedFunction(seconds),
    // Under sshd, bash would read ~/.bashrc for every probe, within its timeout.
    'if has bash; then connect() { limited bash --norc -c "exec 3<>/dev/tcp/$1/$2"; }',
    `elif has nc && nc -h 2>&1 | grep -q -e -z; then connect() { limited nc -z -w ${seconds} -v "$1" "$2"; }`,
    'else section toolless; exit; fi',
    'report() { section "$1" "$2" "$3" "$(printf %.400s "$4" | tr "\\n" " ")"; }',
    'port() { m=$(connect "$2" "$3" 2>&1 </dev/null); report port "$1" $? "$m"; }',
    `resolve() { has getent || return ${NOT_INSTALLED}; limited getent ahosts "$1" | while read a b; do echo "$a"; done; }`,
    'name() { m=$(resolve "$2" 2>/dev/null </dev/null); report name "$1" $? "$m"; }',
    ...ports.map(({ host, number }, i) => `port ${i} ${unbracketed(host)} ${number} &`),
    ...names.map((name, i) => `name ${i} ${name} &`),
    'wait',
  ].join('\n')
}

/** The detail of a port or name section, such as `3 1 bash: connect: Connection refused`. */
const INDEX_STATUS_TEXT = /^\d+ (\d{1,3})(?: |$)(.*)/

function reportOf(sections: Sections, kind: string, index: number): { status: number; text: string } | undefined {
  const section = sections.find((candidate) => candidate.kind === kind && candidate.detail.startsWith(`${index} `))
  const [, status, text] = INDEX_STATUS_TEXT.exec(section?.detail ?? '') ?? []
  return status === undefined ? undefined : { status: Number(status), text: text! }
}

export function readPort(sections: Sections, index: number): Reach {
  const report = reportOf(sections, 'port', index)
  if (report === undefined) return { outcome: 'failed', ms: null, detail: 'no result was reported' }
  const { status, text } = report
  if (status === 0) return { outcome: 'open', ms: null, detail: null }
  const reportedOutcome = MESSAGES.find(([pattern]) => pattern.test(text))?.[1]
  // A probe that reaches its limit is terminated.
  const outcome = reportedOutcome ?? (TERMINATED.includes(status) ? 'timeout' : 'failed')
  return { outcome, ms: null, detail: text.trim() || null }
}

const IP_ADDRESS = /^[0-9a-f.:]{2,45}(%\w+)?$/i

/** The addresses of a name in the resolver's order. Null if the lookup could not be run. */
export function readAddresses(sections: Sections, index: number): readonly string[] | null {
  const report = reportOf(sections, 'name', index)
  if (report === undefined || report.status === NOT_INSTALLED) return null
  return [...new Set(report.text.split(' ').filter((word) => IP_ADDRESS.test(word)))]
}

/** Java uses the first address of a name, and prefers IPv4. */
export function preferredAddress(addresses: readonly string[]): string | undefined {
  return addresses.find((address) => !address.includes(':')) ?? addresses[0]
}

/** The error messages of bash and the variants of nc. The first match decides. */
const MESSAGES: readonly (readonly [RegExp, ReachOutcome])[] = [
  [/connection refused/i, 'refused'],
  [
    /no route to host|network is unreachable|host is (down|unreachable)|permission denied|not permitted/i,
    'unreachable',
  ],
  [
    /name or service not known|name resolution|bad address|not known|could not resolve|no address assoc|nodename/i,
    'unresolved',
  ],
  [/timed out|in progress/i, 'timeout'],
]
