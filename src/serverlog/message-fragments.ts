/* The codes for fragments of server messages that users paste without the surrounding log. */

/**
 * Messages that the rules match only in the context of a log, or that do not produce events. The first matching row
 * applies. Its first code is explained, and any others are offered as alternatives.
 */
export const WITHOUT_CONTEXT: readonly (readonly [pattern: RegExp, code: string, ...alternatives: string[]])[] = [
  [
    /Unreasonable length/i,
    'log.length',
    'data.record-oversized',
    'data.snapshot-oversized',
    'diagnose.oversized-packet',
  ],
  [/multiRead (?:operation count|response size)/i, 'server.bad-arguments'],
  [/Len error/i, 'diagnose.oversized-packet'],
  [/Too many connections/i, 'diagnose.connection-limit'],
  [/Refusing session request|client must try another server/i, 'diagnose.client-ahead'],
  [/Expiring session/i, 'diagnose.session-expiry'],
  [/adversely effect operation latency/i, 'diagnose.slow-fsync'],
  [/CRC corruption|mismatching magic headers|Invalid Datatree|Invalid snapshot/i, 'data.snapshot-failed'],
  [/Last transaction was partial/i, 'log.torn-tail', 'log.end-mark'],
  [/\(hig?h?estZxid\) >/i, 'data.repeated'],
  [/Something is broken/i, 'data.no-snapshot'],
  [/Cannot assign requested address/i, 'diagnose.bind-failed'],
  [/UnknownHostException|Unresolved ?address|Address unresolved/i, 'diagnose.peer-unresolved', 'client.unresolved'],
  [/Read timed out/i, 'diagnose.sync-timeout'],
  [/Notification time out|not currently serving requests|ZooKeeperServer not running/i, 'diagnose.no-leader'],
  [/Unable to run quorum server/i, 'diagnose.start-failed'],
  [/Problem starting AdminServer/i, 'diagnose.admin-port-in-use', 'diagnose.port-in-use'],
  [
    /Error processing \S+|(?:dataDir|clientPort|tickTime|initLimit|syncLimit) is not set|does not have the form/i,
    'data.config',
  ],
  [/^\s*(?:java\.io\.)?EOFException(?:: null)?\s*$/i, 'log.empty', 'log.header-short', 'diagnose.leader-lost'],
]
