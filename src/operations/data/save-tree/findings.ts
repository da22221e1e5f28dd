import { type FindingCatalogue, findingFactory } from '../../../support/finding.ts'

export const SAVE_TREE_FINDINGS = {
  'data.save-tree': {
    summary: 'A running server has more data in memory than in its files.',
    cause: 'Snapshots or transaction logs were deleted or damaged while it ran, often by a clean-up job.',
    evidence: 'safeToStop is false. The message says what the files lack.',
    remedy:
      'Do not stop the server. Run zkops data repair --remedy data.save-tree, which makes it write a snapshot. Then find what deleted the files.',
    source: 'SyncRequestProcessor; see zkops help doctor',
  },
  'data.directory-changed': {
    summary: 'The next start would not use the files of the running server.',
    cause: 'dataDir or dataLogDir in zoo.cfg was edited after the start.',
    evidence: 'Both directories, in the message.',
    remedy: 'Restore the setting before any restart.',
    source: 'the preflight; see zkops help preflight',
  },
  'data.not-compared': {
    summary: 'A server runs on the files, but could not be compared with them.',
    cause: 'It reports no zxid on a plaintext client port, and its open files are not visible.',
    evidence: 'The reason, in the message.',
    remedy: "Run data doctor as the server's user, or with --ensemble and --member.",
    source: 'zkops data doctor',
  },
} as const satisfies FindingCatalogue

export const saveFinding = findingFactory(SAVE_TREE_FINDINGS)
