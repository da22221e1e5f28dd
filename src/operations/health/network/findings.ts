/* The `zkops explain` entries for the findings of `health network`. */
import { GET_HOSTS, NEEDS_HOSTS } from '../../../support/advice.ts'
import { type FindingCatalogue, findingFactory } from '../../../support/finding.ts'

export const NETWORK_FINDINGS = {
  'network.client-blocked': {
    summary: 'The client port of a running member is not reachable from this machine.',
    cause: 'A firewall, a missing route, a wrong address, or a client port bound to another address.',
    evidence: 'The member, the port and the result of the TCP handshake.',
    remedy:
      'If the connection is refused, check clientPort, clientPortAddress and firewall reject rules. If it times out, check for a firewall that drops packets.',
    source: 'zkops help network',
  },
  'network.half-open': {
    summary: 'A client port accepts connections but does not respond.',
    cause:
      'The process is suspended or hung (the kernel still accepts connections), or a proxy in front of it has no backend.',
    evidence: 'A successful TCP handshake, and queries that timed out.',
    remedy:
      'Check whether the server process is suspended, swapping or out of threads. Then check any proxy in front of the port.',
    source: 'a TCP handshake, compared with srvr',
  },
  'network.election-blocked': {
    summary: 'A member cannot reach the election port of another member.',
    cause: 'A firewall that allows only one direction, a wrong address, or an election listener that has exited.',
    evidence: 'The source, the destination address and the result of the TCP handshake.',
    remedy:
      'Open the election port in both directions between all members. If a running server refuses connections and its log contains "leaving the listener thread", run "zkops roll restart" for it.',
    source: 'QuorumCnxManager keeps the connection opened by the higher id; ZOOKEEPER-2164, ZOOKEEPER-3320',
  },
  'network.quorum-blocked': {
    summary: 'A member cannot reach the quorum port of another member.',
    cause:
      'A firewall or a wrong address. Only the leader listens on its quorum port, so other members should refuse the connection, not time out.',
    evidence: 'The source, the destination, the TCP handshake result, and whether the destination is the leader.',
    remedy: 'Open the quorum port of every voter to all members, because any voter can become the leader.',
    source: 'Leader opens the quorum port when it is elected; Learner connects to it',
  },
  'network.observer-master-blocked': {
    summary: 'An observer cannot reach the observer master port of a voter.',
    cause: 'A firewall, or no follower has the same observerMasterPort as the observer.',
    evidence: 'The source, the destination address and the result of the TCP handshake.',
    remedy: 'Set the same observerMasterPort on the voters, and open it to the observers. They try the voters in turn.',
    source: 'ObserverMaster listens on followers; QuorumPeer.findLearnerMaster',
  },
  'network.member-unreached': {
    summary: 'No port of a member is reachable from any tested host.',
    cause: 'The host or the process is down, or the member is isolated by a network partition.',
    evidence: 'The member and the hosts from which it was tested.',
    remedy: 'Check the host and the process first. Test the network again when the member is up.',
    source: 'TCP handshakes',
  },
  'network.cut-off': {
    summary: 'No member can be reached from this machine, so the state of the network between them is unknown.',
    cause: 'The network or name resolution of this machine failed, or the hosts of the members did.',
    evidence: 'No connection was accepted or refused, and no command could be run on a member.',
    remedy: 'Check the network and name resolution of this machine, or run the check from another host.',
    source: 'TCP handshakes',
  },
  'network.names-differ': {
    summary: 'Members resolve a host name to different addresses.',
    cause: 'Different /etc/hosts files, a cached DNS record, or split-horizon DNS.',
    evidence: 'The name and the addresses to which each host resolves it.',
    remedy:
      'Make /etc/hosts and the resolver settings consistent on all members. A running server keeps the addresses it has already resolved.',
    source: 'getaddrinfo on each member',
  },
  'network.own-name-loopback': {
    summary: 'A member resolves its own name to a loopback address.',
    cause: 'An /etc/hosts entry such as 127.0.1.1, which the Debian and Ubuntu installers add.',
    evidence: 'The name, and what this member and the others resolve it to.',
    remedy:
      'Remove the name from that /etc/hosts entry. A server binds its quorum and election ports to the address of its own name, unless quorumListenOnAllIPs is set.',
    source: 'QuorumPeer binds to the address in its own server.N entry',
  },
  'network.name-unresolved': {
    summary: 'A name in the configuration cannot be resolved.',
    cause: 'The name is misspelled, not in DNS yet, or unknown to the resolver of that host.',
    evidence: 'The name and the hosts on which the lookup failed.',
    remedy: 'Add the name to DNS or to /etc/hosts on that host, or correct the configuration.',
    source: 'getaddrinfo',
  },
  'network.no-view': {
    summary: 'The network tests could not be run on a member.',
    cause: 'The host could not be reached, or the member has neither bash with timeout nor an nc that supports -z.',
    evidence: 'The member and the error output.',
    remedy:
      'Check that the host of the member can be reached. Install bash and timeout, or an nc that supports -z, on the member.',
    source: 'zkops help hosts',
  },
  'network.here-only': {
    summary: 'Ports were tested only from this machine, not between members.',
    cause: 'zkops has no access to the host of any member, or the test was restricted to this machine.',
    evidence: 'The hosts from which ports were tested.',
    remedy: `So that each member tests the others, ${GET_HOSTS}.`,
    source: 'zkops help hosts',
  },
  'network.not-checked': {
    summary: 'The connections from some members were not tested.',
    cause: 'zkops has no access to the hosts of these members, so a firewall between them would not be found.',
    evidence: 'The members.',
    remedy: NEEDS_HOSTS,
    source: 'zkops help network',
  },
  'network.ports-unknown': {
    summary: 'The quorum and election ports of a member, or the port of its observer masters, are unknown.',
    cause:
      'The member was specified by its client port, and no member reports the configuration (3.4, or conf is not whitelisted).',
    evidence: 'The members.',
    remedy: `Pass --config zoo.cfg, or ${GET_HOSTS}.`,
    source: 'conf, /zookeeper/config',
  },
} satisfies FindingCatalogue

export const networkFinding = findingFactory(NETWORK_FINDINGS)
