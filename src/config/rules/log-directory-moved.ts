import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-D04',
    code: 'config.log-directory-moved',
    level: 'HIGH',
    summary: 'Transaction logs are in a directory that the server no longer reads them from.',
    cause:
      'dataLogDir was set on a server that had its logs in dataDir. The server refuses to start, or starts from the last snapshot without the later transactions.',
    evidence: 'The number of logs in dataDir.',
    remedy: 'Stop the server, move version-2/log.* to dataLogDir/version-2, and start the server.',
    source: 'FileTxnSnapLog.checkSnapDir; ZOOKEEPER-2967',
  },
  function* (member, { facts }) {
    const data = member.settings.get('dataDir')
    const log = member.settings.get('dataLogDir')
    if (data === undefined || log === undefined || log.value === data.value) return
    const { logs = 0 } = facts.directories.get(data.value) ?? {}
    const snapshots = facts.directories.get(log.value)?.snapshots ?? 0
    if (logs > 0)
      yield {
        setting: log,
        message: `${logs} logs are in ${data.value}, but dataLogDir is ${log.value}`,
        evidence: { logs },
      }
    if (snapshots > 0)
      yield {
        setting: log,
        message: `${snapshots} snapshots are in ${log.value}, which is the log directory`,
        evidence: { snapshots },
      }
  },
)
