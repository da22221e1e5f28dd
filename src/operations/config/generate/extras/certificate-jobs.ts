/* The daily check of the certificates on the quorum and election ports, which the health check does not contact. */

import { isTrue } from '../../../../config/java/values.ts'
import type { NewFile } from '../files.ts'
import { connectString } from './client-addresses.ts'
import { type Extra, type JobInputs, valueFor } from './extra.ts'
import { ensembleJobs } from './schedules.ts'

const JOB = 'zkops-certs'

/** A handshake disturbs a plaintext election port, so there is no job unless quorum TLS is known to be in use. */
export function certificateJobs(extras: readonly Extra[], inputs: JobInputs): readonly NewFile[] {
  const { name, generated, hasTlsElectionPort = false } = inputs
  const usesQuorumTls = hasTlsElectionPort || generated.some((server) => isTrue(valueFor(server, 'sslQuorum')))
  if (!usesQuorumTls) return []

  const hasMonitor = extras.includes('nagios') || extras.includes('prometheus')
  // The command has no output format for a monitoring system, so cron runs it for those too.
  const schedulers = hasMonitor && !extras.includes('timer') ? (['cron'] as const) : extras
  return ensembleJobs(schedulers, JOB, name, { connect: connectString(inputs) })
}
