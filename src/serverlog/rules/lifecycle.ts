/* Messages that show a member's identity and state. */
import { ADDRESS } from '../address.ts'
import { type Rule, rules } from './rule.ts'

const STATES = ['looking', 'leading', 'following', 'observing'] as const

/** Matches only if the state is the entire message, because votes and other messages mention it too. */
function stateRule(kind: (typeof STATES)[number]): Rule {
  const literal = kind.toUpperCase()
  const before = String.raw`(?:^\s*|[-:\]] +|INFO +|QuorumPeer(?::\d+)? +)`
  return { literal, kind, pattern: new RegExp(String.raw`${literal}(?<=${before}${literal})(?: \(org\.apache.*)?\s*$`) }
}

/** An empty capture group, such as `(?<readOnly>)`, is a flag by which the tracker recognizes the message. */
export const LIFECYCLE_RULES: readonly Rule[] = [
  {
    literal: 'Reading configuration from',
    kind: 'start',
    // A path with spaces is recognized by its extension.
    pattern: /^(?!.*ZKConfig\b).*Reading configuration from:? (?<config>.+?\.(?:cfg|conf|properties)(?!\S)|\S+)/,
  },
  { literal: 'Starting quorum peer', kind: 'peer-start', pattern: /Starting quorum peer(?:, myid=(?<id>\d+))?/ },
  { literal: 'no quorum defined in config', kind: 'standalone' },
  { literal: 'Starting server', kind: 'standalone', pattern: /Starting server(?: \(org\.apache\.zookeeper.*)?\s*$/ },
  { literal: 'Notification: ', kind: 'vote', pattern: /n\.sid:(?<subject>\d+)/ },
  { literal: 'Notification: ', kind: 'vote', pattern: /, (?<subject>\d+) \(n\.sid\)/ },
  ...STATES.map(stateRule),
  ...rules(['Have quorum of supporters', 'Learner received UPTODATE'], { kind: 'serving' }),
  // These precede the messages above, and are the last messages that a 3.4 follower logs while joining.
  ...rules(['Getting a diff from the leader', 'Truncating log to get in sync'], { kind: 'synced' }),
  { literal: 'Getting a snapshot from leader', kind: 'synced', code: 'diagnose.syncing' },
  { literal: ' - synchronization', kind: 'fact', pattern: /Peer state changed(?<phase>)/ },
  { literal: 'connected to leader, using', kind: 'fact', pattern: new RegExp(`address: (?<leader>${ADDRESS})`) },
  // A standalone server logs nothing when it is ready, but it starts this component last, and writes only when ready.
  ...rules(['Using checkIntervalMs=', 'Creating new log file'], { kind: 'serving', pattern: /(?<standaloneOnly>)/ }),
  // A member in read-only mode establishes sessions without a leader.
  { literal: 'Read-only server started', kind: 'fact', pattern: /(?<readOnly>)/ },
  { literal: 'Established session 0x', kind: 'session' },
  { literal: 'lection bind port', kind: 'fact', pattern: new RegExp(`bind port: (?<electionAddress>${ADDRESS})`) },
  ...rules(['binding to port', 'bound to port'], {
    kind: 'fact',
    pattern: /to port (?:\S*:)?(?<clientPort>\d+)/,
    isGeneric: true,
  }),
  { literal: 'Received connection request', kind: 'fact', pattern: /request (?:from )?\/?(?<caller>\S+):\d+/ },
  { literal: 'New election. My id', kind: 'fact', pattern: /My id = +(?<id>\d+)/ },
  { literal: 'Connection broken for id', kind: 'fact', pattern: /(?:for id (?<broken>\d{1,9}), )?my id = (?<id>\d+)/ },
  // From 3.10 on, this includes the id, or 0 if the connection has not sent one.
  { literal: 'GOODBYE ', kind: 'fact', pattern: /GOODBYE (?:sid:(?:(?<droppedId>[1-9]\d{0,8})|\S+) )?(?<dropped>\S+)/ },
  { literal: 'Restarting Leader Election', kind: 'fact', pattern: /(?<reconfigured>)/ },
  { literal: 'Follower sid: ', kind: 'fact', pattern: /sid: (?<outsider>\d{1,9}) not in the current config/ },
  // A leader logs this for each member that joins, in a thread that is named after the address of the connection.
  {
    literal: 'Follower sid: ',
    kind: 'vote',
    pattern:
      /(?:LearnerHandler-(?<learner>\S+?:\d+)[:\]].*?)?Follower sid: (?<subject>\d{1,9}) : info :(?<observer>.*:observer)?/,
  },
  { literal: 'Server environment:zookeeper.version', kind: 'fact', pattern: /version=(?<version>\d+\.\d+\.\d+)/ },
  { literal: 'Server environment:host.name', kind: 'fact', pattern: /name=(?<hostName>[\w.-]+)/ },
  {
    literal: 'Server environment:user.dir',
    kind: 'fact',
    pattern: /user\.dir=(?<workingDirectory>\/[^"]*?)(?: \(org\.apache.*)?\s?$/,
  },
  {
    // In this message, "datadir" is the transaction log directory.
    literal: 'Created server with tickTime',
    kind: 'fact',
    pattern: / data(?:Log)?dir (?<dataLogDir>.+?)[/\\]version-2 snapdir (?<dataDir>.+?)[/\\]version-2/,
  },
  ...rules(['Reading snapshot ', 'Snapshotting: 0x'], {
    kind: 'fact',
    pattern: /(?:Reading snapshot|Snapshotting: \w+ to) (?<dataDir>.+?)[/\\]version-2[/\\]snapshot\./,
  }),
]
