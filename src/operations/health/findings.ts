/* The `zkops explain` entries for the findings of `health check` and `ensemble status`. */
import { GET_HOSTS } from '../../support/advice.ts'
import type { FindingCatalogue } from '../../support/finding.ts'
import { RULES } from './rules/index.ts'

export const HEALTH_FINDINGS: FindingCatalogue = {
  ...Object.fromEntries(RULES.map(({ code, explanation }) => [code, explanation])),
  'health.not-checked': {
    summary: 'Some rules were not checked, because their data is missing.',
    cause: 'The check has no access to a host, no earlier run, or no response or metric from a member.',
    evidence:
      'The reason and the rules, in Nagios output and under checks in JSON. Their status is unknown, which does not change the verdict.',
    remedy: `To detect changes, pass --state. To check disks, memory and files, ${GET_HOSTS}.`,
    source: 'zkops help health',
  },
  'health.keeper': {
    summary: 'Some rules cannot be checked on ClickHouse Keeper.',
    cause: "Keeper does not report the data that they need, or they concern ZooKeeper's JVM, files or quorum protocol.",
    evidence: 'The rules that were not checked.',
    remedy: "Monitor these with Keeper's own Prometheus endpoint.",
    source: 'zkops help live',
  },
  'health.state-ignored': {
    summary: 'The state file of the previous run could not be used.',
    cause: 'The state file is corrupt, was written by another version of zkops, or belongs to another ensemble.',
    evidence: 'The file and the reason.',
    remedy:
      'Use a separate state file for each target. A damaged file is replaced; one of an unknown format version is left unchanged.',
    source: 'the format version and the target in the file',
  },
  'health.silence-ignored': {
    summary: 'The maintenance windows or the restarts of a roll could not be read, so they excuse no fault.',
    cause: 'The check cannot open a session, an ACL hides the znodes in /zkops, or a window file is unreadable.',
    evidence: 'The reason.',
    remedy: 'Give the check the TLS settings and the login that a session needs, and access to a named file.',
    source: '/zkops/lock and /zkops/planned-work; see zkops help maintenance',
  },
  'health.state-unwritten': {
    summary: 'The state file could not be written.',
    cause: 'The disk is full, or the directory is not writable.',
    evidence: 'The file and the error.',
    remedy: 'Free disk space or pass another --state. Until then, changes between runs are not detected.',
    source: 'writing the state file',
  },
}
