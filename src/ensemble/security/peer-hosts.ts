/* Resolves the hosts of a member's peers on that member, whose name service may differ from this machine's. */
import type { ServerLine } from '../../config/ensemble.ts'
import type { Member } from '../../config/member.ts'
import type { PeerHost } from '../../config/security/peer.ts'
import { hostKind } from '../../config/topology.ts'
import { type MemberHost, memberHost } from '../../hosts/member-host.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { unbracketed } from '../../support/host-port.ts'
import { quoted } from '../../support/shell-words.ts'

const THIS_MACHINE = { id: 0, host: 'localhost', zone: null, config: null, dataDir: null, dataLogDir: null }

/** Java prefers IPv4. */
const LOOKUP = `a=$({ getent ahostsv4 "$h" || getent ahosts "$h"; } | awk '{ print $1; exit }')
echo "$h $a $([ -z "$a" ] || getent hosts "$a" | awk '{ print $2; exit }')"`

/** `configs` starts with the member's own, and the others supply the entries that it lacks. `planned` overrides both. */
export async function resolvePeers(
  configs: readonly Member[],
  remote: MemberHost | null,
  signal: AbortSignal,
  planned: readonly ServerLine[] = [],
): Promise<ReadonlyMap<number, PeerHost>> {
  const entries = [...configs.toReversed().flatMap(({ ensemble }) => [...ensemble.servers.values()]), ...planned]
  const all = entries.map(({ id, addresses }) => [Number(id), unbracketed(addresses[0]?.host ?? '*')] as const)
  const hosts = new Map(all.filter(([, host]) => hostKind(host) !== 'wildcard'))
  const script = `for h in ${[...new Set(hosts.values())].map(quoted).join(' ')}; do { ${LOOKUP}; } & done; wait`
  const result = await (remote ?? memberHost(null, THIS_MACHINE, signal)).run(script).catch(nullUnlessFatal)
  const rows = String(result?.stdout ?? '').split('\n')
  const resolved = (host: string): PeerHost => {
    const [, address, reverseName] = rows.find((row) => row.startsWith(`${host} `))?.match(/\S+/g) ?? []
    return { host, address, reverseName }
  }
  return new Map([...hosts].map(([id, host]) => [id, resolved(host)]))
}
