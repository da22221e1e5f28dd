import { settingOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X14',
    code: 'config.forwarded-for',
    level: 'HIGH',
    summary: 'Clients can spoof their address.',
    cause: 'IPAuthenticationProvider.usexforwardedfor=true trusts a header that any client can send.',
    evidence: 'The line.',
    remedy: 'Remove the setting, unless the server is reachable only through a proxy that sets the header.',
    source: 'CVE-2024-51504',
  },
  function* (member) {
    const setting = settingOf(member, 'IPAuthenticationProvider.usexforwardedfor')
    if (setting?.value.toLowerCase() === 'true') yield { setting, message: 'the ip scheme trusts X-Forwarded-For' }
  },
)
