import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-D16',
    code: 'config.mount-options',
    level: 'MEDIUM',
    summary: 'The mount options may prevent an fsync from reaching the disk.',
    cause: 'The file system uses nobarrier, barrier=0 or a write-back cache without a battery.',
    evidence: 'The options.',
    remedy: 'Mount the file system with barriers, unless the cache is battery-backed.',
    source: 'ext4(5)',
  },
  function* (member, { facts }) {
    for (const key of ['dataDir', 'dataLogDir']) {
      const path = member.settings.get(key)?.value ?? ''
      const unsafe =
        facts.directories.get(path)?.mountOptions.filter((one) => /^(nobarrier|barrier=0|data=writeback)$/.test(one)) ??
        []
      const level = unsafe.some((option) => option.includes('barrier')) ? undefined : 'LOW'
      if (unsafe.length > 0)
        yield { key, level, message: `${path} is mounted with ${unsafe.join(', ')}`, evidence: { options: unsafe } }
    }
  },
)
