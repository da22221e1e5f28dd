import { isOn } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S08',
    code: 'config.id-range',
    level: 'MEDIUM',
    summary: 'The id of a member is outside 1 to 255.',
    cause:
      'The high byte of a session id is the id of the server that issued it, so larger ids collide. With TTL znodes, the maximum id is 254.',
    evidence: 'The id.',
    remedy: 'Use an id from 1 to 255 (254 with extendedTypesEnabled).',
    source: 'SessionTrackerImpl, EphemeralType',
  },
  function* (member, { release }) {
    const last = isOn(member, 'extendedTypesEnabled', release) ? 254n : 255n
    for (const { id, setting } of member.ensemble.servers.values()) {
      if (id < 1n || id > last)
        yield {
          setting,
          // The session ids of server 0 do not collide with those of any other server.
          level: id === 0n ? 'LOW' : undefined,
          message: `the id ${id} is outside 1 to ${last}`,
          evidence: { id: String(id), last: Number(last) },
        }
    }
  },
)
