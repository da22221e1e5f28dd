/* Diagnoses what a member has logged since its restart, when it fails to rejoin during a rolling restart. */

import { join } from 'node:path'
import type { TargetServer } from '../../../config/inventory/target.ts'
import { temporaryDirectory } from '../../../io/temporary-directory.ts'
import { leaderlessPeriods } from '../../../serverlog/leaderless.ts'
import { noProgress } from '../../../support/progress.ts'
import { worded } from '../draft.ts'
import { isCause, isSymptom } from '../finding-roles.ts'
import { findInputs } from '../inputs/inputs.ts'
import { readServerLogs } from '../inputs/server-logs.ts'
import { logFindings } from '../log-findings.ts'
import type { DiagnosisFinding } from '../result.ts'
import { collectMember, secretsOf, surveyMember } from './member.ts'
import { bundleWriter } from './writer.ts'

const TIMEOUT_MS = 10_000
const LOG_BYTES = 1 << 20
/** Without quorum SASL, a SASL fault affects only clients, unless it ends the start. */
const QUORUM_SASL = /^\s*quorum\.auth\.enableSasl\W+true/im
const START_FAILURE = /JAAS|SASL configuration|LoginException|exiting abnormally|[Ll]earner/

/** Returns the likely cause of the failure, redacted, or undefined if the logs show none. Throws `interrupted`. */
export async function loggedCause(
  server: TargetServer,
  sinceMs: number,
  signal: AbortSignal,
): Promise<DiagnosisFinding | undefined> {
  const limits = { timeoutMs: TIMEOUT_MS, signal }
  const surveyed = await surveyMember(server, limits)
  await using temporary = await temporaryDirectory('zkops-logs-')
  const { directory } = temporary
  const request = { ...limits, writer: bundleWriter(directory, secretsOf(surveyed)), sinceMs, logBytes: LOG_BYTES }
  const member = await collectMember(surveyed, request)
  const logs = member.logs.filter(({ older }) => !older)

  const origin = { id: server.id, clockOffsetMs: 0, year: new Date().getUTCFullYear() }
  const origins = logs.map(({ file, timeZone }) => [join(directory, file), { ...origin, timeZone }] as const)
  const options = { timeZone: undefined, signal, progress: noProgress }
  const { history, completeSince } = await readServerLogs(findInputs([]), options, new Map(origins))

  const hasQuorumSasl = QUORUM_SASL.test(surveyed.survey?.files.config?.content ?? '')
  const cause = logFindings(history, leaderlessPeriods(history, completeSince), undefined)
    .map(({ finding }) => finding)
    .filter(({ code, excerpt = '' }) => code !== 'diagnose.sasl' || hasQuorumSasl || START_FAILURE.test(excerpt))
    .find((finding) => isCause(finding) && !isSymptom(finding) && !finding.recovered)
  if (cause === undefined) return undefined

  // The copy is about to be deleted, so the finding names the original on the member.
  const { source } = logs.find(({ file }) => join(directory, file) === cause.file)!
  return { ...worded(cause), file: source }
}
