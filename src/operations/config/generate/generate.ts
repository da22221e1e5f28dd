/*
 * config generate:
 *
 * 1. The profile is read (profiles.ts), members are read from --server lines, facts from flags and data (from-data.ts).
 * 2. Every member gets its values, each with its reason (config/profiles/values.ts).
 * 3. Files are rendered from templates (files.ts, extras/), linted (lint-output.ts), and compared with --output.
 * 4. The plan writes missing files and replaces changed ones, keeping a backup next to each.
 * 5. The differences decide the steps that deploy the files (deployment/).
 *
 * In an empty directory, the same profile, options and templates give the same bytes anywhere, unless --detect reads
 * this machine, or the inventory's members already run with files of their own (adopted.ts).
 * Only the immutable fields of a deployment and the user's zkops.yaml are kept from replaced files.
 */

import { join } from 'node:path'
import { createWriteChange, diffOf, draftOf, type PlannedFiles } from '../../../change/files/write.ts'
import type { TargetBase } from '../../../config/inventory/target.ts'
import { DEBIAN_HOME } from '../../../config/jvm-env.ts'
import { displaySettingValue, type Member } from '../../../config/member.ts'
import { NO_FACTS, type SizingFacts } from '../../../config/profiles/facts.ts'
import { finding, generateFindings } from '../../../config/profiles/findings.ts'
import { membership, newMembers, parseServerFlags } from '../../../config/profiles/members.ts'
import { openFiles } from '../../../config/profiles/sizing.ts'
import { type GeneratedValue, valuesFor } from '../../../config/profiles/values.ts'
import type { Release } from '../../../config/release.ts'
import { redactConfigLines } from '../../../config/shown-lines.ts'
import { type ChangeResult, type PlanResult, refusedChange } from '../../../support/change.ts'
import { releaseFor } from '../lint.ts'
import { adoptedMembers, adoptedPaths, adoptedValues } from './adopted.ts'
import { checkClientPorts, withClientPorts } from './client-ports.ts'
import { planDeployment } from './deployment/plan.ts'
import { detectDedicated, detectedFacts } from './detect.ts'
import { type Extra, rejectExtra } from './extras/extra.ts'
import { extraFiles } from './extras/index.ts'
import { type BackupTarget, withJobInstallers } from './extras/jobs.ts'
import { withImmutableFields } from './extras/statefulset.ts'
import { memberInstaller } from './files.ts'
import type { FromDataOptions } from './from-data.ts'
import { foundMembers, type InventoryMembers, inventoryMembers } from './from-inventory.ts'
import { lintOutput, startRefusal } from './lint-output.ts'
import { CONFIG_MAP } from './membership/check.ts'
import { checkCapacities, checkedMemberPaths, checkedName, checkedPath, memberPathsOf, settingsOf } from './options.ts'
import { filesIn, type Output, type ReadFile } from './output.ts'
import { loadProfile } from './profiles.ts'
import type { Installer } from './service.ts'
import { type Superuser, withReconfig } from './superuser.ts'

export { LOG_DEVICES } from '../../../config/profiles/facts.ts'
export { EXTRAS } from './templates.ts'

/** Unknown facts may be omitted. */
export type GivenFacts = { readonly [fact in keyof SizingFacts]?: SizingFacts[fact] | undefined }

export interface GenerateOptions {
  readonly profile: string
  /** `ID=HOST…` entries. Ignored if there is an inventory. */
  readonly servers: readonly string[]
  readonly inventory?: string | undefined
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
  readonly adopted?: ReadonlyMap<bigint, Member> | undefined
  readonly facts: GivenFacts
  readonly dataDir: string
  readonly logDir: string | undefined
  readonly confDir: string
  readonly zookeeperHome: string
  /** The repository for the backup jobs; without it, there are none. */
  readonly backup?: BackupTarget | undefined
  /** The mail recipients of the cron jobs (default: root). */
  readonly mailTo?: string | undefined
  /** `key=value`. */
  readonly set: readonly string[]
  /** Detects any facts not set by flags from this machine. */
  readonly detect: boolean
  /** The name of the ensemble, which is used in the names of generated resources. */
  readonly name: string
  /** The optional files to generate next to the members' directories. */
  readonly extras: readonly Extra[]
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
  readonly installers: readonly Installer[]
  readonly release: Release
}

/** The change, the next steps, and what --explain adds. */
export type ExplainedResult = (PlanResult | ChangeResult) & Partial<Pick<Generated, 'members' | 'evidence' | 'next'>>

const DEFAULT_LOG_DIR = '/var/lib/zookeeper-log'

/** Reads any facts not set by flags from the data directory, if one is given. Throws `usage`, `input.*`. */
export async function generateConfig(
  options: GenerateOptions,
  { location, ...reading }: Omit<FromDataOptions, 'location'> & { readonly location: string | undefined },
  plan = async (all: GenerateOptions): Promise<Generated> =>
    planGenerate({ ...all, adopted: await adoptedMembers(all, reading.signal) }),
): Promise<Generated> {
  if (location === undefined) return plan(options)
  // Load the tree code only if there is a data directory to read.
  const { factsFromData } = await import('./from-data.ts')
  const { facts, findings } = await factsFromData({ location, ...reading })
  const planned = await plan({ ...options, facts: { ...facts, ...definedFacts(options.facts) } })
  return { ...planned, change: { ...planned.change, findings: [...findings, ...planned.change.findings] } }
}

/** Omits the facts that are null or undefined. */
function definedFacts(facts: GivenFacts): Partial<SizingFacts> {
  return Object.fromEntries(Object.entries(facts).filter(([, value]) => value != null))
}

/** Throws `usage`, `input.*`. */
export function planGenerate(options: GenerateOptions): Generated {
  const named = loadProfile(options.profile)
  const wanted = givenMembers(options)
  const release = releaseFor(options.zookeeper ?? wanted.zookeeper ?? undefined)
  const set = settingsOf([...wanted.settings, ...options.set])
  const isTlsOnly = set.get('clientPort') === ''
  if (isTlsOnly) set.delete('clientPort')
  const profile = options.superuser === undefined ? named : withReconfig(named, options.superuser, release, set)
  const members = newMembers(wanted.members.map((one) => withClientPorts(one, isTlsOnly, options.adopted)))
  const logDir = options.logDir ?? (profile.logDevice === 'none' ? null : DEFAULT_LOG_DIR)
  const paths = checkedMemberPaths({ confDir: options.confDir, dataDir: options.dataDir, logDir }, profile)
  const known = { ...NO_FACTS, ...definedFacts(options.facts) }
  checkCapacities(known)
  const facts = options.detect ? detectedFacts(known, paths.dataDir, paths.logDir) : known
  const dedicated = options.detect ? detectDedicated(paths.dataDir, paths.logDir ?? paths.dataDir) : undefined
  const metrics = options.extras.includes('prometheus')
  const inputs = { profile, release, members, facts, metrics, set }
  const zookeeperHome = checkedPath('--zookeeper-home', options.zookeeperHome)
  if (metrics && zookeeperHome === DEBIAN_HOME) {
    const hint = "Use Apache's archive, or the metrics of zkops health check --format prometheus."
    rejectExtra('prometheus', "Debian's package does not include the Prometheus metrics provider", hint)
  }
  const { output: directory = '', units, adopted } = options
  // An installation goes onto empty hosts, so earlier files do not describe a deployment.
  const before: ReadFile = units === undefined ? filesIn(directory) : () => undefined
  const chosen = [...set.keys(), ...(options.superuser === undefined ? [] : ['reconfigEnabled', 'standaloneEnabled'])]
  const generated = members.map((member) => {
    // An inventory names a dataLogDir only if it is separate. Files that already have one keep it.
    const hasOneDirectory =
      member.own.dataDir !== undefined &&
      options.logDir === undefined &&
      !/^dataLogDir=/m.test(before(`${member.id}/zoo.cfg`) ?? '')
    const running = adopted?.get(member.id)
    const own = running
      ? adoptedPaths(running, paths)
      : memberPathsOf(member, hasOneDirectory ? { ...paths, logDir: null } : paths)
    const values = valuesFor(member, own, inputs)
    const confName = running?.file.match(/(?<=\/)[\w.@+-]+$/)?.[0]
    return { member, confName, paths: own, values: running ? adoptedValues(running, values, chosen) : values }
  })
  checkClientPorts(generated, options.extras, wanted.inventory)
  const shared = { release, profile: profile.name, openFiles: openFiles(profile, facts), zookeeperHome }
  const installers = generated.map((one) =>
    memberInstaller({
      ...shared,
      ...one,
      unit: units?.get(Number(one.member.id)),
      kafkaLauncher: options.kafkaLauncher,
      javaHome: options.javaHomes?.get(Number(one.member.id)),
    }),
  )
  const name = checkedName(options.name)
  const kept = withImmutableFields(
    extraFiles(
      options.extras,
      { ...inputs, name, paths, generated, before, inventory: wanted.inventory },
      options.backup,
    ),
    before,
  )
  const files = [
    ...installers.flatMap(({ id, files: own }) =>
      own.map((file) => ({ name: `${id}/${file.name}`, text: String(file.bytes) })),
    ),
    ...withJobInstallers(kept.files, options.mailTo),
  ]
  const output: Output = { directory, before, after: (path) => files.find((file) => file.name === path)?.text }
  const base = { profile: profile.name, zookeeper: release.line, members: membership(members), facts }
  const linted = [
    ...wanted.findings,
    ...generateFindings(inputs, paths, dedicated),
    ...lintOutput(files, directory, inputs),
  ]
  const fatal = startRefusal(linted, adopted === undefined && members.some(({ line }) => line.client === null))
  // If a server would reject the files, they may not contain a server list to deploy.
  const deployed =
    fatal === undefined
      ? planDeployment({ output, generated, release, zookeeperHome, extras: kept.files }, options)
      : { refusal: fatal, files: [], findings: [], next: [], isUpdate: false }
  const { refusal, next, isUpdate } = deployed
  const findings = [...linted, ...kept.findings, ...deployed.findings]
  if (
    wanted.hasOtherEnsembles &&
    name === 'zookeeper' &&
    kept.files.some(({ text }) => text.includes('health check'))
  ) {
    const message = `the jobs have the default name, which those of the other ensembles in ${options.inventory} get too`
    findings.push(finding('generate.default-name', 'warning', message, { evidence: {} }))
  }
  const secret = new Set(files.filter(({ text }) => hasSecret(text)).map(({ name }) => name))
  if (secret.has(CONFIG_MAP)) {
    const message = `${CONFIG_MAP} contains a password or digest`
    findings.push(finding('generate.secret-in-configmap', 'warning', message, { evidence: {} }))
  }
  const drafts = (options.output === undefined ? [] : [...files, ...deployed.files]).flatMap(({ name, text }) => {
    const draft = draftOf(join(directory, name), text)
    return draft === undefined ? [] : { ...draft, secret: secret.has(name) }
  })
  const change = createWriteChange('config generate', drafts, base, directory, findings)
  return {
    change: refusal === undefined ? change : refusedChange(change.plan, refusal, findings),
    diffs: refusal === undefined ? drafts.flatMap(diffOf) : [],
    members: generated.map(({ member, values }) => ({ id: String(member.id), values: values.map(redacted) })),
    evidence: facts.from,
    next,
    isUpdate,
    installers,
    release,
  }
}

function hasSecret(text: string): boolean {
  return redactConfigLines(text.split('\n')).join('\n') !== text
}

function redacted(one: GeneratedValue): GeneratedValue {
  return { ...one, value: displaySettingValue(one.key.replace(/=$/, ''), one.value) }
}

function givenMembers({ servers, inventory, ensemble, found }: GenerateOptions): InventoryMembers {
  if (found !== undefined) return foundMembers(found)
  if (inventory !== undefined) return inventoryMembers(inventory, ensemble)
  return { members: parseServerFlags(servers), settings: [], zookeeper: null, findings: [] }
}
