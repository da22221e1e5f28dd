/* Checks that clients, jobs and probes can reach generated members that have no plaintext client port. */

import { ZkopsError } from '../../../support/errors.ts'
import { type Extra, type GeneratedMember, rejectExtra, secureAddress } from './extras/extra.ts'

/** `hasClientTls` is true if the inventory has the TLS settings for the jobs. Throws `usage`. */
export function checkClientPorts(
  generated: readonly GeneratedMember[],
  extras: readonly Extra[],
  hasClientTls: boolean,
): void {
  const tlsOnly = generated.filter(({ member }) => member.line.client === null)
  const closed = tlsOnly.find((one) => secureAddress(one) === null)
  if (closed !== undefined) {
    const hint = 'Set ports.secure in the inventory, or pass --set secureClientPort=2281.'
    throw new ZkopsError('usage', `server ${closed.member.id} has neither a plaintext nor a TLS client port`, { hint })
  }
  if (tlsOnly.length === 0) return
  const lead = `server ${tlsOnly[0]!.member.id} accepts only TLS`
  for (const extra of extras) {
    if (extra === 'compose' || extra === 'kubernetes') {
      const hint = `Omit --with ${extra}, or keep the plaintext port and restrict access to it.`
      rejectExtra(extra, `${lead}, but the container probes need a plaintext client port`, hint)
    }
    if (!hasClientTls || !generated.every(secureAddress)) {
      const hint = 'Pass --inventory with tls or clientConfig, and ports: {client: null, secure: PORT}.'
      rejectExtra(extra, `${lead}, so the health check needs TLS settings and a TLS port on every member`, hint)
    }
  }
}
