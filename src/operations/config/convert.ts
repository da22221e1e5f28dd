/*
 * config convert:
 *
 * 1. Every member's files are read (zoo.cfg, the dynamic file, java.env, myid).
 * 2. They are converted for the requested release and layout (config/convert/). Each change has a reason.
 * 3. The result is checked as that release's parser would check it, and refused if the server would reject it.
 * 4. The plan writes the files, either in place with backups of the old ones, or to a separate directory.
 */
import { basename, dirname, join, relative, resolve } from 'node:path'
import { createWriteChange, type Draft, diffOf, draftOf, type PlannedFiles } from '../../change/files/write.ts'
import type { ConfigChange } from '../../config/convert/changes.ts'
import { type ConvertedMember, convertMember } from '../../config/convert/convert.ts'
import { convertFinding } from '../../config/convert/findings.ts'
import type { Layout } from '../../config/convert/members.ts'
import { rollingOrder } from '../../config/convert/order.ts'
import { keysOf } from '../../config/file-membership.ts'
import { modeForCopies } from '../../config/files/read-by-others.ts'
import { configsAt, readConfig } from '../../config/files/read-member.ts'
import { readBytes } from '../../config/files/server-view.ts'
import { parseLauncherEnv, propertyValues } from '../../config/jvm-env.ts'
import { keySpec } from '../../config/keys/table.ts'
import { configuredKeys, displaySettingValue, type Member, memberId, settingOf } from '../../config/member.ts'
import { isSince, RELEASE_LINES, type Release, releasesIn } from '../../config/release.ts'
import { changesBetween } from '../../config/upgrade/changes.ts'
import { verdictInMemory } from '../../config/verdict/memory-view.ts'
import { type Refusal, refusedChange } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { bySeverity, type Finding } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { releaseFor } from './lint.ts'

export interface ConvertOptions {
  readonly path: string
  readonly zookeeper: string | undefined
  /** The release that the members run now. */
  readonly from?: string | undefined
  readonly layout: Layout
  /** The output directory, or undefined to convert in place. */
  readonly output: string | undefined
  /** The configuration directory on the members (default: the current location of the files). */
  readonly confDir: string | undefined
}

export interface ConvertedFile {
  readonly file: string
  readonly changes: readonly ConfigChange[]
}

export interface PlannedConvert extends PlannedFiles {
  readonly members: readonly ConvertedFile[]
  /** The steps that deploy the files to the members. */
  readonly order: readonly string[]
}

interface Converted {
  readonly member: Member
  /** The directory that the result is written to. */
  readonly directory: string
  readonly dynamicFile: string
  readonly result: ConvertedMember
}

/** Throws `usage`, `input.*`. */
export function planConvert(options: ConvertOptions): PlannedConvert {
  const { path: inputPath, layout, output } = options
  const release = releaseFor(options.zookeeper)
  if (layout === 'dynamic' && release.minor === 4) throw new ZkopsError('usage', '3.4 has no dynamic file')

  const configs = configsAt(inputPath)
  const others = configs.map(({ file }) => readConfig(file))
  const converted = others.map((member, i): Converted => {
    const name = configs[i]!.name === '' ? basename(member.file) : configs[i]!.name
    const directory = output === undefined ? dirname(member.file) : join(output, dirname(name))
    const dynamicFile = join(confDirOf(member, options), 'zoo.cfg.dynamic')
    const env = textOf(member.jvm?.file)
    const result = convertMember({ member, others, release, layout, dynamicFile, env })
    return { member, directory, dynamicFile, result }
  })

  const drafts = converted.flatMap((conversion) => draftsOf(conversion, output !== undefined))
  const base = { from: inputPath, zookeeper: release.line, layout }
  const findings = converted.flatMap((conversion) => [
    ...releaseFindings(conversion, options, release),
    ...findingsOf(conversion),
  ])
  const change = createWriteChange('config convert', drafts, base, output ?? dirname(others[0]!.file), findings)
  const refused = refusal(converted, options, release)
  if (refused !== undefined) {
    return { change: refusedChange(change.plan, refused, change.findings), diffs: [], members: [], order: [] }
  }

  const changes = converted.flatMap(({ result }) => result.changes)
  const lacksClientAddresses = others.some(({ ensemble }) =>
    [...ensemble.servers.values()].some(({ client }) => client === null),
  )
  const moved = layout !== 'as-is' && changes.some(({ key }) => key === 'dynamicConfigFile') ? layout : null
  return {
    change,
    diffs: drafts.flatMap(diffOf),
    members: converted.map(({ member, result }) => ({ file: member.file, changes: result.changes.map(redactChange) })),
    order: [...rollingOrder({ release, lacksClientAddresses, moved, changes })],
  }
}

function redactChange(change: ConfigChange): ConfigChange {
  const { key, before, after } = change
  const hide = (value: string | null) => (value === null ? null : displaySettingValue(key, value))
  return { ...change, before: hide(before), after: hide(after) }
}

/** A copy for other machines keeps the directory that its dynamicConfigFile setting refers to. */
function confDirOf({ file, settings }: Member, { output, confDir }: ConvertOptions): string {
  const dynamic = settings.get('dynamicConfigFile')?.value
  const onMember = dynamic === undefined ? '/etc/zookeeper' : dirname(dynamic)
  return confDir ?? (output === undefined ? dirname(resolve(file)) : onMember)
}

function textOf(file: string | undefined): string | null {
  const bytes = file === undefined ? 'missing' : readBytes(file)
  return typeof bytes === 'string' ? null : Buffer.from(bytes).toString('utf8')
}

/** A separate output directory gets a complete set of files, so unchanged files are copied. */
function draftsOf({ member, directory, result }: Converted, copiesAll: boolean): Draft[] {
  const { zooCfg, dynamic, env } = result
  const mode = modeForCopies(member)
  const drafts: Draft[] = []
  const write = (name: string, content: string | Uint8Array | null): void => {
    if (content === null) return
    const draft = draftOf(join(directory, name), Buffer.from(content as string), mode)
    if (draft !== undefined) drafts.push(draft)
  }

  const copied = copiesAll && dynamic === null ? copyOfDynamic(member, result) : []
  write(basename(member.file), zooCfg)
  write('zoo.cfg.dynamic', dynamic)
  for (const [name, text] of copied) write(name, text)

  const envFiles = member.jvm?.files ?? [join(dirname(member.file), 'java.env')]
  for (const file of envFiles) {
    const changed = file === envFiles.at(-1) ? env : null
    if (copiesAll) write(basename(file), changed ?? textOf(file))
    else write(relative(directory, file), changed)
  }

  const id = memberId(member)
  if (copiesAll && id !== null) write('myid', `${id}\n`)
  return drafts
}

function copyOfDynamic({ dynamic, settings }: Member, { changes }: ConvertedMember): (readonly [string, string])[] {
  const path = settings.get('dynamicConfigFile')?.value
  const text = dynamic === null ? null : textOf(dynamic.file)
  const isRemoved = changes.some(({ key, after }) => key === 'dynamicConfigFile' && after === null)
  return path === undefined || text === null || isRemoved ? [] : [[basename(path), text]]
}

function refusal(converted: readonly Converted[], { layout }: ConvertOptions, release: Release): Refusal | undefined {
  for (const { member, dynamicFile, result } of converted) {
    if (layout === 'dynamic' && member.ensemble.servers.size === 0 && member.ensemble.unreadable.length === 0) {
      const why = `cannot create a dynamic file: ${member.file} lists no members`
      return { code: 'refused.no-ensemble', why, counterexample: null }
    }
    // clientPortAddress belongs in the member's own server entry, which cannot be identified without a myid.
    const isUnidentified = member.settings.has('clientPortAddress') && memberId(member) === null
    if (isUnidentified && result.changes.some(({ key }) => key.startsWith('server.'))) {
      const why = `${member.file} sets clientPortAddress, but its own server entry is unknown: put its myid file next to it`
      return { code: 'refused.own-line-unknown', why, counterexample: null }
    }
    const { serverError } = verdictOf(member, dynamicFile, result, release)
    if (serverError === null) continue
    const why = `ZooKeeper ${release.name} would reject the converted ${member.file}: ${serverError}`
    return { code: 'refused.rejected', why, counterexample: { file: member.file, serverError } }
  }
  return undefined
}

/** Checks the result with the model of the server's parser. */
function verdictOf(member: Member, dynamicFile: string, { zooCfg, dynamic, env }: ConvertedMember, release: Release) {
  const path = member.settings.get('dynamicConfigFile')?.value
  const old = textOf(member.dynamic?.file)
  const earlier = (member.jvm?.files.slice(0, -1) ?? []).map((file) => ({ file, text: textOf(file) }))
  const sources = [...earlier, { file: 'java.env', text: env }]
  const jvm = env === null ? member.jvm : parseLauncherEnv(sources, member.jvm?.launcher ?? 'apache')
  const id = memberId(member)
  const kept = path === undefined || old === null ? null : { path, bytes: Buffer.from(old) }
  const files = {
    path: join(dirname(dynamicFile), basename(member.file)),
    zooCfg,
    dynamic: dynamic === null ? kept : { path: dynamicFile, bytes: Buffer.from(dynamic, 'latin1') },
    // The id does not affect this check.
    myid: String(id ?? [...member.ensemble.servers.keys()][0] ?? 1),
    flags: propertyValues(jvm),
  }
  return verdictInMemory(files, release)
}

/** Without `from`, only the settings are compared, with each release that the files may be written for. */
function releaseFindings(
  { member, result }: Converted,
  { from, zookeeper, layout }: ConvertOptions,
  to: Release,
): Finding[] {
  if (from === undefined && zookeeper === undefined && layout !== 'as-is') return []
  const written = keysOf(result.zooCfg)
  const lookUp = (key: string): string | undefined => written.get(key) ?? settingOf(member, key)?.value
  const sources = from === undefined ? possibleSources(member, to) : [releaseFor(from)]
  const changes = sources.flatMap((source) => changesBetween(source, releasesIn(to).at(-1)!, lookUp))
  const bySetting = ({ code, key }: Finding): string | undefined => key && `${code} ${key}`
  const groups = groupBy(changes, from === undefined ? bySetting : ({ message }) => message)
  return [...groups.values()].map((same) => {
    const finding = { ...same.toSorted(bySeverity)[0]!, file: member.file }
    return finding.evidence?.set === 'admin.enableServer=true' ? { ...finding, code: 'convert.admin-off' } : finding
  })
}

/** The earlier release lines that support all of a member's settings, or else the nearest later one. */
function possibleSources(member: Member, to: Release): readonly Release[] {
  const specs = configuredKeys(member).flatMap((key) => keySpec(key) ?? [])
  const hasClientAddress = [...member.ensemble.servers.values()].some(({ client }) => client !== null)
  const lines = RELEASE_LINES.map(releaseFor).filter(
    (line) => specs.every(({ since }) => isSince(line, since)) && (line.minor > 4 || !hasClientAddress),
  )
  return lines[0]!.minor > to.minor ? [lines[0]!] : lines.filter(({ minor }) => minor < to.minor)
}

function* findingsOf({ member, result }: Converted): Generator<Finding> {
  const { file, dynamic, ensemble } = member
  for (const { key, before } of result.changes.filter(({ takesEffect }) => takesEffect)) {
    const message = `${key}=${displaySettingValue(key, before!)} now takes effect`
    yield convertFinding('convert.takes-effect', 'warning', message, { file, key })
  }
  for (const key of result.manualKeys) {
    yield convertFinding('convert.by-hand', 'warning', `${key} belongs in java.env`, { file, key })
  }
  const ids = result.assumed.map(String)
  if (ids.length > 0) {
    const message = `the client port of ${ids.join(', ')} is assumed from this file`
    yield convertFinding('convert.assumed-port', 'info', message, { file, evidence: { ids } })
  }
  const withoutClient = [...ensemble.servers.values()].filter(({ client }) => client === null)
  if (dynamic !== null && withoutClient.length > 0 && !result.changes.some(({ key }) => key === 'dynamicConfigFile')) {
    const message = `${withoutClient.length} server entries have no client address`
    yield convertFinding('convert.members-untouched', 'info', message, { file })
  }
}
