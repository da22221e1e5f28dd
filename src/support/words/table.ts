/*
 * The words and flags that people know from zkCli.sh, zkServer.sh, the four-letter commands, etcdctl, kubectl and the
 * shell. Dispatch, help, completion, suggestions and "zkops shell" all read this table. A released name always wins.
 *
 * Each row has its spellings, separated by commas, and their meaning. A meaning may contain these placeholders:
 *
 *   {1}, {2}   an argument, which is then not passed on
 *   {}, {,}    the value of the flag; the same, split at commas
 *   {target}   in advice, the flags that select the servers
 *   {line}     in advice, the command line without this flag
 *   {word}, {args}, {user}, {host}, {port}   in advice, those parts of the typed line
 *   {zkCli}    in advice, the typed line as a command of zkCli.sh
 */

/** For what zkops does not do under this name. `run` is a complete command line. */
export interface Advice {
  readonly why: string
  readonly run: string
}

export type Meaning = string | Advice
export type Row = readonly [spellings: string, meaning: Meaning]

const advise = (why: string, run: string): Advice => ({ why, run })

const READING_WORDS = 'ruok, srvr, mntr, conf, cons, envi, dump, dirs, wchs, wchc, wchp, isro, gtmk, hash'
const NO_SESSION = advise('this applies to the session of a shell', 'zkops shell {target}')
const LOGIN = advise('zkops takes no password on the command line', 'zkops {line} --auth-user {user}')

export const WORDS: readonly Row[] = [
  [
    'status, leader, members, member list, member ls, get members, get nodes, cluster-info, info, uptime',
    'ensemble status',
  ],
  ['nodes, servers, peers, followers, lag, members list, ensemble list, ensemble ls', 'ensemble status'],
  ['version', 'ensemble status --versions'],
  ['health, check, ping, healthcheck, health-check, cluster-health, ensemble health, alarm list', 'health check'],
  ['canary, smoketest', 'health canary'],
  ['check perf, bench, benchmark', 'health canary --performance'],
  ['certs, certificates', 'health certs'],
  ['forecast', 'health forecast'],
  ['top', 'ensemble top'],
  ['connections, conns, clients, client list', 'ensemble connections'],
  ['sessions, session list, session ls, lease list', 'ensemble sessions'],
  ['watches, watchers', 'ensemble watches'],
  ['locks', 'inspect locks'],
  ['logs', 'ensemble logs'],
  ['metrics, stats', 'ensemble metrics'],
  ...READING_WORDS.split(', ').map((word): Row => [word, `ensemble metrics --command ${word} --here`]),
  ['4lw', 'ensemble metrics --command {1} --here'],
  ['divergence, consistency, ensemble diff, ensemble compare, ensemble hashkv', 'ensemble divergence'],

  ['ls, list, children, getChildren', 'znode ls'],
  ['ll', 'znode ls --long'],
  ['ls2', 'znode ls --stat'],
  ['get, cat, read, getData', 'znode get'],
  ['stat, exists, describe', 'znode stat'],
  ['getAcl, acl get', 'znode stat --acl-only'],
  ['sync', 'znode stat --sync'],
  ['tree', 'znode tree'],
  ['find', 'znode find'],
  ['grep', 'znode find --data={1}'],
  ['getEphemerals, ephemerals', 'znode find --kind=ephemeral'],
  ['getAllChildrenNumber, count', 'znode ls --recursive --count'],
  ['du, size', 'znode du'],
  ['watch', 'znode watch --children'],
  ['addWatch', 'znode watch --recursive'],
  ['listquota', 'znode get /zookeeper/quota{1} --recursive'],
  ['diff, compare', 'znode diff'],
  ['export', 'znode export'],

  ['create, mk, touch', 'znode create'],
  ['mkdir', 'znode create --parents'],
  ['set, update, setData', 'znode set'],
  ['put', 'znode set --create'],
  ['edit', 'znode set --edit'],
  ['cp, copy', 'znode cp'],
  ['rm, delete, del, rmdir', 'znode rm'],
  ['deleteall, rmr', 'znode rm --recursive'],
  ['setAcl, set-acl, acl set', 'znode setacl'],
  ['acl add', 'znode setacl {1} --add {2}'],
  ['acl remove', 'znode setacl {1} --remove {2}'],
  ['import', 'znode import'],
  ['undo', 'znode undo'],
  ['cli, zkCli, repl, console', 'shell'],
  ['connect', 'shell --connect {1}'],

  ['txnlog, txlog', 'log dump'],
  ['df, disk', 'data ls --usage'],
  ['snapshots', 'data ls'],
  ['purge, prune, cleanup, clean, compact, compaction, defrag', 'data purge'],
  ['doctor, troubleshoot', 'diagnose'],
  ['fsck', 'data doctor'],
  ['repair', 'data repair'],
  ['lint, validate', 'config lint'],
  ['config show, config view, config list, settings', 'ensemble metrics --settings'],
  ['config get', 'ensemble metrics {1} --settings'],
  ['config set', 'roll config --set {1}={2}'],
  ['config unset', 'roll config --set {1}='],
  ['heap', 'roll config --heap {1}'],
  ['init', 'config inventory init'],
  ['restart', 'roll restart --here'],
  ['rollout restart, rolling restart, rolling-restart, ensemble restart', 'roll restart'],
  ['rollout status', 'roll status'],
  ['upgrade, ensemble upgrade', 'roll upgrade'],
  ['scale, ensemble scale', 'reconfig scale'],
  ['add, member add, members add, ensemble add, add-member, add-server', 'reconfig add'],
  ['remove, member remove, member rm, member delete, members remove', 'reconfig remove'],
  ['ensemble remove, remove-member, remove-server', 'reconfig remove'],
  ['replace, member replace', 'reconfig replace'],
  ['member update', 'reconfig address'],
  ['member promote', 'reconfig role {1} participant'],
  ['snapshot save', 'backup create --repo {1}'],
  ['snapshot create, snapshot take', 'backup create'],
  ['backups', 'backup ls'],
  ['snapshot restore', 'snapshot build'],
  ['restore', 'backup restore'],

  ['addauth', advise('a login lasts for one command or shell', 'zkops shell {target} --auth-user {user}')],
  ['whoami', advise('this applies to the session of a shell', 'echo whoami | zkops shell {target}')],
  ['cd, pwd, close, quit, exit, history, redo, clear, txn', NO_SESSION],
  [
    'printwatches, removewatches',
    advise('a watch prints its events until it is interrupted', 'zkops watch / {target}'),
  ],
  ['setquota, delquota', advise('zkops does not change quotas', '{zkCli}')],
  [
    'mv, move, rename',
    advise('ZooKeeper cannot rename a znode', 'zkops cp {1} {2} {target} && zkops rm -r {1} {target}'),
  ],
  ['make-mirror', advise('zkops copies once, and does not mirror', 'zkops cp / {1}/ {target}')],
  ['lease', advise('ZooKeeper has sessions and "create --ttl" instead of leases', 'zkops sessions {target}')],
  ['lock', advise('zkops shows locks, but does not take them', 'zkops inspect locks {target}')],
  ['elect', advise('zkops shows elections, but does not join them', 'zkops inspect elections {target}')],
  ['user, role, auth', advise('ZooKeeper has an ACL on each znode instead of users', 'zkops help secure-an-ensemble')],
  ['move-leader', advise('the members elect their leader, and no request can choose it', 'zkops status {target}')],
  [
    'start, stop',
    advise(
      'that is left to the unit or script that runs the server, which the plan of a restart names',
      'zkops restart {args} {target} --dry-run',
    ),
  ],
  [
    'reload, config reload',
    advise('a server reads its settings only when it starts', 'zkops restart --all {target} --dry-run'),
  ],
  ['start-foreground, print-cmd', advise('zkops does not replace the launcher', 'zkServer.sh {word} {args}')],
  ['srst, crst, stmk', advise('zkops sends only the four-letter commands that read', 'echo {word} | nc {host} {port}')],
  ['bundle', advise('a diagnosis collects the bundle', 'zkops diagnose --collect --save bundle.tar.gz {target}')],
  ['cron', advise('monitoring uses "zkops health check --changes"', 'zkops help monitoring')],
]

/** The words that "zkops help" names. */
export const COMMON_WORDS =
  'status, health, top, logs, metrics, sessions, ls, get, stat, tree, find, grep, watch, create, set, rm, cp, undo, df, purge, restart'

export const TOPIC_WORDS: readonly (readonly [spellings: string, topic: string])[] = [
  ['cluster, endpoint, server', 'ensemble'],
  ['node, znodes', 'znode'],
  ['txnlog, txlog', 'log'],
]

/** Within a topic, a word stands for the first one of its group that the topic has. No group mixes reads and changes. */
export const SYNONYMS: readonly (readonly string[])[] = [
  ['ls', 'list'],
  ['show', 'status', 'get', 'cat', 'dump', 'describe', 'info', 'view', 'print', 'read'],
  ['check', 'verify', 'lint', 'doctor', 'validate', 'test'],
  ['diff', 'compare'],
  ['stat', 'stats'],
  ['rm', 'remove', 'delete', 'del'],
  ['purge', 'expire', 'clean', 'cleanup', 'prune'],
  ['create', 'add', 'save'],
  ['repair', 'fix'],
]

const THEN_STAT = advise('a change prints no stat', 'zkops {line} && zkops stat {1} {target}')
const RECONFIG_FLAGS: readonly Row[] = [
  ['-s', ''],
  ['-v {}', advise('a plan applies only to the configuration version that it shows', 'zkops {line}')],
]
const FROM_FILE: Row = ['-f {}, --from-file {}', '--file {}']
const ALL_MEMBERS: Row = ['--all', '']
/** A search is always recursive, has extended expressions, and prints paths instead of lines. */
const GREP_DEFAULTS: Row = ['-r, -R, -E, -n', '']
const PEER_URLS: Row = ['--peer-urls {}', '--spec {}']

/**
 * The flags of other tools, by command. A meaning that begins with a command runs that one instead. An empty meaning
 * stands for what zkops does anyway.
 */
export const FLAGS: Readonly<Record<string, readonly Row[]>> = {
  '*': [
    [
      '-server {}, --server {}, --endpoints {}, --endpoint {}, --host {}, --hosts {}, -z {}, --zk {}, --zookeeper {}',
      '--connect {}',
    ],
    ['-y, --yes', '--execute'],
    ['-w json, -o json, --write-out json, --output json, --format json', '--json'],
    ['-w table, -w simple, --write-out table, --write-out simple, -o wide, --cluster, -waitforconnection', ''],
    ['-timeout {}', '--timeout {}ms'],
    ['--command-timeout {}, --dial-timeout {}', '--timeout {}'],
    ['-client-configuration {}', '--client-config {}'],
    ['--cacert {}', '--tls-ca {}'],
    ['--cert {}', '--tls-cert {}'],
    ['--key {}', '--tls-key {}'],
    ['--context {}', '--ensemble {}'],
    ['--auth {}, --user {}, -u {}', LOGIN],
  ],
  'znode ls': [
    ['-w', 'znode watch --children'],
    ['-r, --prefix', '--recursive'],
    ['-la, -al, -lh', '--long'],
    ['--count-only', '--count'],
    ['-a, --sort, --keys-only', ''],
  ],
  'znode get': [
    ['-w', 'znode watch'],
    ['--keys-only', 'znode find'],
    ['--count-only', 'znode ls --count'],
    ['--prefix, -r', '--recursive'],
    ['-w fields, --write-out fields', '--stat'],
    ['--print-value-only, --consistency s', ''],
    ['--consistency l', '--sync'],
    ['--pretty', '--decode'],
    ['--rev {}', advise('older values are in the transaction logs', 'zkops log history {1} {target}')],
    ['-b', advise('a pipe gets the exact bytes', 'zkops {line} | base64')],
    ['-x, --hex', advise('a pipe gets the exact bytes', 'zkops {line} | od -A x -t x1z')],
  ],
  'znode stat': [
    ['-w', 'znode watch'],
    ['-s', 'znode stat'],
  ],
  'znode watch': [
    ['--prefix, -r', '--recursive'],
    ['-m PERSISTENT', 'znode watch --children'],
    ['-s, -m PERSISTENT_RECURSIVE, --forever', ''],
    ['--rev {}', advise('earlier changes are in the transaction logs', 'zkops log history {1} {target}')],
  ],
  'znode find': [
    ['-name {}, --name {}', '--match **/{}'],
    ['-path {}', '--match {}'],
    ['-type {}, --type {}', '--kind={}'],
    ['--ephemeral', '--kind=ephemeral'],
    ['--prefix', ''],
    GREP_DEFAULTS,
  ],
  'snapshot find': [GREP_DEFAULTS],
  'znode tree': [['-L {}', '--depth {}']],
  'znode du': [
    ['-s, -sh, -hs', '--depth 0'],
    ['-h', ''],
    ['--max-depth {}', '--depth {}'],
  ],
  'znode create': [['-c', '--container'], ['-t {}', '--ttl {}ms'], ['-r, --recursive', '--parents'], FROM_FILE],
  'znode set': [
    FROM_FILE,
    ['-v {}', '--if-version {}'],
    ['-s', THEN_STAT],
    ['-b', advise('binary values come from standard input', 'echo {2} | base64 -d | zkops set {1} - {target}')],
    ['--ttl {}', advise('only a new znode can get a TTL', 'zkops create {1} {2} --ttl {}s {target}')],
  ],
  'znode rm': [
    ['-v {}', '--if-version {}'],
    // `deletionFlags` also adds --if-exists for -f.
    ['-rf, -fr, -Rf, --prefix', '--recursive'],
    ['-f, -b {}', ''],
  ],
  'znode setacl': [
    ['-s', THEN_STAT],
    ['-v {}', advise('a plan applies only to the ACL that it shows', 'zkops {line}')],
  ],
  'znode cp': [['-r, -R, -a, --recursive', '']],
  'ensemble logs': [['--tail {}', '--lines {}']],
  'ensemble status': [ALL_MEMBERS],
  'ensemble metrics': [['--cluster', '--all']],
  'health check': [ALL_MEMBERS, ['--nagios', '--format nagios']],
  'data ls': [['-h', '']],
  'data purge': [
    ['-n {}, --count {}, --retain {}', '--keep {}'],
    ['--older-than {}', '--keep-for {}'],
  ],
  backup: [['--repo {}, --to {}, --output {}, -o {}', 'backup create --repo {}']],
  'snapshot build': [['--data-dir {}', '--output {}']],
  'roll restart': [['--all, --rolling', 'roll restart']],
  'roll upgrade': [['--version {}', '--to {}']],
  snapshot: [['-d', 'snapshot dump']],
  'log dump': [['-d, --dump', '']],
  config: [
    ['-w', 'znode watch /zookeeper/config'],
    ['-s', 'znode get /zookeeper/config --stat'],
    ['-c', 'reconfig show'],
  ],
  reconfig: [
    ['-add {}', 'reconfig add {,}'],
    ['-remove {}', 'reconfig remove {,}'],
    ['-members {}', 'reconfig apply --servers {,}'],
    ['-file {}', 'reconfig apply {}'],
  ],
  'reconfig add': [
    ...RECONFIG_FLAGS,
    PEER_URLS,
    [
      '-remove {}',
      advise('adding and removing are separate changes', 'zkops {line} && zkops reconfig remove {,} {target}'),
    ],
  ],
  'reconfig remove': RECONFIG_FLAGS,
  'reconfig apply': RECONFIG_FLAGS,
  'reconfig address': [PEER_URLS],
}

/** One entry for each spelling. */
export function entriesOf<T>(rows: readonly (readonly [string, T])[]): (readonly [spelling: string, meaning: T])[] {
  return rows.flatMap(([spellings, meaning]) => spellings.split(', ').map((spelling) => [spelling, meaning] as const))
}
