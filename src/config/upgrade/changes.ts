/* What changes between two releases, in either direction. An error blocks an upgrade. Pure. */

import type { Finding } from '../../support/finding.ts'
import { isTrue } from '../java/values.ts'
import { type Behavior, hasBehavior, LOSES_DATA } from '../patch-releases.ts'
import { type Release, releaseRanges, releasesIn } from '../release.ts'
import { upgradeFinding } from './findings.ts'
import { type LookUp, settingChanges } from './settings.ts'

/**
 * Lists the changes between two releases. If `to` is a release line, the changes of all its releases are listed, and an
 * error that affects only some of them becomes a warning. A change that depends on the member's settings has a `key`.
 */
export function changesBetween(from: Release, to: Release, lookUp: LookUp = () => undefined): readonly Finding[] {
  const targets = releasesIn(to)
  const targetFindings = targets.flatMap((target) =>
    [...knownProblems(from, target, lookUp), ...settingChanges(from, target, lookUp)].map((finding) => ({
      target,
      finding,
    })),
  )

  // The messages still contain the placeholder `{to}`, so the same change in several releases forms one group.
  return [...Map.groupBy(targetFindings, ({ finding }) => finding.message).values()].map((occurrences) => {
    const { finding } = occurrences[0]!
    const affectsAll = occurrences.length === targets.length
    const affectedReleases = affectsAll ? to.name : releaseRanges(occurrences.map(({ target }) => target))
    const severity = finding.severity === 'error' && !affectsAll ? 'warning' : finding.severity
    return { ...finding, severity, message: finding.message.replace('{to}', affectedReleases) }
  })
}

/** In messages, `{to}` stands for the affected target releases. */
function* knownProblems(from: Release, to: Release, lookUp: LookUp): Generator<Finding> {
  yield* unsupportedPath(from, to)
  yield* electionProtocolChange(from, to, lookUp)
  yield* knownBugs(to)
  yield* behaviorChanges(from, to)
  yield* releaseLineChanges(from, to)
}

/** Whether exactly one of the two releases is 3.`minor` or later. */
function crossesReleaseLine(from: Release, to: Release, minor: number): boolean {
  return Math.min(from.minor, to.minor) < minor && Math.max(from.minor, to.minor) >= minor
}

function* unsupportedPath(from: Release, to: Release): Generator<Finding> {
  if (from.minor !== 4) return
  if (from.patch < 6) {
    const message = `${from.name} and {to} cannot run in the same ensemble: upgrade to 3.4.14 first`
    yield upgradeFinding('roll.upgrade-path', 'error', message)
  } else if (to.minor > 6) {
    const message = `a direct upgrade from ${from.name} to {to} is untested: upgrade to 3.5.10 or 3.6.4 first`
    yield upgradeFinding('roll.upgrade-path', 'error', message)
  }
}

function* electionProtocolChange(from: Release, to: Release, lookUp: LookUp): Generator<Finding> {
  if (!crossesReleaseLine(from, to, 6) || !isTrue(lookUp('multiAddress.enabled'))) return
  const message = `with multiAddress.enabled=true, members of ${from.name} and of {to} cannot elect a leader together (ZOOKEEPER-3720): remove that setting until all members run the same release`
  yield upgradeFinding('roll.upgrade-path', 'error', message)
}

function* knownBugs(to: Release): Generator<Finding> {
  const bugWarning = (message: string): Finding => upgradeFinding('roll.upgrade-bug', 'warning', message)
  if (to.name === LOSES_DATA) {
    const message = `${to.name} can lose data in a snapshot that is written during transactions (ZOOKEEPER-4925): use 3.9.4 or later`
    yield upgradeFinding('roll.upgrade-release', 'error', message)
  }
  if (!hasBehavior(to, 'syncsDiffSafely')) {
    yield bugWarning('{to} can lose transactions when a member syncs by DIFF (ZOOKEEPER-4785: fixed in 3.8.5, 3.9.2)')
  }
  if (!hasBehavior(to, 'discardsPartialSync')) {
    yield bugWarning('in {to}, members can diverge after an interrupted sync (ZOOKEEPER-3642: fixed in 3.5.10, 3.6.3)')
  }
  if (!hasBehavior(to, 'survivesFullLogDisk')) {
    yield bugWarning('{to} can lose data if the transaction log disk is full (ZOOKEEPER-3701: fixed in 3.5.7, 3.6.0)')
  }
}

function* behaviorChanges(from: Release, to: Release): Generator<Finding> {
  const differsIn = (behavior: Behavior): boolean => hasBehavior(from, behavior) !== hasBehavior(to, behavior)
  if (differsIn('requiresSnapshot') && hasBehavior(to, 'requiresSnapshot')) {
    const message = `since 3.5, a member with logs but no snapshot does not start ("No snapshot found, but there are log entries"): a ${from.line} member with few transactions has no snapshot`
    yield upgradeFinding('roll.upgrade-no-snapshot', 'warning', message)
  }
  if (differsIn('appliesMultiCreate2')) {
    const message = hasBehavior(to, 'appliesMultiCreate2')
      ? `a leader that runs {to} accepts create2 inside a multi, which ${from.name} members apply only partially (ZOOKEEPER-4026). The leader is upgraded last. Restart a failed member with ${from.name} only while the leader still runs the old release`
      : `{to} applies only part of a multi that contains a create2, which ${from.name} accepts (ZOOKEEPER-4026). After the downgrade, compare the data with a backup`
    yield upgradeFinding('roll.upgrade-multi', 'warning', message)
  }
  if (crossesReleaseLine(from, to, 6)) {
    yield upgradeFinding('roll.upgrade-digests', 'info', 'mixed releases can report false digest mismatches')
  }
  if (differsIn('refusesGaps')) {
    const effect = hasBehavior(to, 'refusesGaps') ? 'does not start on' : 'ignores'
    yield upgradeFinding('roll.upgrade-gaps', 'info', `unlike ${from.name}, {to} ${effect} a gap in the logs`)
  }
}

function* releaseLineChanges(from: Release, to: Release): Generator<Finding> {
  if (crossesReleaseLine(from, to, 8)) {
    const library = to.minor < 8 ? 'log4j' : 'logback'
    const file = to.minor < 8 ? 'logback.xml' : 'log4j.properties'
    yield upgradeFinding('roll.upgrade-logging', 'info', `{to} logs with ${library}: a custom ${file} has no effect`)
  }
  if (from.minor < to.minor) {
    const message =
      'enable new features (multiAddress, TTL znodes, snapshot compression, TLS) in a separate rolling restart, after all members run the new release'
    yield upgradeFinding('roll.upgrade-features', 'info', message)
  }
}
