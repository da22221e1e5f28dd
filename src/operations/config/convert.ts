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
import type { Layout } from '../../config/convert/members.ts'
import { rollingOrder } from '../../config/convert/order.ts'
import { isProblem } from '../../config/files/problem.ts'
import { modeForCopies } from '../../config/files/read-by-others.ts'
import { configsAt, readConfig } from '../../config/files/read-member.ts'
import { readBytes } from '../../config/files/server-view.ts'
import { parseLauncherEnv, propertyValues } from '../../config/jvm-env.ts'
import { displaySettingValue, type Member, memberId } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { verdictInMemory } from '../../config/verdict/memory-view.ts'
import { type Refusal, refusedChange } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Converted, findingsOf, releaseFindings } from './convert-findings.ts'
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

/** Throws `usage`, `input.*`. */
export function planConvert(options: ConvertOptions): PlannedConvert {
  const { path: inputPath, layout, output } = options
  const release = releaseFor(options.zookeeper)
  const isRelease34 = release.minor === 4
  if (layout === 'dynamic' && isRelease34) throw new ZkopsError('usage', '3.4 has no dynamic file')

  const configs = configsAt(inputPath)
  const members = configs.map(({ file }) => readConfig(file))
  const conversions = members.map((member, i): Converted => {
    // The name is relative to the input directory, and empty if the input is a single configuration.
    const name = configs[i]!.name === '' ? basename(member.file) : configs[i]!.name
    const directory = output === undefined ? dirname(member.file) : join(output, dirname(name))
    const dynamicFile = join(confDirOf(member, options), 'zoo.cfg.dynamic')
    const env = textOf(member.jvm?.file)
    const result = convertMember({ member, others: members, release, layout, dynamicFile, env })
    return { member, directory, dynamicFile, result }
  })

  const drafts = conversions.flatMap((conversion) => draftsOf(conversion, options))
  const planBase = { from: inputPath, zookeeper: release.line, layout }
  const findings = conversions.flatMap((conversion) => [
    ...releaseFindings(conversion, options, release),
    ...findingsOf(conversion),
  ])
  const change = createWriteChange('config convert', drafts, planBase, output ?? dirname(members[0]!.file), findings)
  const refusal = conversionRefusal(conversions, options, release)
  if (refusal !== undefined) {
    return { change: refusedChange(change.plan, refusal, change.findings), diffs: [], members: [], order: [] }
  }

  const changes = conversions.flatMap(({ result }) => result.changes)
  const lacksClientAddresses = members.some(({ ensemble }) =>
    [...ensemble.servers.values()].some(({ client }) => client === null),
  )
  const newLayout = layout !== 'as-is' && changes.some(({ key }) => key === 'dynamicConfigFile') ? layout : null
  return {
    change,
    diffs: drafts.flatMap(diffOf),
    members: conversions.map(({ member, result }) => ({
      file: member.file,
      changes: result.changes.map(redactChange),
    })),
    order: [...rollingOrder({ release, lacksClientAddresses, moved: newLayout, changes })],
  }
}

function redactChange(change: ConfigChange): ConfigChange {
  const { key, before, after } = change
  const hide = (value: string | null) => (value === null ? null : displaySettingValue(key, value))
  return { ...change, before: hide(before), after: hide(after) }
}

/** A copy for other machines keeps the directory that its dynamicConfigFile setting refers to. */
function confDirOf({ file, settings }: Member, { output, confDir }: ConvertOptions): string {
  if (confDir !== undefined) return confDir
  if (output === undefined) return dirname(resolve(file))
  const dynamicFile = settings.get('dynamicConfigFile')?.value
  return dynamicFile === undefined ? '/etc/zookeeper' : dirname(dynamicFile)
}

function textOf(file: string | undefined): string | null {
  if (file === undefined) return null
  const bytes = readBytes(file)
  return isProblem(bytes) ? null : Buffer.from(bytes).toString('utf8')
}

/** A separate output directory gets a complete set of files, so unchanged files are copied. */
function draftsOf({ member, directory, result }: Converted, { output }: ConvertOptions): Draft[] {
  const copiesAll = output !== undefined
  const { zooCfg, dynamic, env } = result
  const mode = modeForCopies(member)
  const drafts: Draft[] = []
  const write = (name: string, content: string | Uint8Array | null): void => {
    if (content === null) return
    const draft = draftOf(join(directory, name), Buffer.from(content as string), mode)
    if (draft !== undefined) drafts.push(draft)
  }

  const keptDynamic = copiesAll && dynamic === null ? unchangedDynamicFile(member, result) : undefined
  write(basename(member.file), zooCfg)
  write('zoo.cfg.dynamic', dynamic)
  if (keptDynamic !== undefined) write(keptDynamic.name, keptDynamic.text)

  const envFiles = member.jvm?.files ?? [join(dirname(member.file), 'java.env')]
  for (const file of envFiles) {
    // The conversion edits only the last file that the launcher reads.
    const convertedText = file === envFiles.at(-1) ? env : null
    if (copiesAll) write(basename(file), convertedText ?? textOf(file))
    else write(relative(directory, file), convertedText)
  }

  const id = memberId(member)
  if (copiesAll && id !== null) write('myid', `${id}\n`)
  return drafts
}

function unchangedDynamicFile(
  { dynamic, settings }: Member,
  { changes }: ConvertedMember,
): { name: string; text: string } | undefined {
  const path = settings.get('dynamicConfigFile')?.value
  const text = dynamic === null ? null : textOf(dynamic.file)
  const isRemoved = changes.some(({ key, after }) => key === 'dynamicConfigFile' && after === null)
  return path === undefined || text === null || isRemoved ? undefined : { name: basename(path), text }
}

function conversionRefusal(
  conversions: readonly Converted[],
  { layout }: ConvertOptions,
  release: Release,
): Refusal | undefined {
  for (const { member, dynamicFile, result } of conversions) {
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

/**
 * Checks the result with the model of the server's parser. `dynamic` and `env` are null if the conversion did not write
 * them, and the member's existing files are used instead. `env` replaces the last file that the launcher reads.
 */
function verdictOf(member: Member, dynamicFile: string, { zooCfg, dynamic, env }: ConvertedMember, release: Release) {
  const path = member.settings.get('dynamicConfigFile')?.value
  const oldDynamicText = textOf(member.dynamic?.file)
  const earlierEnvFiles = (member.jvm?.files.slice(0, -1) ?? []).map((file) => ({ file, text: textOf(file) }))
  const sources = [...earlierEnvFiles, { file: 'java.env', text: env }]
  const jvm = env === null ? member.jvm : parseLauncherEnv(sources, member.jvm?.launcher ?? 'apache')
  const id = memberId(member)
  const keptDynamic =
    path === undefined || oldDynamicText === null ? null : { path, bytes: Buffer.from(oldDynamicText) }
  const files = {
    path: join(dirname(dynamicFile), basename(member.file)),
    zooCfg,
    dynamic: dynamic === null ? keptDynamic : { path: dynamicFile, bytes: Buffer.from(dynamic, 'latin1') },
    // The id does not affect this check.
    myid: String(id ?? [...member.ensemble.servers.keys()][0] ?? 1),
    flags: propertyValues(jvm),
  }
  return verdictInMemory(files, release)
}
