import { ASK_DIAGNOSE } from '../support/advice.ts'
import { type FindingCatalogue, findingFactory } from '../support/finding.ts'

/** Findings derived from server logs. Startup failures use the codes of `data doctor`. */
export const SERVER_LOG_FINDINGS = {
  'diagnose.admin-port-in-use': {
    summary: 'The AdminServer port is in use, and the member runs without its AdminServer.',
    cause: 'Another program or another member on the same host listens on the port, which is 8080 by default.',
    evidence:
      '"Problem starting AdminServer" with "Address already in use". "zkops data doctor" exempts the warning from its exit code, because the member still serves.',
    remedy: 'Set admin.serverPort to a free port, or set admin.enableServer=false.',
    source: 'QuorumPeer.start',
  },
  'diagnose.bind-failed': {
    summary: 'The server cannot listen on one of its addresses.',
    cause:
      'The address is that of another member, a public, NAT or service address, or an outdated DNS record; or the port is in use or not permitted.',
    evidence:
      'A BindException, "Leader failed to initialize any of the following sockets", or the end of the election listener. If the server also dials its own host.name as a peer, it has the id of another member, which is reported as data.other-id.',
    remedy:
      'Check whether the port is in use ("ss -ltnp") and whether the address is on this host ("ip address"). Behind NAT or a service, set quorumListenOnAllIPs=true.',
    source: 'QuorumCnxManager.Listener, Leader.createServerSocket, ServerCnxnFactory.configure',
  },
  'diagnose.client-ahead': {
    summary: 'A client has seen a higher zxid than the server has.',
    cause: 'The data was wiped or restored from a backup, the member is lagging, or the client used another ensemble.',
    evidence:
      '"Refusing session request for client … as it has seen zxid". Unless it is periodic, the fault counts as over after five minutes without the message. With --collect, 30 seconds are enough.',
    remedy: 'Check whether the server lost data. If the reset or restore was intended, restart the clients.',
    source: 'ZooKeeperServer.processConnectRequest',
  },
  'diagnose.client-mismatch': {
    summary: 'A client uses a protocol, request or scheme that the server does not support.',
    cause: 'The client has the wrong address, expects a newer release, or needs a setting that the server lacks.',
    evidence: 'The requests that the server rejected. The server is healthy, but that client fails on every attempt.',
    remedy: 'Correct the client, or enable the feature on all members.',
    source: 'ZooKeeperServer.submitRequest, PrepRequestProcessor',
  },
  'diagnose.client-on-election-port': {
    summary: 'A client connects to the election port instead of the client port.',
    cause:
      'Its connection string has the last port of a server.N entry. The server reads the connect request as a server id.',
    evidence: '"Connection broken for id" or "Invalid server id" with 188978561024 or 193273528320.',
    remedy: 'Correct the connection string of that client to clientPort (usually 2181). The members need no change.',
    source: 'QuorumCnxManager.handleConnection',
  },
  'diagnose.connection-limit': {
    summary: 'The server refuses connections above its limit.',
    cause: 'A client leaks connections, or many clients share one address behind NAT or a proxy.',
    evidence:
      '"Too many connections", with the address and the limit. While the server logs this message, it explains closed connections, but never "Connection refused". Unless it is periodic, the fault counts as over after five minutes without the message. With --collect, 30 seconds are enough.',
    remedy: 'Fix the client at that address, or raise maxClientCnxns (per address) or maxCnxns (total).',
    source: 'NIOServerCnxnFactory, NettyServerCnxnFactory',
  },
  'diagnose.duplicate-id': {
    summary: 'Two servers have the same id.',
    cause: 'A myid file was copied or generated equally on two hosts, or two server.N entries lead to the same server.',
    evidence:
      '"a connection request from a server with our own ID", or two different logs with one id at the same time.',
    remedy:
      'On each host, compare myid with the N of the server.N entry that has its address, and check that each entry resolves to a different server. Logs of different ensembles must be diagnosed separately.',
    source: 'QuorumCnxManager.handleConnection',
  },
  'diagnose.election-loop': {
    summary: 'Elections repeat, because the member cannot keep the role that it was elected to.',
    cause:
      'The quorum port of the leader is unreachable, the sync takes longer than initLimit, or the server lists differ.',
    evidence:
      'At least three elections in a row that do not end in serving, or eight elections at most a minute apart.',
    remedy:
      'Check that members reach the quorum port of each other and have the same server list, and that large packets pass (MTU). Raise initLimit only if the snapshot is large.',
    source: 'QuorumPeer.run, Learner.connectToLeader, Leader.getEpochToPropose',
  },
  'diagnose.fatal-error': {
    summary: 'The server exited, or one of its threads died.',
    cause: 'An I/O error or a bug, as the exception shows; or a kill, as for a full heap or a memory limit.',
    evidence:
      'A non-zero exit code, an uncaught exception or "Severe unrecoverable error", for a reason that no other rule knows. With --collect, also an automatic restart of the unit, container or pod.',
    remedy:
      'Read the stack trace at that line. After an I/O error, check the kernel log and run "zkops data doctor" before a restart.',
    source: 'ZooKeeperCriticalThread.handleException',
  },
  'diagnose.foreign-protocol': {
    summary: 'A program sends another protocol to a port of the server.',
    cause: 'An HTTP probe, a metrics scraper or a port scanner. The server closes the connection and is not affected.',
    evidence:
      'A length or a server id that is really the first bytes of a request, or a few failed handshakes. A connection that never got a session or a valid server id counts as a probe, and all probes share one note. A rejected greeting, such as a TLS handshake on a plaintext port, becomes a warning after three attempts over two seconds. While other protocols show a port scan, it takes ten attempts over five minutes.',
    remedy:
      'Ignore the message, or point the probe or scraper to the AdminServer or the metrics port. Do not raise jute.maxbuffer.',
    source: 'NIOServerCnxn.readLength, QuorumCnxManager.handleConnection',
  },
  'diagnose.incomplete': {
    summary: 'A part of the input was not examined.',
    cause: 'A file is unreadable, damaged or in an unsupported format, or the input exceeds a limit.',
    evidence: 'The file and the reason.',
    remedy: 'Pass the file in a readable form if it may cover the incident.',
    source: 'zkops diagnose',
  },
  'diagnose.isolated': {
    summary: 'A member is cut off from the other members.',
    cause: 'Its network or a firewall blocks the election port, or it has outdated addresses for its peers.',
    evidence:
      'A long election in which the member hears no peer, while other members are running. A member that cannot resolve the names of its peers is not reported as isolated.',
    remedy:
      'Check the network, firewall and DNS of that member with zkops health network. If all its paths are open, run zkops roll restart.',
    source: 'FastLeaderElection.lookForLeader, QuorumCnxManager.connectOne',
  },
  'diagnose.jvm-pause': {
    summary: 'The JVM or its host was paused.',
    cause: 'Garbage collection, swapping, CPU throttling of a container, or a suspended virtual machine.',
    evidence:
      '"Detected pause in JVM or host machine", which servers log with jvm.pause.monitor=true. A stall of two seconds or more explains slow or missing answers until its own length plus 30 seconds has passed, but never "Connection refused". Unless it is periodic, the fault counts as over after five minutes without the message.',
    remedy:
      'Compare the pause with the GC log. If no collection explains it, check swap, CPU limits and the hypervisor.',
    source: 'JvmPauseMonitor',
  },
  'diagnose.leader-epoch-behind': {
    summary: 'A member refuses the leader, whose epoch is lower than one that the member has accepted.',
    cause: 'The other members were wiped or restored, or this member has epoch files from another ensemble.',
    evidence: '"Leaders epoch, … is less than accepted epoch".',
    remedy:
      'Do not wipe this member: it may have the only complete data. Compare the data directories with "zkops data compare" first.',
    source: 'Learner.registerWithLeader',
  },
  'diagnose.leader-lost': {
    summary: 'A follower or observer lost its connection to the leader.',
    cause:
      'The leader stopped or lost its quorum, or it dropped a slow member. Every restart of the leader causes this message.',
    evidence: '"Exception when following the leader", with an exception that no other rule knows.',
    remedy: 'Pass the logs of all members to "zkops diagnose LOGS". The cause is usually in the log of the leader.',
    source: 'Follower.followLeader, Observer.observeLeader',
  },
  'diagnose.log-flood': {
    summary: 'One warning floods the log.',
    cause:
      'Something retries without success. No rule knows the message, or it is routine only while a member restarts.',
    evidence:
      'At least 100 occurrences of an unknown warning in quick succession, or 300 of a routine one in a minute.',
    remedy: 'Read the record at that line, and check the address or session that it names.',
    source: 'zkops diagnose',
  },
  'diagnose.loopback-bind': {
    summary: 'A member listens for its peers on a loopback address.',
    cause: 'Its server.N entry says localhost, or /etc/hosts maps its host name to 127.0.1.1.',
    evidence:
      '"my election bind port" with a loopback address, in an ensemble on several hosts whose members do not reach it.',
    remedy:
      "Map the host name to the real address in that member's /etc/hosts, correct its server.N entry, or set quorumListenOnAllIPs=true.",
    source: 'QuorumCnxManager.Listener',
  },
  'diagnose.no-leader': {
    summary: 'The logs end while a member has no leader.',
    cause: 'A majority of the voters is stopped or unreachable.',
    evidence:
      'LOOKING, "Not sufficient followers synced" or a long "Notification time out", without a later role. The timeline shows a period without a leader if it ends with a new leader, or if no log shows a member that kept its role. In a log with gaps, an established session shows that the member was serving.',
    remedy:
      'Find out which members are running and can reach each other, with zkops health network. Pass the logs of all members to "zkops diagnose LOGS".',
    source: 'QuorumPeer.run, Leader.lead',
  },
  'diagnose.open-files': {
    summary: 'The server has no file descriptors left.',
    cause: 'The limit of the process is too low for the number of client connections.',
    evidence: '"Too many open files". The shortage counts as over once the server has served for five more minutes.',
    remedy: 'Raise the limit (LimitNOFILE or ulimit -n), and look for clients that leak connections.',
    source: 'accept(2), open(2): EMFILE',
  },
  'diagnose.out-of-memory': {
    summary: 'The server ran out of memory.',
    cause:
      'The tree, watches or queued requests outgrew the heap, or the JVM ran out of direct buffers, metaspace or native memory.',
    evidence:
      'OutOfMemoryError, or with --collect a heap dump from before the latest start. The fault counts as over after a restart, or once the server has rejoined and served for five minutes.',
    remedy:
      'For "Java heap space" or "GC overhead limit", raise -Xmx. To find the largest subtrees, run "zkops snapshot du".',
    source: 'java.lang.OutOfMemoryError',
  },
  'diagnose.oversized-packet': {
    summary: 'A request or a packet from another member exceeds jute.maxbuffer.',
    cause: 'A client writes a large value or multi, or restores many watches, or the members have different limits.',
    evidence:
      '"Len error" or "Unreasonable length", with a length of up to 128 MiB. Larger values come from other protocols.',
    remedy: 'Make the client send less, or set the same larger -Djute.maxbuffer on all members and clients.',
    source: 'NIOServerCnxn.readLength, BinaryInputArchive.checkLength',
  },
  'diagnose.peer-unreachable': {
    summary: 'A member cannot connect to the election port of a peer.',
    cause:
      'The peer is stopped, listens on another address, or is behind a firewall. The message is normal while a peer restarts.',
    evidence:
      '"Cannot open channel to N", or "GOODBYE" in the log of the leader, if the peer does not return or the quorum is lost. The log of the leader counts once a follower has been missing for ten seconds, unless the membership changed afterwards. A serving observer does not log the return of a peer, so a peer that only observers report is only a note.',
    remedy:
      'Check that the peer is running, and pass its log to "zkops diagnose LOG". If it is, check its server.N entry and the firewall.',
    source: 'QuorumCnxManager.connectOne',
  },
  'diagnose.peer-unresolved': {
    summary: 'The host name of a member does not resolve.',
    cause:
      'A wrong server.N entry or a DNS failure. In Kubernetes, the name of a pod does not resolve while it restarts.',
    evidence: 'UnknownHostException or "Failed to resolve address".',
    remedy:
      'Fix the server.N entry or the DNS record. In Kubernetes, set publishNotReadyAddresses on the headless service.',
    source: 'QuorumCnxManager.connectOne, QuorumServer.recreateSocketAddresses',
  },
  'diagnose.port-in-use': {
    summary: 'A port of the server is in use.',
    cause:
      'An earlier server process is still running, another program has the port, or two members on one host have the same myid.',
    evidence: '"Address already in use".',
    remedy:
      'Find the process with "ss -ltnp". If it is not an earlier server, free the port or change it. The AdminServer uses port 8080 by default.',
    source: 'ServerCnxnFactory.configure, QuorumCnxManager.Listener, JettyAdminServer.start',
  },
  'diagnose.routine': {
    summary: 'Healthy servers log this message too.',
    cause:
      'A probe or client closed its connection, a request failed for its client, or a member stopped, restarted or joined.',
    evidence:
      'The message alone shows no fault. Routine messages come from probes that disconnect or send HTTP, requests that fail only for their client, single session expiries, and the restart of a peer. One with an unusual exception or reason is still reported.',
    remedy: 'If something is wrong, pass the whole logs of all members to "zkops diagnose LOGS" to find the cause.',
    source: 'NIOServerCnxn, QuorumCnxManager, LearnerHandler',
  },
  'diagnose.sasl': {
    summary: 'SASL authentication failed.',
    cause: 'A wrong password, principal or keytab, a missing JAAS section, clock skew, or a client without SASL.',
    evidence: 'A SaslException or LoginException, or a message about failed SASL authentication.',
    remedy: 'Compare the JAAS files of both sides. With Kerberos, check the keytab, the principal and the clocks.',
    source: 'ZooKeeperServer.processSasl, SaslQuorumAuthServer, SaslQuorumAuthLearner',
  },
  'diagnose.server-lists-differ': {
    summary: 'The members have different server lists.',
    cause:
      'A server.N entry was added or removed on only some members, or a member was not restarted after the change.',
    evidence: '"Invalid server id", ignored votes, or a peer that only some members dial.',
    remedy: `Members with different lists count different majorities, and one that has led its own would rejoin with a different tree. ${ASK_DIAGNOSE}`,
    source: 'QuorumCnxManager.connectOne, FastLeaderElection.lookForLeader',
  },
  'diagnose.session-expiry': {
    summary:
      'Many sessions expired at once, or those of one client repeatedly, and their ephemeral znodes were deleted.',
    cause:
      'The clients lost the network or were killed or paused, or the server was paused for longer than their timeout.',
    evidence:
      'At least 10 "Expiring session" messages within 10 seconds, or a client that returns three times with an expired session. Sessions that expire within a minute of a start or an election are attributed to that outage. Expired sessions remain a warning after the incident is over.',
    remedy: 'Check the client hosts and the network at that time. "zkops log session" shows what a session owned.',
    source: 'ZooKeeperServer.expire',
  },
  'diagnose.slow-fsync': {
    summary: 'Writing the transaction log to disk was slow.',
    cause:
      'The disk is shared, throttled or failing. Writes wait for it, and a member that exceeds syncLimit is dropped.',
    evidence:
      '"fsync-ing the write ahead log", which servers log above fsync.warningthresholdms. A stall of two seconds or more explains slow or missing answers until its own length plus 30 seconds has passed, but never "Connection refused". Unless it is periodic, the fault counts as over after five minutes without the message.',
    remedy: 'Check the disk of dataLogDir with "iostat -x 1", and give the transaction log a device of its own.',
    source: 'FileTxnLog.commit',
  },
  'diagnose.start-failed': {
    summary: 'The server failed to start for a reason that no rule knows.',
    cause: 'The exception in the log gives the reason.',
    evidence:
      '"exiting abnormally", "Unable to load database on disk", an exception in the main thread, or an error of the start script or the Java launcher.',
    remedy: 'Read the error at that line and the lines around it, and run "zkops diagnose LOG ZOO_CFG DATA_DIR".',
    source: 'QuorumPeerMain.main, ZooKeeperServerMain.main',
  },
  'diagnose.sync-timeout': {
    summary: 'The leader and a follower did not hear from each other in time.',
    cause: 'One of them was paused or stalled on its disk, or the network between them failed.',
    evidence:
      '"Read timed out" on the quorum connection, or "Closing connection to peer due to transaction timeout". Unless it is periodic, the fault counts as over after five minutes without the message.',
    remedy:
      'Check the GC log, disk and network of the other member at that time. jvm.pause.monitor=true logs pauses. Raise syncLimit (initLimit while joining) only if stalls are expected.',
    source: 'LearnerHandler.ping, Learner.readPacket; syncLimit and initLimit',
  },
  'diagnose.syncing': {
    summary: 'A member is receiving a snapshot from the leader, and does not serve until it has all of it.',
    cause: 'The member is empty or far behind, and the snapshot is large or the network is slow.',
    evidence: '"Getting a snapshot from leader", without a later role.',
    remedy:
      'Wait: a restart begins the transfer again. If the leader drops the member and the transfer repeats, check the link for packet loss and a wrong MTU, and then raise initLimit.',
    source: 'Learner.syncWithLeader',
  },
  'diagnose.thread-limit': {
    summary: 'The JVM cannot create a thread.',
    cause: 'A limit on processes, a seccomp profile that rejects clone3, or no memory outside the heap.',
    evidence: '"unable to create native thread" or "pthread_create failed".',
    remedy:
      'Check the process limit (ulimit -u, TasksMax, the pids limit of the container) and the seccomp profile. A larger heap does not help.',
    source: 'pthread_create(3): EAGAIN, EPERM',
  },
  'diagnose.tls': {
    summary: 'A TLS connection or the TLS setup failed.',
    cause:
      'An expired or untrusted certificate, a host name mismatch, an unreadable key store, or TLS on only one side.',
    evidence: 'A failed handshake, a key store error, plaintext on a TLS port, or a handshake on a plaintext port.',
    remedy: 'Check that both sides use TLS on that port, and check the certificates with zkops health certs.',
    source: 'X509Util, ZKTrustManager, NettyServerCnxnFactory',
  },
  'diagnose.unknown-error': {
    summary: 'A log has an error or exception that no rule explains.',
    cause: 'The deepest cause of the record gives the reason. It is not among the messages of healthy servers.',
    evidence:
      'ERROR records and exceptions, grouped by their deepest cause. Up to ten groups are listed, the most frequent and the latest, and one more finding counts the rest. A fault that logs no recovery counts as over after five minutes without its message, and is then only a note unless it caused another fault. Three bursts make it periodic, provided that intervals above an hour are similar. A periodic fault is one incident, which lasts until two expected bursts have not occurred.',
    remedy: 'Read the record at that line, and compare its time with that of the trouble.',
    source: 'zkops diagnose',
  },
  'diagnose.unknown-warning': {
    summary: 'A log has a warning that no rule explains.',
    cause: 'The message is not among those of healthy servers, but it is rare and has no exception.',
    evidence: 'WARN records, grouped by their message.',
    remedy: 'Read the record at that line if its time is that of the trouble.',
    source: 'zkops diagnose',
  },
} satisfies FindingCatalogue

export const serverLogFinding = findingFactory(SERVER_LOG_FINDINGS)
