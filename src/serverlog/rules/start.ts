/* Startup failure messages. They have the codes that "zkops data doctor" reports for the same faults. */
import { type Rule, rules } from './rule.ts'

/** Matches the first line of a record that reports an aborted startup. */
export const ABORT = /exiting abnormally|Unable to load database on disk|Severe unrecoverable error, exiting/
/** Frames of the code that loads the data at startup. */
const LOADING = /\.loadData|Unable to load database|exiting abnormally/
const OTHER_FILE_ERROR = /version-2\S* \((?!No space|Disk quota|Too many open|No such file|The system cannot find)/
const LONG_RECORD = ['data.record-oversized', 'data.limit-overflow', 'log.undecodable']

function failure(code: string, literals: readonly string[], rest: Partial<Rule> = {}): readonly Rule[] {
  return rules(literals, { kind: 'start-failed', code, ...rest })
}

/** Failures that are identified only by the exception type and the frame that threw it. */
function exceptionRule(code: string, literal: string, frame: RegExp, alternatives: readonly string[] = []): Rule {
  return { literal, kind: 'start-failed', code, alternatives, trace: frame }
}

export const START_RULES: readonly Rule[] = [
  // With snapshot.trust.empty, the server logs the same message as a warning and starts.
  { literal: 'should only be allowed during upgrading', kind: 'noise' },
  // The exception that follows this line has the id.
  { literal: 'not in QuorumPeers', kind: 'noise' },
  // A damaged snapshot is skipped, whatever the exception below this line says.
  {
    literal: 'Unreasonable length',
    kind: 'data-error',
    code: 'data.snapshot-failed',
    alternatives: ['data.snapshot-oversized', 'data.limit-overflow'],
    pattern: /problem reading snap file/,
  },
  { literal: 'problem reading snap file', kind: 'data-error', code: 'data.snapshot-failed' },
  { literal: 'invalid snapshot ', kind: 'data-error', code: 'data.unreadable', trace: /Permission denied/ },
  { literal: 'invalid snapshot ', kind: 'noise' },
  ...failure('data.heap', ['OutOfMemoryError'], { trace: /Server\.startdata|QuorumPeer\.loadDataBase/ }),
  ...failure('data.no-snapshot', ['No snapshot found, but there are log entries']),
  ...failure('data.no-valid-snapshot', ['Not able to find valid snapshots']),
  ...failure('data.mixed', ['Log directory has snapshot files', 'Snapshot directory has log files']),
  ...failure('data.missing', ['Missing data directory', 'Missing snap directory']),
  ...failure('data.missing', ['Unable to create data directory', 'Unable to create snap directory']),
  ...failure('data.not-writable', ['Cannot write to data directory', 'Cannot write to snap directory']),
  ...failure('data.epoch-behind', ['is older than the last zxid']),
  ...failure('data.epoch-accepted', ['is less than the current epoch', 'is less than the accepted epoch']),
  ...failure('data.epoch-unreadable', ['currentEpoch', 'acceptedEpoch'], { pattern: /Found .* in .*Epoch/ }),
  ...failure('data.acl-missing', ['Failed to fetch acls for'], { trace: /^(?![\s\S]*RequestProcessor)/ }),
  ...failure('data.snapshot-refused', [
    'Incorrent format of InputArchive',
    'Incorrect format of InputArchive',
    'Invalid ephemeralOwner',
  ]),
  ...failure('log.checksum', ['CRC check failed']),
  ...failure('log.magic', ['has invalid magic number']),
  ...failure('log.unknown-type', ['Unsupported Txn with type']),
  ...failure('log.gap', ['Committed proposal cached out of order']),
  ...failure('log.length', ['Unreasonable length'], { trace: /FileTxnLog|readTxnBytes/, alternatives: LONG_RECORD }),
  ...failure('log.length', ['Unreasonable length'], { trace: LOADING, alternatives: LONG_RECORD }),
  ...failure('log.directory', ['Is a directory'], { pattern: /[/\\]log\.\w+\S* \(Is a/ }),
  ...failure('data.snapshot-blocked', ['Is a directory'], { pattern: /[/\\]snapshot\.\w+\S* \(Is a/ }),
  ...failure('data.not-writable', ['Read-only file system'], { pattern: /version-2/ }),
  ...failure('data.not-writable', ['Permission denied'], { pattern: /version-2/, trace: /FileOutputStream/ }),
  ...failure('data.unreadable', ['Permission denied'], { pattern: /version-2/, trace: /FileInputStream/ }),
  ...failure('data.unreadable', ['Permission denied'], { pattern: /version-2/, alternatives: ['data.not-writable'] }),
  // The JVM localizes system errors, so the rule matches the exception type and the frame that threw it.
  ...failure('data.not-writable', ['FileNotFoundException'], { pattern: OTHER_FILE_ERROR, trace: /FileOutputStream/ }),
  ...failure('data.unreadable', ['FileNotFoundException'], { pattern: OTHER_FILE_ERROR, trace: /FileInputStream/ }),
  ...failure('data.config', ['not in the peer list'], { pattern: /My id (?<subject>-?\d+)/ }),
  ...failure('data.config', ['Caused by: java.'], { pattern: /Invalid config, exiting/ }),
  ...failure('data.config', ['myid file is missing', 'QuorumPeerConfig$ConfigException']),
  ...failure('data.config', ['is not a number'], { pattern: /serverid / }),
  ...failure('data.config', ['Invalid config, exiting abnormally']),
  exceptionRule('log.empty', 'EOFException', /FileHeader\.deserialize(?![\s\S]*FileSnap\.)/, ['log.header-short']),
  { ...exceptionRule('log.empty', 'EOFException', /^(?![\s\S]*at \S+\()/, ['log.header-short']), pattern: ABORT },
  exceptionRule('log.length', 'NullPointerException', /Exception.*\s+at \S*Util\.readTxnBytes/),
]

/** Startup failures that no other rule matches. These rules come last. */
export const UNKNOWN_FAILURE_RULES: readonly Rule[] = ['exiting abnormally', 'Unable to load database on disk'].flatMap(
  (literal) => [
    exceptionRule('data.snapshot-refused', literal, /at \S*FileSnap\.deserialize/),
    exceptionRule(
      'log.undecodable',
      literal,
      /(?:NullPointer|IndexOutOfBounds)Exception[\s\S]*FileTxnSnapLog\.processTransaction/,
    ),
    ...failure('diagnose.start-failed', [literal]),
  ],
)
