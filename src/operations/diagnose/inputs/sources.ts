/* Finds the inputs of a diagnosis, and reads the logs and bundles among them. */

import { assumeRelease } from '../../../config/newer-release.ts'
import type { Member } from '../../../serverlog/members.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { BundleEvidence } from '../collect/evidence.ts'
import type { LiveTarget } from '../live/live.ts'
import type { DiagnosisFinding } from '../result.ts'
import { findInputs, type Inputs } from './inputs.ts'
import { type LogOptions, type ReadLogs, readServerLogs } from './server-logs.ts'

const MAX_NAMED_PATHS = 3

export interface Sources {
  readonly inputs: Inputs
  readonly bundles: BundleEvidence | undefined
  readonly serverLogs: ReadLogs
  /** What was skipped or assumed while reading. */
  readonly notes: readonly DiagnosisFinding[]
}

interface SourceOptions extends LogOptions {
  readonly paths: readonly string[]
  readonly live: LiveTarget | undefined
}

export async function readSources(options: SourceOptions): Promise<Sources> {
  const { paths, live } = options
  if (paths.length === 0 && live === undefined) {
    throw new ZkopsError(
      'usage',
      'nothing to diagnose: pass server logs, configuration files, data directories or archives',
      {
        hint: 'Pass - to read a log from standard input, --connect HOST:PORT to check a running ensemble, or --connect ssh://HOST --sudo --collect to read the hosts of all members.',
      },
    )
  }

  const inputs = findInputs(paths)
  const bundles = await bundleEvidence(inputs.bundles)
  const serverLogs = await readServerLogs(inputs, options, bundles?.origins)
  const { members, clients } = serverLogs.history
  const notes = [
    ...inputs.findings,
    ...(bundles?.notes(serverLogs.logs) ?? []),
    ...serverLogs.findings,
    ...newerReleases(members),
  ]

  const recognized = [members, clients, inputs.configs, inputs.dataDirectories, inputs.bundles]
  if (recognized.every(({ length }) => length === 0) && live === undefined) throw unrecognized(paths, notes)
  return { inputs, bundles, serverLogs, notes }
}

async function bundleEvidence(directories: readonly string[]): Promise<BundleEvidence | undefined> {
  if (directories.length === 0) return undefined
  const { openBundles } = await import('../collect/evidence.ts')
  return openBundles(directories)
}

function unrecognized(paths: readonly string[], notes: readonly DiagnosisFinding[]): ZkopsError {
  const names = paths.map((path) => (path === '-' ? 'standard input' : path))
  const where = names.length > MAX_NAMED_PATHS ? `the ${names.length} paths` : names.join(', ')
  const obstacle = notes.find(({ variant }) => variant !== 'other-log')
  const hint = obstacle
    ? `${obstacle.file ?? where}: ${obstacle.message}. ${obstacle.remedy}`
    : 'Pass the log of a ZooKeeper server, such as zookeeper.log or zookeeper-*.out, in UTF-8. For a single message, use zkops explain.'
  return new ZkopsError(
    'input.unrecognized',
    `no log of a ZooKeeper server or client, configuration or data directory was recognized in ${where}`,
    { hint },
  )
}

function newerReleases(members: readonly Member[]): readonly DiagnosisFinding[] {
  return [...new Set(members.map(({ version }) => version))]
    .flatMap((version) => assumeRelease(version).findings)
    .map((finding) => ({ ...finding, source: 'input' }))
}
