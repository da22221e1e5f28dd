import { memberRule } from './rule.ts'

/** Network file system types. */
export const NETWORK_KINDS = /^(nfs|cifs|smb|ceph|gluster|fuse\.|9p|lustre|afs)/

export const rule = memberRule(
  {
    id: 'L-D15',
    code: 'config.network-file-system',
    level: 'MEDIUM',
    summary: 'Transaction logs are on a network file system.',
    cause: 'Every fsync waits for the network and the file server.',
    evidence: 'The file system.',
    remedy: 'Use a local device.',
    source: "Administrator's Guide: dataLogDir, a dedicated transaction log device",
  },
  function* (member, { facts }) {
    const path = member.settings.get('dataLogDir')?.value ?? member.settings.get('dataDir')?.value ?? ''
    const kind = facts.directories.get(path)?.fileSystem
    if (kind != null && NETWORK_KINDS.test(kind)) {
      yield { key: 'dataLogDir', message: `${path} is on ${kind}`, evidence: { fileSystem: kind } }
    }
  },
)
