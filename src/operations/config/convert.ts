/*
 * config convert:
 *
 * 1. Every member's files are read (zoo.cfg, the dynamic file, java.env, myid).
 * 2. They are converted for the requested release and layout (config/convert/). Each change has a reason.
 * 3. The result is checked as that release's parser would check it, and refused if the server would reject it.
 * 4. The plan writes the files, either in place with backups of the old ones, or to a separate directory.
 */

import { basename, dirname, join, resolve } from 'node:path'
import { createWriteChange, diffOf, type PlannedFiles } from '../../change/files/write.ts'
import type { ConfigChange } from '../../config/convert/changes.ts'
import { convertMember } from '../../config/convert/convert.ts'
import type { Layout } from '../../config/convert/members.ts'
import { rollingOrder } from '../../config/convert/order.ts'
import { configsAt } from '../../config/files/read-member.ts'
import { displaySettingValue, type Member } from '../../config/member.ts'
import { type Release, releaseFor } from '../../config/release.ts'
import { readPassedConfig } from '../../datadir/installation/passed-config.ts'
import { refusedChange } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { draftsOf, textOf } from './convert-drafts.ts'
import { type Converted, findingsOf, type ReleaseOptions, releaseFindings } from './convert-findings.ts'
import { conversionRefusal } from './convert-refusal.ts'

export interface ConvertOptions extends ReleaseOptions {
  readonly path: string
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

  const conversions = convertMembers(options, release)
  const drafts = conversions.flatMap((conversion) => draftsOf(conversion, output))
  const planBase = { from: inputPath, zookeeper: release.line, layout }
  const findings = conversions.flatMap((conversion) => [
    ...releaseFindings(conversion, options, release),
    ...findingsOf(conversion),
  ])
  const directory = output ?? dirname(conversions[0]!.member.file)
  const change = createWriteChange('config convert', drafts, planBase, directory, findings)
  const refusal = conversionRefusal(conversions, layout, release)
  if (refusal !== undefined) {
    return { change: refusedChange(change.plan, refusal, change.findings), diffs: [], members: [], order: [] }
  }

  return {
    change,
    diffs: drafts.flatMap(diffOf),
    members: conversions.map(({ member, result }) => ({
      file: member.file,
      changes: result.changes.map(redactChange),
    })),
    order: deploymentOrder(conversions, layout, release),
  }
}

function convertMembers(options: ConvertOptions, release: Release): Converted[] {
  const { path: inputPath, layout, output } = options
  const configs = configsAt(inputPath)
  const members = configs.map(({ file }) => readPassedConfig(file))
  return members.map((member, i): Converted => {
    // The name is relative to the input directory, and empty if the input is a single configuration.
    const name = configs[i]!.name === '' ? basename(member.file) : configs[i]!.name
    const directory = output === undefined ? dirname(member.file) : join(output, dirname(name))
    const dynamicFile = join(confDirOf(member, options), 'zoo.cfg.dynamic')
    const env = textOf(member.jvm?.file)
    const result = convertMember({ member, others: members, release, layout, dynamicFile, env })
    return { member, directory, dynamicFile, result }
  })
}

function deploymentOrder(conversions: readonly Converted[], layout: Layout, release: Release): string[] {
  const changes = conversions.flatMap(({ result }) => result.changes)
  const servers = conversions.flatMap(({ member }) => [...member.ensemble.servers.values()])
  const lacksClientAddresses = servers.some(({ client }) => client === null)
  const newLayout = layout !== 'as-is' && changes.some(({ key }) => key === 'dynamicConfigFile') ? layout : null
  return [...rollingOrder({ release, lacksClientAddresses, moved: newLayout, changes })]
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
