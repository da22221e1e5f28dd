import { keySpecs } from './types.ts'

const PARSER_KEYS = keySpecs('own', 'QuorumPeerConfig.parseProperties', [
  ['dataDir', 'path', null, '3.4.0', 'Directory for snapshots, epoch files and myid. Required.'],
  [
    'dataLogDir',
    'path',
    null,
    '3.4.0',
    'Directory for transaction logs (default: dataDir). Every write waits for an fsync there, so use a dedicated device.',
  ],
  [
    'autopurge.purgeInterval',
    'int hours',
    '0',
    '3.4.0',
    'How often old snapshots and logs are deleted; 0: never. 3.10 also accepts the units ms, s, m, h and d, up to 596 hours.',
    { min: 0 },
  ],
  ['autopurge.snapRetainCount', 'int', '3', '3.4.0', 'Snapshots kept by a purge; at least 3.', { min: 3 }],
])

const PASSED_KEYS = keySpecs('passed', 'FileTxnLog, FilePadding, SyncRequestProcessor, ZKDatabase, FileTxnSnapLog', [
  [
    'preAllocSize',
    'int KB',
    '65536',
    '3.4.0',
    'Logs grow in steps of this size; 0 or less: no padding.',
    { min: 1024 },
  ],
  [
    'snapCount',
    'int',
    '100000',
    '3.4.0',
    'The server takes a snapshot and rolls the log after a random number of transactions between half this value and this value.',
    { min: 10_000, max: 1_000_000 },
  ],
  ['snapSizeLimitInKb', 'long KB', '4194304', '3.6.0', 'Like snapCount, but by log size; 0 or less: disabled.'],
  ['txnLogSizeLimitInKb', 'long KB', '-1', '3.6.0', 'Size at which a log is rolled; less than 1: off.'],
  [
    'commitLogCount',
    'int',
    '500',
    '3.6.0',
    'Number of committed transactions kept in memory to sync followers; at least 500.',
    { min: 500 },
  ],
  [
    'snapshotSizeFactor',
    'decimal',
    '0.33',
    '3.5.0',
    'The leader syncs a follower from logs on disk if they are smaller than this fraction of the newest snapshot.',
  ],
  ['fsync.warningthresholdms', 'int ms', '1000', '3.4.0', 'An fsync that takes longer is logged.'],
  [
    'forceSync',
    'yes-no',
    'yes',
    '3.4.0',
    'Whether a write waits for fsync. Only the exact value "no" disables this, which is unsafe.',
  ],
  ['flushDelay', 'int ms', '0', '3.6.0', 'How long writes may wait to be flushed together.'],
  [
    'maxWriteQueuePollTime',
    'int ms',
    null,
    '3.6.0',
    'How long to wait for more writes before a flush (default: a third of flushDelay).',
  ],
  ['maxBatchSize', 'int', '1000', '3.6.0', 'Maximum number of writes per flush.'],
  ['snapshot.compression.method', 'text', '', '3.6.0', 'gz, snappy or empty; sets the snapshot file extension.'],
  [
    'digest.enabled',
    'boolean',
    'true',
    '3.6.0',
    'Stores a digest of the tree in each logged transaction and snapshot.',
  ],
  ['serializeLastProcessedZxid.enabled', 'boolean', 'true', '3.9.0', 'Stores the last processed zxid in snapshots.'],
  [
    'closeSessionTxn.enabled',
    'boolean',
    'true',
    '3.6.0',
    'Logs the ephemeral znodes of a session when it closes; disable only during an upgrade.',
  ],
  [
    'snapshot.trust.empty',
    'boolean',
    'false',
    '3.5.6',
    'Allows a start with logs but no snapshot; only for upgrades from 3.4.',
  ],
  ['datadir.autocreate', 'boolean', 'true', '3.5.0', 'Creates missing data directories at startup.'],
  [
    'db.autocreate',
    'boolean',
    'true',
    '3.6.0',
    'Treats an empty data directory as a valid database. With false, such a member does not vote until it has synced.',
  ],
  ['forceSnapshotSync', 'boolean', 'false', '3.5.5', 'The leader always sends a snapshot; for tests.'],
])

export const STORAGE_KEYS = [...PARSER_KEYS, ...PASSED_KEYS]
