/*
 * The protocol and certificate of a running member's election port. A handshake is sent only if there is reason to
 * expect TLS, because a plaintext port reads its first bytes as a server id.
 */

import { Duplex } from 'node:stream'
import type { MemberHost } from '../../hosts/member-host.ts'
import { acceptsPlaintext } from '../../net/plain-port.ts'
import type { ReachOptions } from '../../net/reach.ts'
import { type ServedChain, servedChain } from '../../net/served-chain.ts'
import { type HostPort, unbracketed } from '../../support/host-port.ts'
import { printfFormat, quoted } from '../../support/shell-words.ts'
import { EXEC_MS } from './probe.ts'
import { isPlainHost, limitedFunction } from './script.ts'

export interface ElectionPort {
  /** `both` is TLS and plaintext. `unseen` means that the port could not be reached. */
  readonly protocol: 'plain' | 'both' | 'tls' | 'unseen'
  /** Null if no handshake was sent. */
  readonly served: ServedChain | null
}

export interface ElectionPortOptions extends ReachOptions {
  /** Whether the member's zoo.cfg enables TLS on this port. */
  readonly expectsTls: boolean
  /** A port that neither replies nor closes within this time accepts plaintext. Null skips that test. */
  readonly silenceMs: number | null
}

/** Probes the port from this machine. */
export async function probeElectionPort(endpoint: HostPort, options: ElectionPortOptions): Promise<ElectionPort> {
  const { timeoutMs, signal, routes, expectsTls, silenceMs } = options
  const probePlain = async (): Promise<boolean | null> =>
    silenceMs !== null && acceptsPlaintext(endpoint, { timeoutMs: silenceMs, signal, routes })
  const plain = await probePlain()
  if (plain === null) return { protocol: 'unseen', served: null }
  if (plain && !expectsTls) return { protocol: 'plain', served: null }
  const served = await servedChain(endpoint, { timeoutMs, signal, routes, closeAfterChain: true })
  if (served.state !== 'tls') return { protocol: served.state === 'plain' ? 'plain' : 'unseen', served }
  // A stalled server does not reply either, so the probe is repeated now that the handshake has succeeded.
  const both = plain && (await probePlain()) !== false
  return { protocol: both ? 'both' : 'tls', served }
}

/** Waits for the start of the reply, and then reads for one more second. */
const RELAY = `exec 3<>"/dev/tcp/$0/$1" && printf "$2" >&3 || exit
trap 'kill -9 $!; wait; exit' TERM
dd bs=16384 count=1 <&3 & wait $!
cat <&3 & sleep 1; kill -9 $!; wait`

/**
 * Probes a port that a firewall blocks from this machine. A server sends its certificate in reply to the first
 * handshake message, so a single command on `host` can relay the whole exchange.
 */
export function relayedChain(
  endpoint: HostPort,
  host: MemberHost,
  { timeoutMs, signal }: Pick<ElectionPortOptions, 'timeoutMs' | 'signal'>,
): Promise<ServedChain> {
  if (!isPlainHost(endpoint.host)) return Promise.resolve({ state: 'unreachable', why: 'invalid host name' })
  const relay = async (hello: Buffer): Promise<Buffer> => {
    const args = [RELAY, unbracketed(endpoint.host), String(endpoint.port), printfFormat(hello)].map(quoted)
    const limited = limitedFunction(Math.ceil(timeoutMs / 1000) + 1)
    const script = `${limited}\nlimited bash --norc -c ${args.join(' ')} | od -An -v -tx1`
    const { stdout } = await host.run(script)
    return Buffer.from(stdout.toString().replace(/\s/g, ''), 'hex')
  }
  let sent = false
  const wire: Duplex = new Duplex({
    read() {},
    write(chunk: Buffer, _encoding, done) {
      done()
      if (sent) return
      sent = true
      relay(chunk).then(
        (reply) => {
          if (wire.push(reply)) wire.push(null)
        },
        (error) => wire.destroy(error),
      )
    },
  })
  return servedChain(endpoint, { timeoutMs: timeoutMs + EXEC_MS, signal, routes: null, closeAfterChain: true, wire })
}
