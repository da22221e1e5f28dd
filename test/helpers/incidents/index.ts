import { join } from 'node:path'
import { FIXTURES } from '../fixtures/fixtures.ts'
import { CLIENT_FAULTS } from './client-faults.ts'
import { FIELD_FAULTS } from './field-faults.ts'
import type { Incident } from './incident.ts'
import { PROBES } from './probes.ts'
import { RUNTIME_FAULTS } from './runtime-faults.ts'
import { START_FAILURES } from './start-failures.ts'

export const INCIDENTS: readonly Incident[] = [
  ...START_FAILURES,
  ...RUNTIME_FAULTS,
  ...CLIENT_FAULTS,
  ...FIELD_FAULTS,
  ...PROBES,
]

/** Every incident is recorded on these releases. */
export const RECORDED_RELEASES: readonly string[] = ['3.4.14', '3.6.4', '3.9.5', '3.10.0']

/** The other release lines get only these incidents. */
export const SAMPLED_RELEASES: readonly string[] = ['3.5.10', '3.7.2', '3.8.6']
export const SAMPLED_INCIDENTS: readonly string[] = [
  'rolling-restart',
  'everyday-use',
  'frozen-leader',
  'log-empty',
  'untrusted-peer',
]

export const RECORDINGS: string = join(FIXTURES, 'server-logs')
export const CLIENT_RECORDINGS: string = join(FIXTURES, 'client-logs')
