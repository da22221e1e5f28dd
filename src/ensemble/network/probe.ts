/* Probes ports and resolves names from a member's host. */
import type { Executor } from '../../net/remote/command.ts'
import { runScript } from '../../net/remote/script.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type HostPort, unbracketed } from '../../support/host-port.ts'
import { MAX_WAIT_MS } from '../../support/limits.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import type { Link, ProbedLink, ResolvedNames } from './model.ts'
import {
  isPlainHost,
  listenerScript,
  preferredAddress,
  probeScript,
  readAddresses,
  readListeners,
  readPort,
  readSockets,
  type Socket,
  socketScript,
} from './script.ts'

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
  const ports = links.flatMap(({ port, number }) => (port === 'election' ? [number] : []))
  const ownPortScripts =
    ownPort === undefined ? [] : [listenerScript(ownPort), socketScript([...new Set([ownPort, ...ports])])]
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

const CONNECTED = 'connected to the port'
const HOLD_MS = 20_000

/** Holds a connection open without sending data. It ends when the server or the script's output is closed. */
const HOLD_SCRIPT = `bash --norc -c 'exec 4<>"/dev/tcp/$0/$1" && echo ${CONNECTED} &&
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
  const done = new AbortController()
  const hold = { args: [unbracketed(host), String(port)], signal: AbortSignal.any([signal, done.signal]) }
  const startedMs = Date.now()
  try {
    // The script keeps running, so its output reports the connection. If it ends first, it could not connect.
    const isConnected = await new Promise<boolean>((resolve, reject) => {
      const onText = (text: string): void => {
        if (text.includes(CONNECTED)) resolve(true)
      }
      runScript(from, HOLD_SCRIPT, { ...hold, onText }).then(() => resolve(false), reject)
    })
    if (!isConnected) return undefined
    const { sections, failure } = await runScript(to, socketScript([port]), { signal })
    // The shell counts whole seconds, so the connection may be closed one second early.
    return failure === undefined && Date.now() - startedMs < HOLD_MS - 1000 ? readSockets(sections) : undefined
  } finally {
    done.abort()
  }
}
