/* Refusals of rolling changes. */
import { errorCatalogue } from '../finding.ts'

const SHARED = {
  evidence: 'The refusal names the server or setting. No changes were made (exit code 5).',
  source: 'zkops help roll',
}

export const ROLL_REFUSALS = errorCatalogue(SHARED, {
  'refused.blocked': {
    summary: 'The next member cannot be restarted safely.',
    cause: 'The ensemble did not meet the conditions for the restart within the waiting time.',
    remedy: 'Check the members with "zkops ensemble status", and fix the cause that the refusal names.',
  },
  'refused.blocked-path': {
    summary: 'A network path that the change needs is blocked.',
    cause:
      "A member cannot reach the quorum or election port of another, or resolves its own name to an address that the others do not use. zkops probes both ports in both directions between all voters, and a fault counts if it occurs twice. A roll also probes from an observer to the voters (to observerMasterPort, if set) when that observer or the leader restarts. A member with a static list is probed with the addresses that it will start with. No name may lead to another member. A member's own name must not resolve to a loopback or outdated address, unless it will start with quorumListenOnAllIPs=true. A fault never blocks starting a voter that is not serving, or restarting only a member that has lost its election listener. A membership change probes the new voters, and each observer that joins, changes or loses its leader, but no server that leaves or is down. It expects a refused connection on a follower's quorum port and on ports that are not yet in use. If no member can run probes, zkops tries the joiner's election port from this machine, and only a refused connection to a port that is not forwarded counts.",
    remedy: 'Find the fault with "zkops health network" and repair it, or pass --accept blocked-path.',
  },
  'refused.boot': {
    summary: 'A server would not start after the reboot of its host.',
    cause: 'The restart command reboots the host, and the unit is not enabled or a data disk is not mounted at boot.',
    remedy: 'Enable the unit, or add the disk to /etc/fstab. If something else starts the server, pass --accept boot.',
  },
  'refused.client-port': {
    summary: 'A client port that the roll closes is in use, or would stay open.',
    cause: 'Clients are connected to the port, or the server.N entries open it even without clientPort.',
    remedy: 'Move the clients, and remove the port from the entries. To go ahead anyway, pass --accept client-port.',
  },
  'refused.config': {
    summary: 'The configuration that a member would start with is invalid.',
    cause:
      'A trial start has failed, the release would reject zoo.cfg, the server cannot read one of its files, or Java would reject a flag. Or the ensemble cannot spare a member that has an untested change.',
    remedy: 'Correct the file that the refusal names. If it is valid, pass the --accept value that the refusal names.',
  },
  'refused.data': {
    summary: 'A member would not start from its data directory.',
    cause: 'The release that it will run rejects the data files or the epoch files, or the server cannot read them.',
    remedy: 'Run the "zkops data doctor" command that the refusal prints.',
  },
  'refused.data-differs': {
    summary: 'The members hold different data.',
    cause: 'A member or joiner has diverged. An election or a new member could spread its data.',
    remedy: 'Run "zkops ensemble divergence --trees" and follow its advice, or pass --accept data-differs.',
  },
  'refused.disk': {
    summary: 'A data disk of a member is full or not writable.',
    cause: 'A running server can outlast this for a while, but it does not rejoin after a restart.',
    remedy: 'Free space or make the directory writable, or pass --accept disk.',
  },
  'refused.quorum-tls': {
    summary: 'Members cannot complete a quorum TLS handshake.',
    cause:
      'A certificate has expired, is not trusted or lacks a key usage, or sslQuorum differs between the members. zkops checks the handshake in both directions between every pair of members, at each step of the change. A member that will have restarted by then is checked with the stores on its disk. Any other is checked with the certificate that its election port presents, which is read through exec if a firewall blocks the port. A member is not checked if its election port is unknown, is silent or also accepts plaintext. A health check examines only stores that have changed.',
    remedy:
      'Correct the stores, and run "zkops roll restart --member ID" for the member that the refusal names. To override, pass --accept quorum-tls.',
  },
  'refused.downgrade': {
    summary: 'The target release is older than that of a member.',
    cause:
      'The older release lacks features or applies some transactions differently. 3.4 cannot read the logs of later releases, and 3.5 cannot read compressed snapshots.',
    remedy: 'Take a backup, and pass --accept downgrade. If the files are unreadable, choose a newer release.',
  },
  'refused.upgrade-path': {
    summary: 'The upgrade needs an intermediate release.',
    cause:
      'Releases before 3.4.6 cannot be mixed with the target, and an upgrade from 3.4 to 3.7 or later is untested.',
    remedy: 'Upgrade to the release that the refusal names first.',
  },
  'refused.upgrade-release': {
    summary: 'The target release is known to lose data.',
    cause: 'ZooKeeper 3.9.3 is affected by ZOOKEEPER-4925.',
    remedy: 'Upgrade to 3.9.4 or later instead.',
  },
  'refused.executor': {
    summary: 'The executor is unusable.',
    cause:
      'The command that reaches a host (ssh, sudo, docker, kubectl or "exec") fails, prompts, or alters quoting or output.',
    remedy: 'Correct the address, your login or "exec" in zkops.yaml, as the refusal describes.',
  },
  'refused.forgetful': {
    summary: 'A voter would start without its data.',
    cause:
      'Its data directory is empty, the change points it at another one, or its files lack data that it has in memory.',
    remedy:
      'If only the running server has the data, do not stop it: save it with "data repair --remedy data.save-tree". Otherwise correct the directories. If the data is lost, see "zkops help replace-a-dead-disk".',
  },
  'refused.journal': {
    summary: 'An unreadable journal may describe an unfinished change.',
    cause: 'The journal is damaged, or has an unknown format version.',
    remedy: 'Use the zkops release that wrote it, or check the ensemble and move the file elsewhere.',
  },
  'refused.heap': {
    summary: 'The new heap does not fit the memory or the tree.',
    cause: 'The JVM would need more memory than the host or its control group has, or could not load the tree.',
    remedy: 'Choose another size, or pass --accept heap.',
  },
  'refused.jvm-flag': {
    summary: 'Java does not start with the new JVM flags.',
    cause: "The member's Java does not know a flag, or two flags conflict, such as two garbage collectors.",
    remedy: 'Correct the flag, or remove the conflicting one with --unset-jvm-flag.',
  },
  'refused.jvm-flags': {
    summary: 'A restart would lose JVM flags or the heap size of the running server.',
    cause:
      "The next command line lacks a flag, or has the launcher's default in its place. Often java.env or zookeeper-env.sh was left in the directory of the previous release.",
    remedy:
      'Copy the file, or set the flags with "zkops roll config --heap SIZE --jvm-flag FLAG". If they were removed on purpose, pass --accept jvm-flags.',
  },
  'refused.launcher': {
    summary: "No file of a member's launcher can carry the change of its JVM flags.",
    cause:
      "The flag is set in a container's definition, in the environment of a start by hand, or in a file that another ensemble or service also reads.",
    remedy: 'Change it in the place that the message names, and apply it as the message says.',
  },
  'refused.lint': {
    summary: 'The new zoo.cfg has a lint error.',
    cause: 'The change introduces an error that the current file does not have.',
    remedy: 'Correct the setting, or pass --accept with the code of the error.',
  },
  'refused.maintenance-over': {
    summary: 'The maintenance window has ended.',
    cause: 'The change began during a window that has since expired or been ended.',
    remedy: 'Start another window with "zkops maintenance start", and resume or retry.',
  },
  'refused.members-unknown': {
    summary: 'Some members of the ensemble are unknown.',
    cause: 'The servers do not report the complete membership.',
    remedy: 'Pass an address such as ssh://HOST, or list all members with --config or in zkops.yaml.',
  },
  'refused.membership': {
    summary: 'A member would start with another membership.',
    cause:
      'Its zoo.cfg has no server.N entries, the files disagree, the deployed list allows two leaders, an edit changes the list, or the host of an entry leads to another server. The host in each server.N entry must lead to server N, possibly through address translation. If server N does not have that address, and the entry has changed or the two members are connected without translation, zkops opens a connection to the address and looks for it on server N. This needs bash. If the result is wrong, --accept membership overrides it. Servers of 3.4 do not report their list, so zkops assumes the members in zkops.yaml. If that file already has the new list, a server that started before its zoo.cfg changed is assumed not to know the members that got their myid later. This needs start times and file times, and is not done for lists with groups.',
    remedy: 'Restore the list, or deploy the intermediate lists that the refusal names. See "zkops help preflight".',
  },
  'refused.not-seen': {
    summary: 'The role or id of a member is unknown.',
    cause: 'The member does not report its state, or its address matches no known server.',
    remedy:
      'Whitelist srvr and mntr. Pass an address such as ssh://HOST, or list the servers with --config or in zkops.yaml.',
  },
  'refused.not-synced': {
    summary: 'The leader does not report all followers as synced.',
    cause: 'A follower is still syncing, or has lost its connection to the leader.',
    remedy: 'Wait until "zkops ensemble status" shows all members in sync, and retry.',
  },
  'refused.not-writable': {
    summary: 'A file cannot be replaced.',
    cause: 'Its directory is not writable for the user that makes the change.',
    remedy: 'Make the change as the owner of the directory or as root.',
  },
  'refused.regenerated': {
    summary: 'An edit of zoo.cfg or of the JVM flags would not last.',
    cause:
      'A start script or a new container generates the file, or a comment in it says that Ansible, Puppet, Chef or Salt manages it.',
    remedy:
      'Change its source, and apply it as the message says. If the detection is wrong, pass --accept regenerated. To change the members, use the replica count of the chart.',
  },
  'refused.secret-readable': {
    summary: 'The change would let all users of a host read a secret.',
    cause:
      'JVM flags are visible in the process list, and the AdminServer shows them and zoo.cfg without a login. A new zoo.cfg keeps the mode of the old one, and a server with reconfigEnabled rewrites it with its own umask. zkops closes the file or its directory first, unless the server or another program might lose access.',
    remedy:
      'Put the secret into zoo.cfg, let only the server read that file, and disable the AdminServer. With reconfigEnabled, give it a directory of its own, or run the server with UMask=0027. From 3.8 on, passwordPath can name a private file with the password of a store. Otherwise pass --accept secret-readable.',
  },
  'refused.other-volume': {
    summary: 'A new container would start without the data of the old one.',
    cause: 'The Compose files mount another volume, or none, where the container has its dataDir or dataLogDir.',
    remedy: 'Restore the volume in the Compose files. A roll does not copy anything to a new volume.',
  },
  'refused.same-container': {
    summary: 'A restart would not apply a new image or environment.',
    cause:
      'Docker and Podman restart a container with the image and the environment that it was created with. A new pod has the image of its StatefulSet.',
    remedy:
      'Edit the definition, and pass the command that recreates a container with --exec. To restart the containers as they are, pass --accept same-container.',
  },
  'refused.service': {
    summary: 'The server could be stopped, but not started again.',
    cause:
      'Its unit is masked, or lacks a program, file, user or group. Or its launcher or sudo would reject the start.',
    remedy: 'Restore what the refusal names. Until then, the server would not return after a reboot either.',
  },
  'refused.root-start': {
    summary: 'The start command would run the server as root.',
    cause:
      'The command calls a start script directly, and exec runs as root. The server would create files that its own user cannot use at the next start.',
    remedy: 'Put "sudo -n -u USER" before the command in zkops.yaml, or pass --accept user.',
  },
  'refused.start-order': {
    summary: 'A quorum would form without the latest data.',
    cause:
      'A stopped member has later data than those that would elect the leader, or it cannot be read, and so may have. It would receive their data, and lose its own.',
    remedy: 'Start the member that the refusal names first, or pass --accept older-data. See "zkops help repair".',
  },
  'refused.stores': {
    summary: 'The key store or trust store of a member is unusable.',
    cause: 'A store is not configured or not readable, or a certificate would be rejected.',
    remedy:
      'Correct the store that the refusal names, or its password. "roll tls" also takes --key-store and --trust-store.',
  },
  'refused.tls': {
    summary: 'Quorum TLS cannot be switched in one rolling restart.',
    cause: 'Restarted members could not connect to the others.',
    remedy: 'Use "zkops roll tls", which switches in phases.',
  },
  'refused.java-version': {
    summary: 'A member may be unable to run the new release.',
    cause: 'ZooKeeper 3.10 requires Java 17. The member runs an older Java, or its version could not be read.',
    remedy:
      'Restart the member on Java 17 with "zkops roll restart", and make the version visible through the AdminServer, envi, or access to its host. If the upgrade itself brings Java 17, pass --accept java-version.',
  },
  'refused.unknown-release': {
    summary: 'A downgrade cannot be ruled out.',
    cause: 'The release of a member is unknown.',
    remedy: 'Check the release, then pass --accept unknown-release.',
  },
  'refused.unverified-executor': {
    summary: 'The member that a command reaches is unknown.',
    cause:
      'Its myid cannot be read, and nothing else identifies it. zkops reads myid from the data directory that the inventory or the server names. An unreadable myid is only a warning if the host name matches, or if the command uses {host}, {pod} or {ordinal}. A stopped container is only a warning if the same command reaches the other members.',
    remedy:
      'Pass an address with the rights to read myid, such as --connect ssh://HOST --sudo, or set "exec" and "dataDir" in zkops.yaml. Rolling restarts also take --accept unverified-executor.',
  },
  'refused.wrong-member': {
    summary: 'A command would reach another member.',
    cause:
      'The myid or the pod that it reaches belongs to another server, or the named server is a copy of a member or was removed.',
    remedy:
      'Correct the command, or myid if it was edited. For StatefulSet pods, use {pod} or {ordinal} instead of {id}.',
  },
})
