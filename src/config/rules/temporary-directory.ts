import { posix } from 'node:path'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S19',
    code: 'config.temporary-directory',
    level: 'HIGH',
    summary: 'Data is stored in a directory that gets cleaned up.',
    cause:
      'Temporary directories are emptied at boot or after some days. In /var/log, transaction logs are mistaken for text logs and deleted.',
    evidence: 'The path.',
    remedy: 'Stop the server, move the data to a persistent directory such as /var/lib/zookeeper, and change the path.',
    source: 'conf/zoo_sample.cfg',
  },
  function* (member) {
    for (const key of ['dataDir', 'dataLogDir']) {
      const setting = member.settings.get(key)
      if (setting === undefined) continue
      const path = posix.normalize(setting.value)
      if (/^\/(tmp|var\/tmp|dev\/shm|run|var\/run)(\/|$)/.test(path)) {
        yield {
          setting,
          message: `${key} is ${setting.value}: a reboot or the cleanup of temporary files deletes the data`,
        }
      } else if (/^\/var\/log(\/|$)/.test(path)) {
        const message = `${key} is ${setting.value}: a cleanup of old log files there deletes data`
        yield { setting, level: 'MEDIUM', message }
      }
    }
  },
)
