/* What a restart of a running member would change or lose. */

import { memberKey } from '../../../ensemble/overview.ts'
import { DETACHED_CONFIG } from '../../../ensemble/preflight/host-risks.ts'
import { isJavaUpdate, pendingText } from '../../../ensemble/preflight/pending.ts'
import type { Commands } from '../../../ensemble/remedies.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import { whileStopped } from '../../../support/advice.ts'
import { allOf, configAndStartTime, memberNeed, onHost } from '../coverage.ts'
import { whyUnreported } from '../gaps.ts'
import { diffRemedy } from '../host-remedies.ts'
import { cannotRestart } from '../restart-summary.ts'
import { type Issue, memberRule, type Rule } from '../rule.ts'
import { type HealthView, isEditedSince } from '../view.ts'
import { nextStart } from './preflight.ts'

const applyFile = ({ restart }: Commands): string => `Run "${restart}" off-peak, or restore the previous file.`
const applyTemplate = ({ restart }: Commands): string => `Run "${restart}" off-peak, or restore the previous template.`

const CORRECT_FIRST = 'Correct its next start before you restart it.'

const PROPOSAL_GRACE_MS = 5 * 60_000

function* pendingIssues(member: ObservedMember, view: HealthView): Iterable<Issue> {
  const pending = view.nextStarts?.get(memberKey(member))?.pending ?? []
  if (pending.length === 0) return
  const revision = view.pods?.get(memberKey(member))?.start?.revision
  const isRollingOut = revision?.isAutomatic
  const apply = revision === undefined ? applyFile : applyTemplate
  const remedy = isRollingOut ? 'Wait for the rolling update of the StatefulSet.' : apply
  yield {
    severity: isRollingOut || pending.every(isJavaUpdate) ? 'info' : 'warning',
    message: `the next start changes ${pendingText(pending)}`,
    remedy: cannotRestart(member, view) ? CORRECT_FIRST : remedy,
    evidence: { pending },
  }
}

export const NEXT_START_RULES: readonly Rule[] = [
  nextStart,
  memberRule({
    code: 'health.file-differs',
    summary: "A member's running settings differ from its configuration file.",
    cause: 'The file was changed without a restart, or settings were changed through JMX.',
    evidence: 'The running and the configured value of each setting.',
    remedy: ({ restart }) =>
      `Correct the file, or apply it with "${restart}". The settings in the file take effect at the next start.`,
    source: "the member's conf or configuration response, compared with its zoo.cfg; needs access to the host",
    needs: allOf(
      onHost(({ config }) => config !== null),
      memberNeed(whyUnreported, ({ answer }) => (answer?.settings.size ?? 0) > 0),
    ),
    *check(member, view) {
      const { local, membership } = view
      const {
        file = '',
        dynamic = false,
        differences: allDifferences = [],
      } = local.get(memberKey(member))?.config ?? {}
      // A server that waits to join has stored the ensemble's dynamic configuration. That lacks its own entry, and so
      // its client port. This difference is expected, and the server must not be restarted for it.
      const isJoining = dynamic && membership?.servers.has(BigInt(idOf(member) ?? -1)) === false
      const differences = allDifferences.filter(
        ({ key, says }) => !(isJoining && key === 'clientPort' && says === null),
      )
      if (differences.length === 0) return
      const descriptions = differences.map(
        ({ key, runs, says }) => `${key} (running ${runs ?? 'unset'}, file ${says ?? 'unset'})`,
      )
      const message = `the running settings differ from the configuration file: ${descriptions.join(', ')}`
      const remedy = cannotRestart(member, view) ? CORRECT_FIRST : undefined
      yield { severity: 'warning', message, remedy, evidence: { file, differences } }
    },
  }),
  memberRule({
    code: 'health.restart-pending',
    summary:
      "A member's configuration file, JVM flags, Java, release or pod template changed after the server started.",
    cause: 'A user or a tool changed them without restarting the server.',
    evidence:
      'The pending changes, of which an update within one Java version, and a revision that Kubernetes is rolling out, are only notes. For zoo.cfg, the start time of the server and the modification time of the file. The finding is a warning if settings changed more than a minute after the start, and only a note if no run saw the earlier file.',
    remedy: applyFile,
    source:
      'the modification time of zoo.cfg, and a hash of its settings in the state file, with access to the host; files that servers rewrite themselves are excluded',
    needs: allOf(
      configAndStartTime,
      memberNeed('role', (member, { pods }) => pods?.get(memberKey(member))?.start?.unread === undefined),
      memberNeed('rewritten', (member, { local }) => {
        const { config, startedAtMs } = local.get(memberKey(member)) ?? {}
        return !config?.dynamic || !isEditedSince(config, startedAtMs ?? Infinity)
      }),
    ),
    *check(member, view) {
      const { local, knownProcess } = view
      const apply = cannotRestart(member, view) ? () => CORRECT_FIRST : applyFile
      yield* pendingIssues(member, view)
      const { config = null, startedAtMs = null } = local.get(memberKey(member)) ?? {}
      if (config?.isDetached) {
        const remedy = 'Check the source of the mount with "zkops config lint FILE". A roll then applies it.'
        yield { severity: 'warning', message: DETACHED_CONFIG, remedy, evidence: { file: config.file } }
        return
      }
      // A server with a dynamic configuration file rewrites both files on reconfiguration.
      if (config === null || startedAtMs === null || config.dynamic) return
      const originalHash = knownProcess(member)?.settings
      const hasSameSettings = originalHash !== undefined && originalHash === config.settings
      if (!isEditedSince(config, startedAtMs) || hasSameSettings) return

      const started = new Date(startedAtMs).toISOString()
      const changed = new Date(config.changedAtMs).toISOString()
      const message = 'the configuration file changed after the server started'
      yield {
        severity: originalHash === undefined ? 'info' : 'warning',
        message:
          originalHash === undefined ? `${message}; its settings were not compared with the earlier ones` : message,
        remedy: (commands) => diffRemedy(apply(commands), member, config.file),
        evidence: { started, changed, file: config.file },
      }
    },
  }),
  memberRule({
    code: 'health.stale-store',
    summary: 'A quorum key store or trust store changed after the server loaded it.',
    cause:
      'The store was renewed without a restart, and sslQuorumReloadCertFiles is off. Once the old certificate expires, the members stay connected but cannot elect a leader again.',
    evidence: 'The stores. A change of their owner or mode counts too.',
    remedy: ({ certs, restart }) =>
      `Compare the certificates in use with the stores: "${certs}". Load the stores before the old certificates expire: "${restart}".`,
    source: 'the change times of ssl.quorum.keyStore and ssl.quorum.trustStore, with access to the host',
    needs: onHost(({ staleStores }) => staleStores !== null),
    *check(member, { local }) {
      const { files = [], mayReload = false } = local.get(memberKey(member))?.staleStores ?? {}
      if (files.length === 0) return
      const consequence = mayReload
        ? 'zoo.cfg changed too, so the server may run without sslQuorumReloadCertFiles'
        : 'quorum TLS still uses the old certificates'
      const message = `${files.join(' and ')} changed after the server started; ${consequence}`
      yield { severity: 'warning', message, evidence: { files } }
    },
  }),
  memberRule({
    code: 'health.reconfig-pending',
    summary: 'A membership change was proposed but not committed.',
    cause: 'The change is in progress, or it missed a quorum and the next leader that has it will apply it.',
    evidence: 'The file and its modification time.',
    remedy: `To discard the change: ${whileStopped('remove the file')} Compare it with the current membership: zkops reconfig show`,
    source: '<zoo.cfg>.dynamic.next, with access to the host; QuorumPeer.setLastSeenQuorumVerifier',
    needs: onHost(({ config }) => config !== null),
    *check(member, { at, local }) {
      const { file, proposedAtMs = null } = local.get(memberKey(member))?.config ?? {}
      if (proposedAtMs === null) return
      const since = new Date(proposedAtMs).toISOString()
      const message = `a membership change was proposed at ${since} but is not committed`
      const severity = at.getTime() - proposedAtMs > PROPOSAL_GRACE_MS ? 'error' : 'warning'
      yield { severity, message, evidence: { file: `${file}.dynamic.next`, since } }
    },
  }),
]
