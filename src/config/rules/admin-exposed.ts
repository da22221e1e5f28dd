import { isOn, settingOf } from '../member.ts'
import { adminAddress, hostKind } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X02',
    code: 'config.admin-exposed',
    level: 'HIGH',
    summary: 'The AdminServer is exposed without authentication.',
    cause:
      'The AdminServer listens on all addresses without HTTPS and client certificates. It exposes the configuration file and all system properties, including passwords.',
    evidence: 'The AdminServer address.',
    remedy:
      'Set admin.serverAddress=127.0.0.1, or admin.forceHttps=true and admin.needClientAuth=true, or admin.enableServer=false.',
    source: 'JettyAdminServer; Commands',
  },
  function* (member, { release }) {
    const address = adminAddress(member, release)
    if (address === null || hostKind(address) === 'loopback') return
    if (isOn(member, 'admin.forceHttps', release) && isOn(member, 'admin.needClientAuth', release)) return
    yield {
      setting: settingOf(member, 'admin.serverAddress'),
      key: 'admin.serverAddress',
      message: `the AdminServer listens on ${address} without authentication`,
      evidence: { address },
    }
  },
)
