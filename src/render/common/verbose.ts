/* Text output shows notes and passed checks only with --verbose, unless they report something unknown or lost. */
import type { Finding } from '../../support/finding.ts'
import type { Style } from './style.ts'

/** Matches the codes of findings about something that could not be examined. */
const UNKNOWN_CODE = /[.-](not-(checked|compared|seen|asked|told|listed)|unknown|unreadable|unverified)\b/
const LIMIT = /\b(not|not be|cannot be) (checked|compared|detected)\b/

/** The codes of `info` findings that are shown even without --verbose. */
export const ESSENTIAL_CODES: ReadonlySet<string> = new Set([
  // The result is incomplete, or depends on an assumption.
  'backup.other-timelines',
  'backup.unconfirmed',
  'backup.undecided',
  'config.newer-release',
  'convert.assumed-port',
  'health.backup-age',
  'health.keeper',
  'inspect.history-omitted',
  'inspect.history-start',
  'inspect.no-watches',
  'network.here-only',
  'roll.upgrade-java',
  'roll.upgrade-sasl',
  'snapshot.passed-over',
  'story.unlisted-ephemerals',
  'story.values-forgotten',
  'tree.no-logs',
  // Data is damaged or lost, or is about to be.
  'backup.discarded',
  'clickhouse.parts-lost',
  'compare.tail',
  'data.dead-ephemerals',
  'data.earlier-loss',
  'data.peer-part',
  'log.empty',
  'log.torn-tail',
  'purge.gap',
  'snapshot.lost-parent',
  // The change has effects beyond its listed steps, or needs a manual step.
  'backup.new-timeline',
  'generate.first-start',
  'joiner.address-rewritten',
  'joiner.own-files',
  'roll.pending-settings',
  'znode.earlier-deletes',
  // The finding is the command's main result.
  'certs.none',
  'compare.prefix',
  'data.ensemble',
  'data.history',
  'diff.behind',
  'diff.branch',
  'inspect.no-root',
  'reconfig.not-a-member',
  'story.nothing',
])

/** Whether a text says that something was not examined. */
export const statesLimit = (text: string): boolean => LIMIT.test(text)

/** Whether a finding is only counted without --verbose. */
export function isNote({ severity, code, message }: Finding): boolean {
  return severity === 'info' && !ESSENTIAL_CODES.has(code) && !UNKNOWN_CODE.test(code) && !statesLimit(message)
}

/** The summary line for output that only --verbose prints. `count` is a phrase such as `3 notes`. */
export function hiddenText(count: string, { color }: Style): string {
  return `${count} ${color.dim('(--verbose for details)')}\n`
}
