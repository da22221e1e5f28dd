/* Lint rules about the limits and switches of a running server. */

import { isAdminOptIn } from '../admin-server.ts'
import { votersOf } from '../ensemble.ts'
import { juteLimit } from '../jute-limit.ts'
import { defaultOf, keySpec } from '../keys/table.ts'
import { isOn, numberOf, settingOf } from '../member.ts'
import { findMismatches } from './mismatches.ts'
import { ensembleRule, filesRule, memberRule, type Rule } from './rule.ts'

const LARGE_RECORD_BYTES = 4 * 2 ** 20
const MIN_CONNECTIONS_PER_ADDRESS = 10
const MAX_BUFFERED_HEAP_SHARE = 0.25
const MIN_OPEN_FILES = 4096
/** The response caches exist since 3.6. */
const CACHE_KEYS = ['maxResponseCacheSize', 'maxGetChildrenResponseCacheSize']

/** The switches that the server compares literally, and the effect of any other value. */
const LITERAL_SWITCHES: Readonly<Record<string, { readonly words: readonly string[]; readonly effect: string }>> = {
  leaderServes: { words: ['yes', 'no'], effect: 'the leader serves clients' },
  forceSync: { words: ['yes', 'no'], effect: 'writes are synced' },
  skipACL: { words: ['yes', 'no'], effect: 'ACLs are checked' },
  'admin.enableServer': { words: ['true', 'false'], effect: 'the AdminServer runs' },
}

export const RUNTIME_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.large-requests',
    level: 'LOW',
    summary: 'Requests of the maximum size do not fit in the heap.',
    cause:
      'A limit was raised, and globalOutstandingLimit or a cache size times jute.maxbuffer exceeds a quarter of the heap.',
    evidence: 'The limit, jute.maxbuffer and the heap size.',
    remedy: 'Set largeRequestThreshold and reduce the cache sizes, or increase the heap.',
    source: 'ZooKeeperServer, ResponseCache',
    *check(member, { release }) {
      const heapBytes = member.jvm?.heapBytes
      const maxRecordBytes = numberOf(member, 'jute.maxbuffer', release)
      const throttlesLargeRequests = (numberOf(member, 'largeRequestThreshold', release) ?? 0) > 0
      if (heapBytes == null || maxRecordBytes === null || throttlesLargeRequests) return

      const isAboveDefault = (key: string): boolean =>
        (numberOf(member, key, release) ?? 0) > Number(defaultOf(keySpec(key)!, release))
      const cacheKeys = release.minor < 6 ? [] : CACHE_KEYS
      // Each key limits a number of records in memory. Only the first key that allows too many is reported.
      for (const key of ['globalOutstandingLimit', ...cacheKeys]) {
        if (!isAboveDefault(key) && !isAboveDefault('jute.maxbuffer')) continue
        const count = numberOf(member, key, release)
        if (count === null || count * maxRecordBytes <= heapBytes * MAX_BUFFERED_HEAP_SHARE) continue
        yield {
          setting: settingOf(member, key),
          key,
          message: `${key} (${count}) times jute.maxbuffer (${maxRecordBytes}) is more than a quarter of the heap`,
          evidence: { count, juteMaxbuffer: maxRecordBytes, heapBytes },
        }
        return
      }
    },
  }),
  ensembleRule({
    code: 'config.jute-maxbuffer-differs',
    level: 'HIGH',
    summary: 'jute.maxbuffer differs between servers.',
    cause: 'A write that the leader accepts can be too large for a follower, which then fails and cannot restart.',
    evidence: 'The value on each member.',
    remedy: 'Use the same value on every server and client.',
    source: 'BinaryInputArchive.checkLength, "Unreasonable length"',
    check: ({ members, release }) => findMismatches(members, 'jute.maxbuffer', release),
  }),
  memberRule({
    code: 'config.jute-maxbuffer-large',
    level: 'LOW',
    summary: 'Very large records are allowed.',
    cause: 'jute.maxbuffer is above 4 MB. A large record delays all later requests.',
    evidence: 'The value.',
    remedy: 'Store large data outside ZooKeeper.',
    source: 'configuration parameters',
    *check(member, { release }) {
      const setting = settingOf(member, 'jute.maxbuffer')
      const bytes = numberOf(member, 'jute.maxbuffer', release)
      if (juteLimit(release, setting?.value, settingOf(member, 'jute.maxbuffer.extrasize')?.value).overflows) {
        const message = `jute.maxbuffer=${bytes} plus its extra size overflows in ZooKeeper ${release.name}: the server cannot load its data`
        yield { setting, message, level: 'ERROR', evidence: { bytes }, remedy: 'Set jute.maxbuffer below 1 GiB.' }
      } else if (bytes !== null && bytes > LARGE_RECORD_BYTES) {
        yield { setting, message: `jute.maxbuffer is ${bytes} bytes`, evidence: { bytes } }
      }
    },
  }),
  memberRule({
    code: 'config.max-client-connections',
    level: 'MEDIUM',
    summary: 'The connection limit per address is disabled or too low.',
    cause:
      'With maxClientCnxns=0, one client can exhaust the server. Below 10, clients and health checks that share an address are refused.',
    evidence: 'The value.',
    remedy: 'Set maxClientCnxns to 60, or to the number that clients sharing an address need.',
    source: 'NIOServerCnxnFactory, "Too many connections"',
    *check(member, { release }) {
      const count = numberOf(member, 'maxClientCnxns', release)
      if (count === null || count >= MIN_CONNECTIONS_PER_ADDRESS || count < 0) return
      const message =
        count === 0
          ? 'maxClientCnxns=0: one address can use up all connections'
          : `only ${count} connections are allowed per address`
      // A count of 0 disables the limit. A limit that is too low keeps the level of the rule (undefined).
      const level = count === 0 ? 'LOW' : undefined
      yield { setting: member.settings.get('maxClientCnxns'), level, message, evidence: { count } }
    },
  }),
  filesRule({
    code: 'config.open-files',
    level: 'MEDIUM',
    summary: 'The open file limit is too low.',
    cause: "The user's limit is below 4096, and each connection uses a file descriptor.",
    evidence: 'The limit.',
    remedy: 'Set LimitNOFILE in the unit, or nofile in limits.conf, to 8192 or more.',
    source: 'zkops help health; zkops help diagnose',
    *check({ members, facts }) {
      const limit = facts.host?.openFiles
      // The limit is a property of the host, so it is reported once, for the first member.
      const member = members[0]
      if (limit == null || limit >= MIN_OPEN_FILES || member === undefined) return
      yield { member, key: 'nofile', message: `the open file limit is ${limit}`, evidence: { limit } }
    },
  }),
  memberRule({
    code: 'config.out-of-memory',
    level: 'LOW',
    summary: 'A server that runs out of memory leaves no heap dump or keeps running.',
    cause: 'zkServer.sh dumps the heap and kills the process on OutOfMemoryError. A flag in java.env disables that.',
    evidence: 'The flag.',
    remedy: 'Remove the flag.',
    source: "Administrator's Guide; zkServer.sh",
    *check(member) {
      for (const flag of member.jvm?.others ?? []) {
        if (/^-XX:-(HeapDumpOn|ExitOn|CrashOn)OutOfMemoryError$/.test(flag)) {
          yield { key: flag, message: `${member.jvm!.file} sets ${flag}` }
        }
      }
    },
  }),
  memberRule({
    code: 'config.pause-monitor',
    level: 'LOW',
    summary: 'JVM pauses are not monitored.',
    cause: 'jvm.pause.monitor is not true.',
    evidence: 'The value.',
    remedy: 'Set jvm.pause.monitor=true.',
    source: 'JvmPauseMonitor',
    *check(member, { release }) {
      if (release.minor >= 6 && !isOn(member, 'jvm.pause.monitor', release)) {
        yield {
          setting: member.settings.get('jvm.pause.monitor'),
          key: 'jvm.pause.monitor',
          message: 'jvm.pause.monitor is not true: pauses do not show in the metrics',
        }
      }
    },
  }),
  memberRule({
    code: 'config.leader-serves',
    level: 'INFO',
    summary: 'With three servers, a leader that serves no clients wastes a third of the capacity.',
    cause: 'leaderServes=no with up to three voters.',
    evidence: 'The number of voters.',
    remedy: 'Remove leaderServes=no. It helps only with more servers and a high write rate.',
    source: 'Leader',
    *check(member) {
      const setting = settingOf(member, 'leaderServes')
      const voterCount = votersOf(member.ensemble).length
      if (setting?.value === 'no' && voterCount > 0 && voterCount <= 3) {
        yield { setting, message: `leaderServes=no with ${voterCount} voters`, evidence: { voters: voterCount } }
      }
    },
  }),
  memberRule({
    code: 'config.literal',
    level: 'HIGH',
    summary: 'A switch has an unrecognized value.',
    cause:
      'leaderServes and forceSync recognize only "no", skipACL only "yes", and admin.enableServer (up to 3.9) only "false". Any other value leaves the default in effect.',
    evidence: 'The value and its effect.',
    remedy: 'Use yes, no, true or false, as the key requires.',
    source: 'Leader, FileTxnLog, ZooKeeperServer, AdminServerFactory',
    *check(member, { release }) {
      for (const [key, { words, effect }] of Object.entries(LITERAL_SWITCHES)) {
        const setting = settingOf(member, key)
        if (setting === undefined || words.includes(setting.value)) continue
        // Since 3.10, the AdminServer is off by default, so the effect in the table does not apply.
        if (key === 'admin.enableServer' && isAdminOptIn(release)) continue
        yield {
          setting,
          message: `${key}=${setting.value} is neither ${words.join(' nor ')}: ${effect}`,
          evidence: { value: setting.value, words },
          remedy: `Use ${words.join(' or ')}.`,
        }
      }
    },
  }),
]
