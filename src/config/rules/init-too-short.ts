import { numberOf } from '../member.ts'
import { isEnsembleMember } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-T02',
    code: 'config.init-too-short',
    level: 'HIGH',
    summary: 'initLimit is too short for followers to sync.',
    cause:
      'initLimit is less than three times the time to send, write and load a snapshot. A member that needs a snapshot never joins.',
    evidence: 'Size of the newest snapshot and the estimate (1 Gb/s, 80 MB/s).',
    remedy:
      'Raise initLimit on every member. Set connectToLearnerMasterLimit so that an unreachable leader is still detected quickly.',
    source: "Learner.syncWithLeader; Administrator's Guide: initLimit, connectToLearnerMasterLimit",
  },
  function* (member, { release, facts }) {
    const bytes = facts.directories.get(member.settings.get('dataDir')?.value ?? '')?.snapshotBytes
    const [tick, init] = [numberOf(member, 'tickTime', release), numberOf(member, 'initLimit', release)]
    if (bytes == null || tick === null || init === null || !isEnsembleMember(member)) return
    const syncMs = Math.round((bytes / 110e6 + bytes / 80e6 + bytes / 336 / 300e3) * 1000)
    if (tick * init >= 3 * syncMs) return
    yield {
      setting: member.settings.get('initLimit'),
      message: `initLimit allows ${tick * init} ms, and syncing a follower takes about ${syncMs} ms`,
      evidence: { snapshotBytes: bytes, syncMs, limitMs: tick * init },
    }
  },
)
