/* Probes ports and resolves names from a member's host, and traces a connection from one host to another. */

import {
  listenerScript,
  readListeners,
  readSockets,
  type Socket,
  socketScript,
} from '../../hosts/survey/socket-scripts.ts'
import type { Executor } from '../../net/remote/command.ts'
import { runScript } from '../../net/remote/script.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type HostPort, unbracketed } from '../../support/host-port.ts'
import { MAX_WAIT_MS } from '../../support/limits.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import type { Link, ProbedLink, ResolvedNames } from './model.ts'
import { isPlainHost, preferredAddress, probeScript, readAddresses, readPort } from './script.ts'

export interface ProbeOptions {
  /** Links and names whose host is not valid in a shell command are left out. */
  readonly links: readonly Link[]
  readonly names: readonly string[]
  readonly timeoutMs: number
  /** The member's election port. If it is given, nothing is probed unless the host shows a listener on it. */
  readonly ownPort?: number | undefined
  readonly signal: AbortSignal
}

export interface ProbeResult {
  readonly links: readonly ProbedLink[]
  readonly names: ResolvedNames['names']
  /** The address that a server would use for each name that resolves. */
  readonly preferred: ReadonlyMap<string, string>
  /** The addresses that `ownPort` is bound to; null if unknown. */
  readonly listeners: readonly string[] | null
  /** With `ownPort`, the host's connections from and to the election ports. */
  readonly sockets: readonly Socket[]
  readonly failed?: undefined
}

/** The time that `exec` may take to reach a member and return. */
export const EXEC_MS = 10_000
const MAX_OUTPUT_BYTES = 1 << 20

/** The script must outlast its probes, so that it can report those that time out. */
const SCRIPT_TIMEOUT_FACTOR = 2

/** `failed` says why the script could not be run. Throws `interrupted`. */
export async function probeFrom(
  server: Executor,
  options: ProbeOptions,
): Promise<ProbeResult | { readonly failed: string }> {
  const { timeoutMs, ownPort, signal } = options
  const links = options.links.filter(({ host }) => isPlainHost(host))
  const names = options.names.filter(isPlainHost)
  const electionPorts = links.flatMap(({ port, number }) => (port === 'election' ? [number] : []))
  const ownPortScripts =
    ownPort === undefined ? [] : [listenerScript(ownPort), socketScript([...new Set([ownPort, ...electionPorts])])]
  const script = [...ownPortScripts, probeScript(links, names, timeoutMs)].join('\n')

  const limits = {
    timeoutMs: Math.min(timeoutMs * SCRIPT_TIMEOUT_FACTOR + EXEC_MS, MAX_WAIT_MS),
    maxBytes: MAX_OUTPUT_BYTES,
    signal,
  }
  const { sections, failure } = await runScript(server, script, limits).catch((error) => {
    if (!(error instanceof ZkopsError) || signal.aborted) throw error
    return { sections: [], failure: error }
  })
  if (failure !== undefined) return { failed: failure.message }
  // The script prints this section if the host has no tool with which to probe a port.
  if (sections.some(({ kind }) => kind === 'toolless')) {
    return { failed: SETUP_GAPS.noProbe }
  }

  const lookups = names.map((name, i) => [name, readAddresses(sections, i)] as const)
  const preferred = new Map<string, string>()
  for (const [name, addresses] of lookups) {
    const address = preferredAddress(addresses ?? [])
    if (address !== undefined) preferred.set(name, address)
  }
  return {
    links: links.map((link, i) => ({ ...link, ...readPort(sections, i) })),
    names: new Map(lookups.map(([name, addresses]) => [name, addresses?.toSorted() ?? null])),
    preferred,
    listeners: readListeners(sections),
    sockets: readSockets(sections),
  }
}

const CONNECTED_MARKER = 'connected to the port'
const HOLD_MS = 20_000

/**
 * Holds a connection to host $1 and port $2 open for up to HOLD_MS, without sending data. `read` returns more than 128
 * on a timeout, so any other status ends the script. The `echo` ends it once its output has been closed.
 */
const HOLD_SCRIPT = `bash --norc -c 'exec 4<>"/dev/tcp/$0/$1" && echo ${CONNECTED_MARKER} &&
while [ $SECONDS -lt ${HOLD_MS / 1000} ]; do read -t 0.2 <&4; [ $? -gt 128 ] && echo || exit; done' "$1" "$2"`

/**
 * Returns the sockets that `to` has on a port while `from` is connected to that port of `host`, or undefined
 * if either script fails. Throws `interrupted`.
 */
export async function traceConnection(
  from: Executor,
  { host, port }: HostPort,
  to: Executor,
  signal: AbortSignal,
): Promise<readonly Socket[] | undefined> {
  const holdController = new AbortController()
  const holdOptions = {
    args: [unbracketed(host), String(port)],
    signal: AbortSignal.any([signal, holdController.signal]),
  }
  const startedMs = Date.now()
  try {
    // The script keeps running, so its output reports the connection. If it ends first, it could not connect.
    const isConnected = await new Promise<boolean>((resolve, reject) => {
      const onText = (text: string): void => {
        if (text.includes(CONNECTED_MARKER)) resolve(true)
      }
      runScript(from, HOLD_SCRIPT, { ...holdOptions, onText }).then(() => resolve(false), reject)
    })
    if (!isConnected) return undefined
    const { sections, failure } = await runScript(to, socketScript([port]), { signal })
    // The sockets count only if the connection was still held. The shell counts whole seconds, so it may end one early.
    return failure === undefined && Date.now() - startedMs < HOLD_MS - 1000 ? readSockets(sections) : undefined
  } finally {
    holdController.abort()
  }
}
