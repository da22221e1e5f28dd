import { memberKey } from '../../../ensemble/overview.ts'
import { diffRemedy } from '../host-remedies.ts'
import { memberRule } from '../rule.ts'

/** The kernel reports the start time in whole seconds, and a startup script may write the file. */
const SLACK_MS = 60_000

const ADVICE = 'Run zkops roll restart off-peak, or restore the previous file.'

export const restartPending = memberRule(
  {
    code: 'health.restart-pending',
    summary: "A member's configuration file changed after the server started.",
    cause: 'A user or a tool changed the file without restarting the server.',
    evidence: 'The start time of the server and the modification time of the file.',
    remedy: ADVICE,
    source:
      'the modification time of zoo.cfg and the process start time, with exec or --local; files that servers rewrite themselves are excluded',
  },
  function* (member, { local }) {
    const facts = local.get(memberKey(member))
    const { config = null, startedAtMs = null } = facts ?? {}
    // A server with a dynamic configuration file rewrites both files on reconfiguration.
    if (config === null || startedAtMs === null || config.dynamic) return
    if (config.changedAtMs < startedAtMs + SLACK_MS) return
    const [started, changed] = [startedAtMs, config.changedAtMs].map((ms) => new Date(ms).toISOString())
    const message = 'the configuration file changed after the server started'
    yield {
      severity: 'warning',
      message,
      remedy: diffRemedy(ADVICE, member, config.file),
      evidence: { started, changed, file: config.file },
    }
  },
)
