/*
 * The warnings, errors and exceptions of healthy servers and clients. Everything else is reported.
 *
 * The list is based on the logging calls in releases 3.4 to 3.10 and on logs recorded from healthy ensembles. A message
 * is routine only if its exception is the one that the harmless cause produces.
 */

export interface Routine {
  /** Must match the first line of the record. */
  readonly message: RegExp
  /** Must match the deepest cause and the frames below it, if the record has an exception. */
  readonly exception: RegExp
  /** Why the message is harmless, and when it is not. */
  readonly reason: string
  /** Undefined if the message does not show which program wrote it. */
  readonly writer: 'server' | 'client' | undefined
  /** The message is normal during a restart or an election, but indicates a fault if it keeps repeating. */
  readonly mayFlood: boolean
  /** The message is too generic by itself, so it is routine only with the exception. */
  readonly needsException: boolean
}

/** The JVM localizes the text of system errors, so the exception type and the stack frame are matched as well. */
const DISCONNECT =
  /EOFException|EndOfStream|SocketException(?!: (?:Too many|No buffer|Permission))|Interrupted(?:IO)?Exception|Closed\w+Exception|AsynchronousClose|CancelledKey|Connection (?:reset|timed out)|Broken pipe|Socket (?:is )?closed|Connection or \w+ (?:has been )?closed|Channel eof|IOException.*\n.*sun\.nio\.ch\.(?:Socket|File)Dispatcher\w*\.(?:read|write)/
/** Without a stack trace, only the message identifies a disconnect. These are the Windows and localized messages. */
const TRANSLATED_DISCONNECT =
  /^null$|forcibly closed|connection was aborted|[^\0-\x7f]|broken pipe|Verbindung|Connexion|Conexi|Conex|Connessione|not running/i
const ANY = /^/

/** INFO messages of healthy servers, which are used to recognize a quiet log. */
export const QUIET_SERVER =
  /(?:Accepted|Closed) socket connection (?:from|for client)|Processing \w{4} command from|Established session 0x|Purge task (?:started|completed)|Unable to read additional data from client|Connection request from old client/

function or(pattern: RegExp, other: RegExp): RegExp {
  return new RegExp(`${pattern.source}|${other.source}`)
}

/** Builds entries with common properties. An entry that names no exception allows only a disconnect. */
function group(
  commonProperties: Pick<Routine, 'reason' | 'writer'> & Partial<Routine>,
  ...entries: readonly (RegExp | readonly [message: RegExp, exception: RegExp])[]
): readonly Routine[] {
  return entries.map((entry) => {
    const message = entry instanceof RegExp ? entry : entry[0]
    const exception = entry instanceof RegExp ? DISCONNECT : entry[1]
    return { message, exception, mayFlood: false, needsException: false, ...commonProperties }
  })
}

const ROUTINES: readonly Routine[] = [
  ...group(
    {
      writer: 'server',
      reason:
        'A client, probe or load balancer closed its connection without closing a session. That matters only if clients report lost connections at the same time.',
    },
    /Unable to read additional data from client|caught end of stream exception|CancelledKeyException causing close/,
    [/Exception causing close of session/, or(DISCONNECT, TRANSLATED_DISCONNECT)],
    [/Close of session 0x|Closing session 0x\w+/, or(DISCONNECT, /ClientCnxnLimit|not running/)],
    /Error sending data synchronously|Error cancelling command selection key|Unsuccessful handshake with session/,
    /trying to do i.o on a null socket|channelRead\(\) on a closed|Incoming connection has no data/,
    /Closing connection to (?!leader|peer)|Socket mode detection timed out|Unable to set socket linger/,
    // A four-letter command on a member that is not serving has no database to remove its connection from.
    [/Error closing a command socket/, or(DISCONNECT, /NullPointerException/)],
    // It has no statistics in which to count an unfinished TLS handshake either.
    [/An exception was thrown by \S+CertificateVerifier/, /NullPointerException/],
    // The AdminServer fails on this query while the member is between roles.
    [/\/commands\/(?:monitor|mntr)\b/, /NullPointerException[\s\S]*MonitorCommand/],
    [/(?:Ignoring e|E)xception reading or writing challenge/, or(DISCONNECT, /SocketTimeoutException/)],
    /Connection request from old client|Missing session 0x\w+ for validation/,
  ),
  ...group(
    {
      writer: 'server',
      reason:
        'The server rejected a request and told the client. Clients provoke such errors on purpose, for example by creating a znode that may exist.',
    },
    [/Got user-level KeeperException/, ANY],
    /Invalid session 0x|Incorrect password from|Dumping request buffer/,
    /Unknown command|is not currently serving requests for command|(?:Snapshot|Restore) request was rate limited/,
  ),
  ...group(
    {
      writer: undefined,
      reason:
        'The audit log records every rejected request as an error. Clients provoke these on purpose, for example by creating a znode that may exist.',
    },
    // An entry without a session reports that the server failed to start.
    [/session=0x\w+.*operation=.*result=failure/, ANY],
  ),
  ...group(
    {
      writer: 'server',
      mayFlood: true,
      reason:
        'A connection between two members was closed, as happens whenever a member stops or an election starts. It matters only if it repeats while no member restarts.',
    },
    /Connection broken for id|Interrupting SendWorker|Send worker leaving thread|Exception when using channel/,
    /Interrupted while waiting for message on queue|Failed to send last message|No queue of incoming messages/,
    /\*+ GOODBYE|Unexpected exception (?:in LearnerHandler|at LearnerHandler|causing shutdown while sock)/,
    /Exception while sending packets in LearnerHandler|Exception while (?:shutting down acceptor|accepting follower)/,
    [
      /Exception when (?:following|observing) the leader/,
      or(DISCONNECT, /ConnectException|NoRouteToHost|changes proposed in reconfig|learned about role change/),
    ],
    /Closing connection to leader, exception during packet send/,
    [/Unexpected exception, tries=/, or(DISCONNECT, /ConnectException/)],
    /PeerState set to LOOKING|Restarting Leader Election|Clobbering already-set QuorumCnxManager/,
    /Interrupted Exception while waiting for new message|Got interrupted before joining the listener/,
    /Exception when shutting down listener|Interrupted while (?:trying to connect|terminating|sleeping)/,
    /Exception handling connection, addr/,
    // A joiner restarts its election when it learns the membership, while the old one may still be opening connections.
    [/Exception while submitting quorum connection request/, /RejectedExecutionException/],
    /not all the Le\w+ terminated properly|destination address .* not reachable anymore/,
  ),
  ...group(
    {
      writer: 'server',
      mayFlood: true,
      needsException: true,
      reason:
        'A connection to a quorum or election port did not start a TLS handshake, as with a port probe. If it repeats while a member cannot join, that member lacks sslQuorum=true.',
    },
    [
      /reading or writing challenge|Exception while listening|[Ee]xception (?:in LearnerHandler|causing shutdown)/,
      /Blocked insecure connection attempt/,
    ],
  ),
  ...group(
    {
      writer: 'server',
      needsException: true,
      reason:
        'A connection to a quorum or election port ended without a SASL login, as with a port probe. If a member cannot join, its own log has the reason.',
    },
    [
      /Failed to authenticate using SASL(?!,)|failed to authenticate quorum learner|while connecting to quorum learner/,
      or(DISCONNECT, /using SASL: null|Read timed out|Blocked insecure connection attempt/),
    ],
  ),
  ...group(
    {
      writer: 'server',
      needsException: true,
      reason:
        'The member forwarded a request while its connection to the leader closed. It joins again without a restart. The log of the leader shows why the connection ended.',
    },
    /Severe unrecoverable error, from thread : (?:Follower|Observer)RequestProcessor/,
  ),
  ...group(
    {
      writer: 'server',
      reason: 'Members log this in normal operation: when they start, stop, join a leader or serve a client.',
    },
    [/[Ss]hutdown called/, /Exception: shutdown (?:Follower|Observer|Leader)/],
    /Got zxid 0x\w+ expected 0x|Committ?ing zxid 0x\w+ from .* not first|First is 0x|Ignoring (?:proposal|commit)\b/,
    /Truncating log to get in sync|Cannot send TRUNC to peer|Unable to find proposals from txnlog/,
    /Unhandled scenario for peer sid/,
    /QuorumPeer (?:main|responder) thread exited|Not starting Read-only server|Have smaller server identifier/,
    /setLastSeenQuorumVerifier called with stale config|This leader is not the designated leader|Suggested leader/,
    /Got EOF exception while reading the digest|configuration znode missing|Last transaction was partial/,
    /Got EOFException while reading the last processed zxid/,
    /Ignoring NoNodeException for path .* while removing ephemeral|Unexpected extra paths under session/,
    QUIET_SERVER,
    /Too busy to snap, skipping|Purge task|The socket is listening for the election accepted and it timed out/,
    [/Failed to (?:un)?register (?:with JMX|MBean)/, /javax\.management|Assertion/],
    /Last \d+ timestamps for messages|(?:sentBuffer|receivedBuffer) /,
  ),
  ...group(
    { writer: 'server', reason: 'The server comments on its configuration at every start, and continues.' },
    /only one server specified \(ignoring\)|no quorum defined in config|maxCnxns is not configured/,
    /No server failure will be tolerated|Non-optim\w+ configuration|Invalid autopurge\.snapRetainCount/,
    /is relative\. Prepend|Peer type from servers list|Using DIGEST-MD5 for quorum|Oracle is (?:not|already) set/,
    /(?:keystore|Truststore) not specified for client connection|not specified for X509(?:Key|Trust)Manager/,
    [/Unable to load jetty|Unable to register log4j JMX control/, /ClassNotFound|NoClassDefFound|javax\.management/],
  ),
  ...group(
    { writer: undefined, reason: 'The JVM or a library prints this notice at every start, and continues.' },
    /^\s*(?:SLF4J|log4j:WARN|WARNING: )|\|-(?:INFO|WARN) in |VM warning: |Store\.location not specified/,
    /ServletContextHandler.*contextPath ends with|Empty contextPath|has uncovered (?:http|HTTP) methods/,
    /ALLOW_ANONYMOUS_LOGIN=yes|Setting -D jdk\.tls/,
  ),
  ...group(
    {
      writer: 'client',
      reason:
        'The client has no JAAS section "Client", so it connects without SASL. The words "unknown error" are not about the connection. If the client cannot connect, the cause is in the lines that follow.',
    },
    /Will not attempt to authenticate using SASL/,
  ),
  ...group(
    {
      writer: 'client',
      reason:
        'Curator found no client addresses in /zookeeper/config, as with any standalone server or static configuration. It keeps using its connection string.',
    },
    /Invalid config event received/,
  ),
  ...group(
    { writer: 'client', reason: 'The client logs this when it connects or closes its session.' },
    /An exception was thrown while closing send thread|Connected to an old server; r-o mode/,
    /TGT renewal thread has been interrupted|There are no ConnectionStateListeners|State change: \w+/,
    /session timeout \[\d+\] is less than connection timeout|doesn't support Container nodes/,
  ),
  // These messages are too common to identify a server.
  ...group(
    {
      writer: undefined,
      needsException: true,
      reason: 'A connection was closed or a thread was stopped while it was in use.',
    },
    [/Unexpected [Ee]xception|Ignoring (?:unexpected )?(?:runtime )?exception/, /EndOfStream|CancelledKey/],
    [/(?:ServerCnxn|CnxnChannelHandler).*(?:Exception caught|Ignoring exception)|Exception caught.*Cnxn/, DISCONNECT],
    [/Ignoring unexpected exception|Unexpected interruption|Interrupted while wai?ting/, /InterruptedException/],
  ),
]

/** The entry for "Unable to read additional data from client", which must stay the first. */
const CLIENT_DISCONNECT = ROUTINES[0]
const ANY_MESSAGE = new RegExp(ROUTINES.map(({ message }) => message.source).join('|'))
/** Before 3.6, servers put the message of the exception on the same line, and log no stack trace. */
const INLINE_REASON = /Exception causing close of session 0x\w+(?::| due to) (\S.*?)(?: \(org\.apache\S+)?\s*$/
const CLOSED_BY_CLIENT = /^\s*\S*EndOfStreamException: Unable to read additional data from client/

/** `exceptionText` is the line of the deepest cause and the frames below it. */
export function routineOf(header: string, exceptionText: string | undefined): Routine | undefined {
  const cause = exceptionText ?? INLINE_REASON.exec(header)?.[1]
  if (cause !== undefined && CLOSED_BY_CLIENT.test(cause)) return CLIENT_DISCONNECT
  if (!ANY_MESSAGE.test(header)) return undefined
  return ROUTINES.find(
    ({ message, exception, needsException }) =>
      message.test(header) && (cause === undefined ? !needsException : exception.test(cause)),
  )
}
