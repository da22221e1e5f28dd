import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S16',
    code: 'config.relative-directory',
    level: 'MEDIUM',
    summary: 'A data directory has a relative path.',
    cause:
      'dataDir or dataLogDir does not begin with a slash. If started from another working directory, the server starts with an empty database.',
    evidence: 'The path.',
    remedy: 'Use an absolute path.',
    source: 'VerifyingFileFactory',
  },
  function* (member) {
    for (const key of ['dataDir', 'dataLogDir']) {
      const setting = member.settings.get(key)
      if (setting === undefined || setting.value.startsWith('/')) continue
      yield { setting, message: `${key}=${setting.value} depends on the working directory of the server` }
    }
  },
)
