/*
 * config generate:
 *
 * 1. The profile is read (profiles.ts), members are read from --server lines, facts from flags and data (from-data.ts).
 * 2. Every member gets its values, each with its reason (config/profiles/values.ts).
 * 3. Files are rendered from templates (render-ensemble.ts), linted (lint-output.ts), and compared with --output.
 * 4. The plan writes missing files and replaces changed ones, keeping a backup next to each.
 * 5. The differences decide the steps that deploy the files (deployment/).
 *
 * In an empty directory, the same profile, options and templates give the same bytes anywhere, unless --detect reads
 * the hardware, or the members already run with files of their own (from-members.ts).
 * Only the data directories, the immutable fields of a deployment and the user's zkops.yaml are kept from replaced files.
 */

import { join } from 'node:path'
import { createWriteChange, type Draft, diffOf, draftOf, type PlannedFiles } from '../../../change/files/write.ts'
import type { TargetBase } from '../../../config/inventory/build-target.ts'
import { displaySettingValue } from '../../../config/member.ts'
import { generateFindings } from '../../../config/profiles/check-machine.ts'
import type { SizingFacts } from '../../../config/profiles/facts.ts'
import { finding } from '../../../config/profiles/findings.ts'
import type { GeneratedValue } from '../../../config/profiles/generated-value.ts'
import { membership } from '../../../config/profiles/members.ts'
import type { Release } from '../../../config/release.ts'
import { redactConfigLines } from '../../../config/shown-lines.ts'
import type { SavedEnsemble } from '../../../ensemble/inventory/saved.ts'
import { type ChangeResult, type PlanResult, type Refusal, refusedChange } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import type { AdoptedMember } from './adopted.ts'
import { planDeployment } from './deployment/plan.ts'
import { type DetectedMember, newestJava, withWorstLogDevice } from './detected.ts'
import { repositoryFindings } from './extras/backup-jobs.ts'
import type { ExtraRequest } from './extras/index.ts'
import { isConfigMap } from './extras/kubernetes-secret.ts'
import type { NewFile } from './files.ts'
import type { FromDataOptions } from './from-data.ts'
import type { InventoryMembers } from './from-inventory.ts'
import { lintOutput, startRefusal } from './lint-output.ts'
import { CONFIG_MAP } from './membership/lists.ts'
import { outputFiles, renderEnsemble } from './render-ensemble.ts'
import { definedFacts, resolveOptions } from './resolve.ts'
import type { Installer } from './service.ts'
import { staleFileFindings } from './stale-files.ts'
import type { Superuser } from './superuser.ts'

export { LOG_DEVICES } from '../../../config/profiles/facts.ts'
export { EXTRAS, JOB_KINDS } from './templates.ts'

/** Unknown facts may be omitted. */
export type GivenFacts = { readonly [fact in keyof SizingFacts]?: SizingFacts[fact] | undefined }

export interface GenerateOptions extends ExtraRequest {
  readonly profile: string
  /** `ID=HOST…` entries. Ignored if there is an inventory. */
  readonly servers: readonly string[]
  /** The path of the inventory in printed commands. */
  readonly inventory?: string | undefined
  readonly saved?: SavedEnsemble | undefined
  /** The ensemble that --connect has led to, in place of an inventory. */
  readonly found?: TargetBase | undefined
  /** The name of the ensemble in the inventory. */
  readonly ensemble?: string | undefined
  readonly zookeeper: string | undefined
  /** Only --install needs none. */
  readonly output: string | undefined
  /** Set by --install: the units that the inventory's commands name, by id. */
  readonly units?: ReadonlyMap<number, string | undefined>
  /** Set by --install: the Java installations that are not in the PATH of a service, by id. */
  readonly javaHomes?: ReadonlyMap<number, string>
  /** Set by --install: the launcher of hosts that have Kafka, but no zkServer.sh. */
  readonly kafkaLauncher?: string
  readonly adopted?: ReadonlyMap<bigint, AdoptedMember> | undefined
  /** What --detect has read from the members. */
  readonly detected?: readonly DetectedMember[] | undefined
  readonly facts: GivenFacts
  readonly dataDir: string
  /** The user has not passed --data-dir. */
  readonly hasDefaultDataDir?: boolean
  readonly logDir: string | undefined
  readonly confDir: string
  readonly zookeeperHome: string
  /** The mail recipients of the cron jobs (default: root). */
  readonly mailTo?: string | undefined
  /** `key=value`. */
  readonly set: readonly string[]
  readonly heap?: string | undefined
  readonly jvmFlags?: readonly string[] | undefined
  /** Detects any facts not set by flags: on the members of an address or an inventory, or else on this machine. */
  readonly detect: boolean
  /** The name of the ensemble, which is used in the names of generated resources. */
  readonly name: string
  /** Enables reconfig for this user. */
  readonly superuser?: Superuser | undefined
  /** Writes the files even if their membership cannot be rolled out safely. */
  readonly acceptUnsafe?: boolean | undefined
}

/** A member's settings with their reasons. */
export interface ExplainedMember {
  readonly id: string
  readonly values: readonly GeneratedValue[]
}

export interface Generated extends PlannedFiles {
  readonly members: readonly ExplainedMember[]
  /** @description What --from-data read, and from where; null if nothing was read. */
  readonly evidence: string | null
  /**
   * @description The steps that deploy the new or changed files. If the change is refused, the steps of a safe
   * alternative.
   */
  readonly next: readonly string[]
  /** The steps assume that the replaced files are in use. */
  readonly isUpdate: boolean
  /** @description What --detect read from each member; null is unknown. The files are sized for the smallest. */
  readonly detected: readonly DetectedMember[]
  readonly installers: readonly Installer[]
  readonly release: Release
  /** --log-device, or else the profile, says that the logs have a disk of their own. */
  readonly expectsLogDisk: boolean
}

/** The change, the next steps, and what --explain adds. */
export type ExplainedResult = (PlanResult | ChangeResult) &
  Partial<Pick<Generated, 'members' | 'evidence' | 'next' | 'detected'>>

/** Reads any facts not set by flags from the members, and from the data directory if one is given. Throws `usage`, `input.*`. */
export async function generateConfig(
  options: GenerateOptions,
  { location, ...readOptions }: Omit<FromDataOptions, 'location'> & { readonly location: string | undefined },
  planInstalled?: (completedOptions: GenerateOptions) => Promise<Generated>,
): Promise<Generated> {
  const plan = async (givenOptions: GenerateOptions): Promise<Generated> => {
    const planFiles = planInstalled ?? planGenerate
    if ((options.found ?? options.saved) === undefined) return planFiles(givenOptions)
    const { withMembers } = await import('./from-members.ts')
    const isInstallation = planInstalled !== undefined
    return planFiles(await withMembers(givenOptions, { isInstallation, signal: readOptions.signal }))
  }
  if (location === undefined) return plan(options)
  // Load the tree code only if there is a data directory to read.
  const { factsFromData } = await import('./from-data.ts')
  const { facts, findings } = await factsFromData({ location, ...readOptions })
  const planned = await plan({ ...options, facts: { ...facts, ...definedFacts(options.facts) } })
  return { ...planned, change: { ...planned.change, findings: [...findings, ...planned.change.findings] } }
}

/** Throws `usage`, `input.*`. */
export function planGenerate(options: GenerateOptions): Generated {
  const resolvedOptions = resolveOptions(options)
  const { inputs, wanted, paths, dedicated, zookeeperHome } = resolvedOptions
  const { profile, release, members, facts } = inputs
  const { generated, installers, extras, files, output } = renderEnsemble(resolvedOptions, options)
  const { directory } = output

  const { detected = [] } = options
  const worstId = options.detected && withWorstLogDevice(detected).id
  const judged = generated.find(({ member }) => Number(member.id) === worstId) ?? generated[0]!

  const lintFindings = [
    ...wanted.findings,
    ...generateFindings(inputs, judged.paths, dedicated),
    ...lintOutput(installers.flatMap(outputFiles), directory, inputs, newestJava(detected)),
  ]
  const needsTls = options.adopted === undefined && members.some(({ line }) => line.client === null)
  const startFailure = startRefusal(lintFindings, needsTls) ?? configMapRefusal(files)
  // Printed commands name one of several ensembles, because ZKOPS_ENSEMBLE or a new default would select another.
  const ensemble = wanted.hasOtherEnsembles ? wanted.inventory!.ensemble! : options.ensemble
  // If a server would reject the files, they may not contain a server list to deploy.
  const deployment =
    startFailure === undefined
      ? planDeployment(
          { output, generated, release, zookeeperHome, extras: extras.files, inventory: wanted.inventory },
          { ...options, ensemble },
        )
      : { refusal: startFailure, files: [], findings: [], next: [], isUpdate: false }
  const { refusal, next, isUpdate } = deployment

  const secretNames = new Set(files.filter(({ text }) => hasSecret(text)).map((file) => file.name))
  const allFiles = [...files, ...deployment.files]
  const drafts = options.output === undefined ? [] : draftsOf(allFiles, directory, secretNames)
  const generation = { directory, names: allFiles.map(({ name }) => name), drafts, hasMembers: true }
  const findings = [
    ...lintFindings,
    ...extras.findings,
    ...deployment.findings,
    ...defaultNameFindings(extras.files, wanted, options),
    ...repositoryFindings(options.backup),
    ...(options.output === undefined || refusal !== undefined ? [] : staleFileFindings(generation)),
  ]
  const planBase = { profile: profile.name, zookeeper: release.line, members: membership(members), facts }
  const change = createWriteChange('config generate', drafts, planBase, directory, findings)
  return {
    change: refusal === undefined ? change : refusedChange(change.plan, refusal, findings),
    diffs: refusal === undefined ? drafts.flatMap(diffOf) : [],
    members: generated.map(({ member, values }) => ({ id: String(member.id), values: values.map(redacted) })),
    evidence: facts.from,
    next,
    isUpdate,
    detected,
    installers,
    release,
    expectsLogDisk: paths.logDir !== null && !['shared', 'any', 'none'].includes(facts.logDevice ?? profile.logDevice),
  }
}

export function defaultNameFindings(
  extras: readonly NewFile[],
  { hasOtherEnsembles }: InventoryMembers,
  { name, inventory }: Pick<GenerateOptions, 'name' | 'inventory'>,
): readonly Finding[] {
  const hasJobs = extras.some(({ text }) => text.includes('health check'))
  if (!hasOtherEnsembles || name !== 'zookeeper' || !hasJobs) return []
  const message = `the jobs have the default name, which those of the other ensembles in ${inventory} get too`
  return [finding('generate.default-name', 'warning', message, { evidence: {} })]
}

/** The manifest remains a ConfigMap only if the user's templates have a form that zkops cannot edit. */
function configMapRefusal(files: readonly NewFile[]): Refusal | undefined {
  const text = files.find(({ name }) => name === CONFIG_MAP)?.text ?? ''
  if (!isConfigMap(text) || !hasSecret(text)) return undefined
  const why = `${CONFIG_MAP} would put a password or digest into a ConfigMap. Make it a Secret in your templates configmap.yaml and statefulset.yaml`
  return { code: 'generate.secret-in-configmap', why, counterexample: null }
}

function draftsOf(files: readonly NewFile[], directory: string, secretNames: ReadonlySet<string>): readonly Draft[] {
  return files.flatMap(({ name, text }) => {
    const draft = draftOf(join(directory, name), text)
    return draft === undefined ? [] : { ...draft, secret: secretNames.has(name) }
  })
}

function hasSecret(text: string): boolean {
  return redactConfigLines(text.split('\n')).join('\n') !== text
}

function redacted(generated: GeneratedValue): GeneratedValue {
  return { ...generated, value: displaySettingValue(generated.key.replace(/=$/, ''), generated.value) }
}
