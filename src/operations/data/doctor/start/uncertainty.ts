/* Limits the doctor's verdict and remedies to what the evidence supports. */

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import type { Unknown } from '../../../../datadir/resolve/fact.ts'
import { unknownFinding } from '../../../../datadir/resolve/findings.ts'
import { isFreshRestore, logOnlyFindings } from '../../../../datadir/resolve/layout-findings.ts'
import { isSeparateLogDir } from '../../../../datadir/resolve/store-roles.ts'
import { storeAt } from '../../../../datadir/resolve/stores.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { type ExtractedArchive, extractedArchiveOf } from '../../../../support/extracted-archives.ts'
import type { Finding } from '../../../../support/finding.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { commandProposal } from '../remedies/proposals.ts'
import { type DoctorArguments, doctorCommand, NOTHING, type Proposal } from '../remedies/remedy.ts'
import type { Trial, Trials } from './trials.ts'

export interface Qualified {
  /** The facts on which the verdict depends. */
  readonly unknowns: readonly Unknown[]
  /** The subset on which a repair depends. */
  readonly blocking: readonly Unknown[]
  readonly findings: readonly Finding[]
  readonly proposals: readonly Proposal[]
}

/** Healthy 3.4 servers can leave directories that later releases reject with these codes. */
const NORMAL_FOR_OLD_RELEASES: ReadonlySet<string> = new Set(['data.no-snapshot', 'data.mixed'])

/**
 * Withholds the proposals that depend on an unknown fact. If a directory is unknown, only read-only proposals remain.
 * If another possible server would start without loss, only lossless ones remain.
 */
export function qualify(trials: Trials, proposals: readonly Proposal[], doctorArguments: DoctorArguments): Qualified {
  const { chosen, alternatives, unknown } = trials
  const layoutUnknowns = unknownDirectories(chosen, proposals)
  if (layoutUnknowns.length > 0) {
    const findings = layoutUnknowns.map((fact) => unknownFinding(fact, 'error'))
    const comparisons = proposals.filter(({ kind }) => kind === 'comparison')
    const readOnlyProposals = [...candidateProposals(chosen.serverPaths, doctorArguments), ...comparisons]
    return { unknowns: layoutUnknowns, blocking: layoutUnknowns, findings, proposals: readOnlyProposals }
  }
  const unknowns = unknown === undefined ? [] : [unknown]
  // A repair must not discard data that one of the possible servers would serve.
  const mayBeHealthy = alternatives.some(({ outcome, losesData }) => outcome === 'serves' && !losesData)
  const isNormalForOldRelease = NORMAL_FOR_OLD_RELEASES.has(chosen.start.refusal?.code ?? '')
  const safeProposals = mayBeHealthy
    ? proposals.filter(({ loses }) => loses === NOTHING && !isNormalForOldRelease)
    : proposals
  return {
    unknowns,
    blocking: mayBeHealthy && safeProposals.length === 0 ? unknowns : [],
    findings: [
      ...unknowns.map((fact) => unknownFinding(fact)),
      ...(chosen.start.refusal === null ? [] : logOnlyFindings(chosen.serverPaths.layout)),
    ],
    proposals: withExtractionIfArchived(safeProposals, chosen.serverPaths, doctorArguments),
  }
}

/**
 * The directories that could not be determined. A healthy, freshly restored directory has no logs yet, so its log
 * directory does not count as unknown; `data.no-logs` reports that case.
 */
function unknownDirectories({ serverPaths, start }: Trial, proposals: readonly Proposal[]): readonly Unknown[] {
  const needsNoRepair = start.refusal === null && proposals.length === 0
  return needsNoRepair && isFreshRestore(serverPaths.layout) ? [] : serverPaths.layout.unknowns
}

const MAX_CANDIDATES = 10

/** Proposes one more run of the doctor for each directory that may be the unknown dataDir or dataLogDir. */
function candidateProposals({ layout }: ServerPaths, doctorArguments: DoctorArguments): readonly Proposal[] {
  const { dataDir, candidates, snapshots } = layout
  const logDir = isSeparateLogDir(storeAt(snapshots)) ? dataDir.value : doctorArguments.logDir
  const unknownSetting = dataDir.status === 'unknown' ? 'dataDir' : 'dataLogDir'
  return candidates.slice(0, MAX_CANDIDATES).map((path) => {
    const candidateArguments = unknownSetting === 'dataDir' ? { dir: path, logDir } : { logDir: path }
    return commandProposal(
      'doctor',
      doctorCommand({ ...doctorArguments, ...candidateArguments }),
      NOTHING,
      `run this if ${path} is the server's ${unknownSetting}`,
    )
  })
}

/** Repairs cannot change an archive, so for data in an archive they are replaced by a proposal to extract it. */
function withExtractionIfArchived(
  proposals: readonly Proposal[],
  serverPaths: ServerPaths,
  doctorArguments: DoctorArguments,
): readonly Proposal[] {
  if (proposals.every(({ kind }) => kind === 'doctor')) return proposals
  const archive = extractedArchiveOf(serverPaths.dataDir)
  return archive === undefined ? proposals : [extractionProposal(archive, doctorArguments)]
}

function extractionProposal({ file, format, directory }: ExtractedArchive, doctorArguments: DoctorArguments): Proposal {
  let target = `./${basename(file)}.extracted`
  while (existsSync(target)) target += '.1'
  const from = quoted(file)
  const to = quoted(target)
  const extractCommand = format === 'zip' ? `unzip -q ${from} -d ${to}` : `mkdir ${to} && tar -xf ${from} -C ${to}`
  const extractedPath = (path: string | undefined): string | undefined => path?.replace(directory, () => target)
  const rerunCommand = doctorCommand({
    ...doctorArguments,
    dir: extractedPath(doctorArguments.dir)!,
    logDir: extractedPath(doctorArguments.logDir),
    config: extractedPath(doctorArguments.config),
  })
  return commandProposal(
    'shell',
    `${extractCommand} && ${rerunCommand}`,
    NOTHING,
    'an archive cannot be repaired in place: extract it to see the remedies',
  )
}
