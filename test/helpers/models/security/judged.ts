/* Asks zkops about the files of a combination. */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { loadMember } from '../../../../src/config/files/load.ts'
import { certificateBlocks, withoutPaddedBlocks } from '../../../../src/config/files/pem-blocks.ts'
import { parseJaas } from '../../../../src/config/java/jaas.ts'
import { releaseOf } from '../../../../src/config/release.ts'
import { judgeLogins } from '../../../../src/config/security/login.ts'
import { judgePeer } from '../../../../src/config/security/peer.ts'
import { BASIC_POLICY, tlsPolicy } from '../../../../src/config/security/tls-policy.ts'
import { worstOf } from '../../../../src/config/security/verdict.ts'
import { judgeStoresOnDisk } from '../../../../src/ensemble/network/quorum-tls.ts'
import { readStores, remoteHost } from '../../../../src/ensemble/security/stores.ts'
import type { Combination } from './combination.ts'

const { signal } = new AbortController()

export async function judged(
  { kind, exec }: Combination,
  directory: string,
  version: string,
): Promise<{ answer: 'yes' | 'no' | 'unknown'; why?: string; remedy?: string }> {
  const release = releaseOf(version)!
  const members = [1, 2].map((id) => ({
    id,
    release,
    election: null,
    config: loadMember(`${directory}/${id}/zoo.cfg`).member,
    jaas: parseJaas(readFileSync(`${directory}/${id}/jaas.conf`, 'utf8'), true),
    executor: {
      id,
      exec: id === 1 ? exec : null,
      host: 'localhost',
      zone: null,
      config: null,
      dataDir: null,
      dataLogDir: null,
    },
  }))
  const [one, two] = members
  if (kind.endsWith('login')) return worstOf([...judgeLogins(one, [two]), ...judgeLogins(two, [one])])
  if (kind === 'quorum TLS') {
    const { faults, unchecked } = await judgeStoresOnDisk(members, signal)
    if (faults.length > 0) return { answer: 'no', why: faults[0].message, remedy: faults[0].remedy }
    return unchecked.size === 0 ? { answer: 'yes' } : { answer: 'unknown', why: [...unchecked.values()].join('; ') }
  }
  const [server, client] = await Promise.all(
    members.map(({ config, executor }) => readStores(config, release, remoteHost(executor, signal))),
  )
  const verify = ([key], side, [, trust], policy) =>
    key.certificates ? judgePeer(key.certificates, side, { policy, trusted: trust.certificates }, Date.now()) : []
  return worstOf([
    ...server.map(({ verdict }) => verdict),
    ...verify(server, 'server', client, BASIC_POLICY),
    ...verify(client, 'client', server, tlsPolicy(one.config, release, 'ssl.')),
  ])
}

/** The verdict on a chain for both sides of a connection. The arguments are the texts of PEM files. */
export function judgedChain(chain: string, trustStore: string | null, now: number) {
  const read = (pem: string) => certificateBlocks(withoutPaddedBlocks(pem)).map((block) => new X509Certificate(block))
  const verifier = { policy: BASIC_POLICY, trusted: trustStore === null ? null : read(trustStore), peer: undefined }
  return worstOf((['server', 'client'] as const).flatMap((side) => judgePeer(read(chain), side, verifier, now)))
}
