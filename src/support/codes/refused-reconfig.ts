/* Refusals of membership changes. Other commands share some of the codes. */
import { errorCatalogue } from '../finding.ts'

const SHARED = {
  evidence: 'The refusal names the server or setting. No changes were made (exit code 5).',
  source: 'zkops help add-a-member; ZooKeeper Dynamic Reconfiguration guide',
}

export const RECONFIG_REFUSALS = errorCatalogue(SHARED, {
  'refused.bad-arguments': {
    summary: 'The leader rejected the server entries.',
    cause: 'An address is missing or taken, multiAddress is off, or too few voters would remain.',
    remedy: 'Correct the entries, or enable the setting that the refusal names.',
  },
  'refused.base-changed': {
    summary: 'The saved plan no longer matches the ensemble.',
    cause: 'The version, the members, or the set of members that are down or behind has changed.',
    remedy: 'Save and review a new plan.',
  },
  // No check reports this. It is released, so `explain` accepts it.
  'refused.config-read-only': {
    summary: 'The server cannot write to its configuration directory.',
    cause: 'A server stores each membership change next to zoo.cfg, and otherwise forgets it at its next restart.',
    remedy: 'Make the directory writable for the user of the server.',
  },
  'refused.degraded': {
    summary: 'A member is down or not in sync.',
    cause: 'The change would leave less fault tolerance than planned.',
    remedy: 'Restore the member. A membership change can proceed with --accept degraded.',
  },
  'refused.groups': {
    summary: 'The ensemble uses hierarchical quorums.',
    cause: 'Every voter must belong to a group.',
    remedy: 'Add the server as an observer, or pass the complete membership with groups to "reconfig apply".',
  },
  'refused.id': {
    summary: 'The new id is out of range.',
    cause: 'Session ids have only one byte for the server id.',
    remedy: 'Choose an id from 1 to 255.',
  },
  'refused.leader': {
    summary: 'The change removes, demotes or moves the leader.',
    cause: 'Handing over leadership disconnects clients.',
    remedy: 'Restart the leader first with "zkops roll restart" so that another member leads, or pass --accept leader.',
  },
  'refused.keeper': {
    summary: 'The command does not apply to ClickHouse Keeper.',
    cause: 'Keeper has its own configuration, quorum protocol and files, and no AdminServer.',
    remedy: 'Use clickhouse-keeper-client, or see "zkops help live" for the commands that apply.',
  },
  'refused.locked': {
    summary: 'Another change holds the lock.',
    cause: 'Another zkops process is changing the same ensemble or directory.',
    remedy: 'Wait until that process ends.',
  },
  'refused.member': {
    summary: 'The id already belongs to a member.',
    cause: 'ZooKeeper would silently replace that entry.',
    remedy: 'Choose a new id, or use "reconfig address" or "reconfig role".',
  },
  'refused.members-differ': {
    summary: 'The members have different configurations.',
    cause: 'A member missed a change, or its files were edited.',
    remedy:
      'Align the static server lists, or run "zkops roll restart" for the member whose dynamic configuration is outdated.',
  },
  'refused.moved': {
    summary: 'The state changed after planning.',
    cause: 'Another user or tool changed the membership, or the files of the data directory.',
    remedy: 'Abort any unfinished change, and plan again.',
  },
  'refused.myid': {
    summary: 'The myid file of a standalone server cannot be prepared.',
    cause: 'It contains another id, or dataDir is relative or not writable.',
    remedy: 'Correct "id" or "dataDir" in zkops.yaml, or create myid manually.',
  },
  'refused.no-client-part': {
    summary: 'The entry has no client address.',
    cause: 'It was omitted, or the shell ended the command at an unquoted semicolon.',
    remedy: 'Append ;PORT and quote the entry. If zoo.cfg sets the client port, pass --accept no-client-part.',
  },
  'refused.no-election-port': {
    summary: 'The entry has no election port.',
    cause: 'Members need a quorum port and an election port.',
    remedy: 'Write the entry as HOST:QUORUM:ELECTION;CLIENT.',
  },
  'refused.no-executor': {
    summary: 'The members cannot be edited or restarted from here.',
    cause: "zkops has no access to a member's host, or the host does not show what runs the server.",
    remedy:
      'Pass an address, such as --connect ssh://HOST --sudo, or add the fields that the refusal names to zkops.yaml. Or follow the printed manual steps.',
  },
  'refused.no-leader': {
    summary: 'No leader was found.',
    cause: 'An election is in progress, quorum is lost, or the leader is not reachable from here.',
    remedy:
      'Check the members with "zkops ensemble status", from another host if they cannot be reached. If a majority is lost for good, see "zkops help recover".',
  },
  'refused.unreachable': {
    summary: 'No member can be reached from this host, so the state of the ensemble is unknown.',
    cause: 'The network or name resolution of this host failed, or the hosts of the members did.',
    remedy: 'Check the ensemble from another host before you touch a member. When the network is back, retry.',
  },
  'refused.no-quorum': {
    summary: 'The new membership would have no quorum.',
    cause: 'Too few of its voters are connected and in sync.',
    remedy: 'Start or repair the joiners, and retry.',
  },
  'refused.no-spare': {
    summary: 'Restarting a member would lose quorum.',
    cause: 'The other voters are not a majority, or do not have enough weight.',
    remedy: 'Add voters first, or accept the outage with --accept downtime.',
  },
  'refused.no-successor': {
    summary: 'The change moves a leader that is a quorum by itself.',
    cause: 'A moved leader must hand over to another voter. Without one, it repeats its election and never serves.',
    remedy: 'Follow the printed steps, which edit the entry in the dynamic file during an outage.',
  },
  'refused.not-authorised': {
    summary: 'The session may not write /zookeeper/config.',
    cause: 'By default only the superuser may. No login was given, the password is wrong, or no superuser is defined.',
    remedy:
      'Log in as a superuser, with --auth-user and --password-file, --jaas or a client certificate. To define a digest superuser, pass the first two flags to "reconfig enable". It sets DigestAuthenticationProvider.superDigest to USER:HASH, where HASH is the Base64 SHA-1 of USER:PASSWORD.',
  },
  'refused.not-kept': {
    summary: 'The servers have no dynamic configuration.',
    cause: 'The server is standalone, or runs 3.4.',
    remedy: 'Prepare a standalone server with "reconfig enable". On 3.4, upgrade or edit the server lists manually.',
  },
  'refused.nothing-to-do': {
    summary: 'The ensemble already has the requested membership.',
    cause: 'The request would only create a new configuration version.',
    remedy: 'No action is needed.',
  },
  'refused.pending': {
    summary: 'An earlier membership change may be uncommitted.',
    cause: 'A member has a .dynamic.next file that is newer than the committed configuration.',
    remedy: 'Start the members of both configurations, so that a leader can decide.',
  },
  'refused.reconfig-disabled': {
    summary: 'Dynamic reconfiguration is disabled.',
    cause: 'The leader runs without reconfigEnabled=true, which is off by default.',
    remedy:
      'Run the "reconfig enable" command that the refusal prints. One rolling restart sets everything that is missing.',
  },
  'refused.release': {
    summary: 'The release does not support the change safely.',
    cause:
      'Before 3.5.5, there is no quorum TLS, and a membership change can hang servers or leave their configurations different.',
    remedy: 'Upgrade first.',
  },
  'refused.releases-differ': {
    summary: 'The servers run different releases.',
    cause: 'An upgrade is unfinished, or the joiner has another release.',
    remedy: 'Install the same release everywhere, or pass --accept mixed.',
  },
  'refused.reused-id': {
    summary: 'The id was used before at another address.',
    cause: 'The old server could return and vote with the same id.',
    remedy: 'Choose a new id, or pass --accept reused-id if the old server is gone permanently.',
  },
  'refused.settings-differ': {
    summary: 'Settings that all servers must share differ.',
    cause: 'tickTime, initLimit, syncLimit, a session timeout or maxClientCnxns differs.',
    remedy: 'Align the settings, or pass --accept mixed.',
  },
  'refused.shared-address': {
    summary: 'Two members would have the same address.',
    cause: 'The new entry repeats a host and port of another member.',
    remedy: 'Choose another host or other ports.',
  },
  'refused.standalone': {
    summary: 'The server is standalone.',
    cause: 'A standalone server accepts no reconfig request, and cannot restart without downtime.',
    remedy: 'For a roll, pass --accept downtime. For a membership change, run "reconfig enable" first.',
  },
  'refused.strict': {
    summary: 'A pre-check warning was treated as an error.',
    cause: '--strict was given.',
    remedy: 'Fix the cause of the warning, or omit --strict.',
  },
  'refused.superuser-exists': {
    summary: 'A different superuser is already defined.',
    cause: 'zoo.cfg or a JVM flag has a superDigest that does not match the given user and password.',
    remedy: 'Pass the existing credentials. If they are lost, remove superDigest from every member and retry.',
  },
  'refused.superuser-unknown': {
    summary: 'An existing superuser cannot be ruled out.',
    cause: 'The JVM flags are visible neither on the host nor through the AdminServer, and zoo.cfg overrides them.',
    remedy: 'Check the JVM flags for superDigest, then pass --assume-no-superuser.',
  },
  'refused.two-leaders': {
    summary: 'The members disagree about the leader.',
    cause: 'A former leader has not noticed an election, or the addresses belong to two ensembles.',
    remedy: 'Check the addresses, wait for syncLimit to pass, and retry.',
  },
  'refused.two-voters': {
    summary: 'The change passes through or ends at two voters.',
    cause: 'Two voters tolerate no failure.',
    remedy: 'Add a voter first, or pass --accept two-voters.',
  },
  'refused.other-target': {
    summary: 'The change to continue or undo was made under another context.',
    cause:
      'The context, namespace, KUBECONFIG, DOCKER_HOST or CONTAINER_HOST has changed, so the command would change another ensemble.',
    remedy:
      'Continue the change where it began, as the refusal says. To work on the other ensemble first, pass its address with ?context=NAME. If the change was finished by hand, remove its journal.',
  },
  'refused.unfinished': {
    summary: 'An earlier change is unfinished.',
    cause: 'It is still running, or was interrupted and has been neither completed, aborted nor undone.',
    remedy: 'Wait for it, or run the command that the refusal prints.',
  },
  'refused.unknown-id': {
    summary: 'The id does not belong to a member.',
    cause: 'ZooKeeper would report success without changing anything.',
    remedy: 'Use one of the ids that the refusal lists.',
  },
  'refused.unsafe': {
    summary: 'A failure during the change could lose quorum or data.',
    cause: 'The quorum simulation found a counterexample.',
    remedy: 'Restore the members that are down or take smaller steps. To accept the risk, pass --accept unsafe.',
  },
  'refused.loopback-host': {
    summary: 'A server list mixes loopback addresses and other hosts.',
    cause: 'A server on another host would connect to itself instead of the member with the loopback address.',
    remedy: 'Use host names that all members can reach. "reconfig address" changes the entry of a member.',
  },
  'refused.wildcard-host': {
    summary: 'A server entry has a wildcard host such as 0.0.0.0.',
    cause: 'On any other machine, that address refers to the machine itself.',
    remedy: 'Supply the real host. To keep listening on all interfaces, set quorumListenOnAllIPs=true.',
  },
  'refused.wrong-id': {
    summary: 'A server has another id than expected.',
    cause: 'The address belongs to another server, or myid or zkops.yaml is wrong.',
    remedy: 'Correct the address or the id.',
  },
})
