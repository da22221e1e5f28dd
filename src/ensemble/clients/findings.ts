/* The `zkops explain` entries for the findings of `ensemble sessions`, `connections` and `watches`. */

import { type FindingCatalogue, findingFactory } from '../../support/finding.ts'
import { type Remedy, remedyText } from '../remedies.ts'

export const HERD_REMEDY: Remedy =
  'Have each contender watch only its predecessor, as the lock recipe does. To list the watching sessions, run: zkops ensemble watches --heavy'

export const CLIENT_FINDINGS = {
  'clients.herd': {
    summary: 'Many sessions watch the same znode and are all notified when it is deleted (herd effect).',
    cause:
      'Lock or queue contenders watch the holder instead of their predecessor, or one deletion notified many sessions.',
    evidence:
      'The sessions that watch the znode (--heavy), or the most sessions notified of one deletion since the server started (3.6 and later). Servers do not list child watches.',
    remedy: remedyText(HERD_REMEDY),
    source: 'wchp, watches_by_path; node_deleted_watch_count',
  },
  'clients.members-unknown': {
    summary: 'No server reports the full membership.',
    cause: "ZooKeeper 3.4 does not report it, and the AdminServer's voting view omits observers.",
    evidence: 'The number of members specified. Disconnected sessions are not reported in this case.',
    remedy: 'List all members in --connect a:2181,b:2181,c:2181.',
    source: 'conf (3.5 and later), voting_view (3.6 and later)',
  },
  'clients.near-limit': {
    summary: 'A client address is near its connection limit on a member.',
    cause: 'A connection leak, many processes on one host, or many hosts behind one address (NAT or a proxy).',
    evidence: 'The address, its connections to one client port of the member, and maxClientCnxns.',
    remedy:
      'Check for clients that open a session per request or never close their sessions. Raise maxClientCnxns only if the connections are needed.',
    source: 'NIOServerCnxnFactory: "Too many connections from"; warning at 80%, error at 95%',
  },
  'clients.no-connection': {
    summary: 'A session owns ephemeral znodes but is not connected to any member.',
    cause:
      'The client has crashed, is hung or is partitioned. Its ephemeral znodes (locks, memberships) remain until the session expires.',
    evidence: 'All members listed their connections before and after the dump, and the session was in neither list.',
    remedy: 'Wait until the session expires, or check whether the client has crashed, is hung or has lost its network.',
    source: 'dump from one member, cons from all members',
  },
  'clients.not-told': {
    summary: 'A member does not report its clients, or reports only some.',
    cause:
      'The member is down, the command is neither whitelisted nor available through the AdminServer, or the TLS client port could not be queried.',
    evidence: 'The reason and the setting that would provide the data.',
    remedy:
      'Start the member, whitelist the four-letter command, enable the AdminServer (admin.enableServer=true), or pass the TLS flags that its client port requires.',
    source: '4lw.commands.whitelist (srvr only by default from 3.5.3 and later); admin.enableServer',
  },
} satisfies FindingCatalogue

export const clientFinding = findingFactory(CLIENT_FINDINGS)
