import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X11',
    code: 'config.inline-password',
    level: 'LOW',
    summary: 'The configuration file contains a password.',
    cause: 'The password is exposed through the AdminServer, JMX and every copy of the file.',
    evidence: 'The key; never the password.',
    remedy: 'Move the password to a separate file, and set the matching passwordPath key.',
    source: 'X509Util',
  },
  function* (member, { release }) {
    if (release.minor < 8) return
    for (const setting of member.settings.values()) {
      if (/^ssl\.(quorum\.)?(key|trust)Store\.password$/.test(setting.key))
        yield { setting, message: `${setting.key} is set in the file`, remedy: `Use ${setting.key}Path.` }
    }
  },
)
