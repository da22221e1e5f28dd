/* Lint rules about tickTime and the timeouts. */

import { numberOf, settingOf } from '../member.ts'
import { DISK_BYTES_PER_S, INIT_HEADROOM, LONG_INIT_LIMIT_TICKS, ZNODES_PER_S } from '../profiles/sizing.ts'
import { domainsOf, isEnsembleMember } from '../topology.ts'
import { findMismatches } from './mismatches.ts'
import { ensembleRule, memberRule, type Rule } from './rule.ts'

const MIN_TICK_MS = 500
const MAX_TICK_MS = 6000
const MIN_SYNC_LIMIT_MS = 4000
const MAX_SYNC_LIMIT_MS = 30_000
const MIN_SESSION_TICKS = 2
/** A session timeout below this was probably meant in seconds. */
const MIN_PLAUSIBLE_SESSION_MS = 1000

/** The estimate of a sync assumes a link of 1 Gb/s, and derives the number of znodes from an assumed average size. */
const NETWORK_PAYLOAD_BYTES_PER_S = 110e6
const SNAPSHOT_BYTES_PER_ZNODE = 336

/** Estimates the time to send, write and load a snapshot. */
function estimateSyncMs(snapshotBytes: number): number {
  const znodes = snapshotBytes / SNAPSHOT_BYTES_PER_ZNODE
  const seconds = snapshotBytes / NETWORK_PAYLOAD_BYTES_PER_S + snapshotBytes / DISK_BYTES_PER_S + znodes / ZNODES_PER_S
  return Math.round(seconds * 1000)
}

export const TIMEOUT_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.tick-time',
    level: 'MEDIUM',
    summary: 'tickTime is unusually short or long.',
    cause: 'Below 500 ms, pauses look like failures. Above 6 s, failures are detected late.',
    evidence: 'The value of tickTime.',
    remedy: 'Set tickTime=2000.',
    source: "Administrator's Guide: tickTime",
    *check(member, { release }) {
      const tickMs = numberOf(member, 'tickTime', release)
      if (tickMs !== null && (tickMs < MIN_TICK_MS || tickMs > MAX_TICK_MS)) {
        yield {
          setting: member.settings.get('tickTime'),
          key: 'tickTime',
          message: `tickTime is ${tickMs} ms`,
          evidence: { tickTimeMs: tickMs },
        }
      }
    },
  }),
  memberRule({
    code: 'config.init-too-short',
    level: 'HIGH',
    summary: 'initLimit is too short for followers to sync.',
    cause:
      'initLimit is less than three times the time to send, write and load a snapshot. A member that needs a snapshot never joins.',
    evidence: 'Size of the newest snapshot and the estimate (1 Gb/s, 80 MB/s).',
    remedy:
      'Raise initLimit on every member. Set connectToLearnerMasterLimit so that an unreachable leader is still detected quickly.',
    source: "Learner.syncWithLeader; Administrator's Guide: initLimit, connectToLearnerMasterLimit",
    *check(member, { release, facts }) {
      if (!isEnsembleMember(member)) return
      const snapshotBytes = facts.directories.get(member.settings.get('dataDir')?.value ?? '')?.snapshotBytes
      const tickMs = numberOf(member, 'tickTime', release)
      const initLimit = numberOf(member, 'initLimit', release)
      if (snapshotBytes == null || tickMs === null || initLimit === null) return
      const syncMs = estimateSyncMs(snapshotBytes)
      if (tickMs * initLimit >= INIT_HEADROOM * syncMs) return
      yield {
        setting: member.settings.get('initLimit'),
        message: `initLimit allows ${tickMs * initLimit} ms, and syncing a follower takes about ${syncMs} ms`,
        evidence: { snapshotBytes: snapshotBytes, syncMs, limitMs: tickMs * initLimit },
      }
    },
  }),
  memberRule({
    code: 'config.init-below-sync',
    level: 'LOW',
    summary: 'initLimit is below syncLimit.',
    cause: 'The initial sync of a follower needs more time than staying in sync.',
    evidence: 'Both values.',
    remedy: 'Use at least initLimit=10, syncLimit=5.',
    source: "Administrator's Guide: initLimit, syncLimit",
    *check(member, { release }) {
      const initLimit = numberOf(member, 'initLimit', release)
      const syncLimit = numberOf(member, 'syncLimit', release)
      if (initLimit !== null && syncLimit !== null && initLimit < syncLimit) {
        yield {
          setting: member.settings.get('initLimit'),
          message: `initLimit=${initLimit} is below syncLimit=${syncLimit}`,
          evidence: { initLimit, syncLimit },
        }
      }
    },
  }),
  memberRule({
    code: 'config.sync-too-short',
    level: 'HIGH',
    summary: 'Followers are dropped after short pauses.',
    cause: 'tickTime times syncLimit is less than 4 s. A garbage collection or a slow fsync can take that long.',
    evidence: 'The product of tickTime and syncLimit.',
    remedy: 'Raise syncLimit to 5 or more.',
    source: "LearnerHandler; Administrator's Guide: tickTime, syncLimit",
    *check(member, { release }) {
      if (!isEnsembleMember(member)) return
      const tickMs = numberOf(member, 'tickTime', release)
      const syncLimit = numberOf(member, 'syncLimit', release)
      if (tickMs === null || syncLimit === null || tickMs * syncLimit >= MIN_SYNC_LIMIT_MS) return
      yield {
        setting: member.settings.get('syncLimit'),
        message: `a follower is dropped after ${tickMs * syncLimit} ms`,
        evidence: { limitMs: tickMs * syncLimit },
      }
    },
  }),
  memberRule({
    code: 'config.sync-too-long',
    level: 'MEDIUM',
    summary: 'A dead follower or leader is detected late.',
    cause: 'tickTime times syncLimit is above 30 s.',
    evidence: 'The product of tickTime and syncLimit.',
    remedy: 'Lower syncLimit.',
    source: "Administrator's Guide: tickTime, syncLimit",
    *check(member, { release }) {
      const tickMs = numberOf(member, 'tickTime', release)
      const syncLimit = numberOf(member, 'syncLimit', release)
      if (tickMs === null || syncLimit === null || tickMs * syncLimit <= MAX_SYNC_LIMIT_MS) return
      yield {
        setting: member.settings.get('syncLimit'),
        message: `detecting a dead leader takes up to ${tickMs * syncLimit} ms`,
        evidence: { limitMs: tickMs * syncLimit },
      }
    },
  }),
  memberRule({
    code: 'config.session-timeout-short',
    level: 'LOW',
    summary: 'Sessions can expire after one missed ping.',
    cause:
      'minSessionTimeout or maxSessionTimeout is below two ticks; expiry is rounded to ticks. Both are in milliseconds.',
    evidence: 'Both values.',
    remedy: 'Set minSessionTimeout to two ticks or more.',
    source: 'SessionTrackerImpl',
    *check(member, { release }) {
      const tickMs = numberOf(member, 'tickTime', release)
      if (tickMs === null) return
      // A timeout of -1 selects the server's default, so negative values are not reported.
      const minMs = numberOf(member, 'minSessionTimeout', release)
      const maxMs = numberOf(member, 'maxSessionTimeout', release)
      if (maxMs !== null && maxMs >= 0 && maxMs < Math.min(MIN_SESSION_TICKS * tickMs, MIN_PLAUSIBLE_SESSION_MS)) {
        yield {
          setting: member.settings.get('maxSessionTimeout'),
          level: 'HIGH',
          message: `maxSessionTimeout=${maxMs} limits every session to ${maxMs} ms, so clients reconnect constantly`,
          evidence: { maxMs, tickMs },
          remedy: `Specify minSessionTimeout and maxSessionTimeout in milliseconds: ${maxMs} seconds are ${maxMs * 1000}.`,
        }
      } else if (minMs !== null && minMs >= 0 && minMs < MIN_SESSION_TICKS * tickMs) {
        yield {
          setting: member.settings.get('minSessionTimeout'),
          message: `minSessionTimeout=${minMs} is below two ticks (${MIN_SESSION_TICKS * tickMs})`,
          evidence: { minMs, tickMs },
        }
      }
    },
  }),
  ensembleRule({
    code: 'config.tick-differs',
    level: 'MEDIUM',
    summary: 'tickTime differs between members.',
    cause: 'Session and election timeouts then depend on which member leads.',
    evidence: 'The value on each member.',
    remedy: 'Use the same value on every member.',
    source: "Administrator's Guide: tickTime",
    check: ({ members, release }) => findMismatches(members, 'tickTime', release),
  }),
  memberRule({
    code: 'config.init-without-connect-limit',
    level: 'LOW',
    summary: 'An unreachable leader is detected late.',
    cause: 'initLimit is above 60 ticks and connectToLearnerMasterLimit is not set.',
    evidence: 'The limit.',
    remedy: 'Set connectToLearnerMasterLimit=10.',
    source: 'Learner.connectToLeader',
    *check(member, { release }) {
      const initLimit = numberOf(member, 'initLimit', release)
      const isLong = initLimit !== null && initLimit > LONG_INIT_LIMIT_TICKS
      const hasConnectLimit = (numberOf(member, 'connectToLearnerMasterLimit', release) ?? 0) > 0
      if (release.minor < 6 || !isLong || hasConnectLimit) return
      yield {
        setting: member.settings.get('initLimit'),
        message: `connecting to an unreachable leader takes up to ${initLimit} ticks`,
        evidence: { initLimit },
      }
    },
  }),
  memberRule({
    code: 'config.epoch-wait',
    level: 'LOW',
    summary: 'A new leader in a remote domain can wait a long time for a quorum.',
    cause: 'Voters are in several failure domains, and leader.maxTimeToWaitForEpoch is not set.',
    evidence: 'The domains.',
    remedy: 'Set leader.maxTimeToWaitForEpoch=2000.',
    source: 'Leader.getEpochToPropose',
    *check(member, { release, facts }) {
      const domains = new Set(domainsOf(member, facts).values())
      if (release.minor < 6 || domains.size < 2 || settingOf(member, 'leader.maxTimeToWaitForEpoch') !== undefined) {
        return
      }
      yield {
        key: 'leader.maxTimeToWaitForEpoch',
        message: `voters are in ${domains.size} domains, and a new leader waits up to initLimit for them`,
        evidence: { domains: [...domains] },
      }
    },
  }),
]
