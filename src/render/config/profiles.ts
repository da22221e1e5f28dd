import type { ProfilesResult } from '../../operations/config/generate/profiles.ts'
import type { TemplatesResult } from '../../operations/config/generate/templates.ts'
import { plural } from '../../support/plural.ts'
import { sizeText } from '../common/amounts.ts'
import { printable, type Style } from '../common/style.ts'
import { columns, columnsText } from '../common/table.ts'

/** Lists the profiles, one per line. */
export function profilesText({ profiles }: ProfilesResult): string {
  const rows = profiles.map(({ name, ramBytes, cores, summary }) => [
    printable(name),
    sizeText(ramBytes),
    plural(cores, 'core'),
    printable(summary),
  ])
  return columnsText(rows, [1, 2])
}

export function profileText({ profiles }: ProfilesResult, style: Style): string {
  return profiles.map((profile) => detailText(profile, style)).join('')
}

function detailText(profile: ProfilesResult['profiles'][number], style: Style): string {
  const { heap, directBytes } = profile
  const facts = [
    ['members', profile.members],
    ['memory', sizeText(profile.ramBytes)],
    ['cores', String(profile.cores)],
    ['heap', `${Math.round(heap.share * 100)} % of the memory, at most ${sizeText(heap.mostBytes)}`],
    ['direct', directBytes === null ? 'JVM default' : sizeText(directBytes)],
    ['log disk', LOG_DEVICE[profile.logDevice]],
    ['space', `${sizeText(profile.dataSpaceBytes)} for snapshots, ${sizeText(profile.logSpaceBytes)} for logs`],
    ['open files', String(profile.openFiles)],
    ['initLimit', `at least ${profile.initLimitAtLeast}`],
  ]
  const settings = Object.entries(profile.settings).map(
    ([key, { value, why }]) => `  ${style.color.bold(printable(`${key}=${value}`))}\n      ${printable(why)}\n`,
  )
  const accepts = profile.accepts.map(({ code, why }) => `  accepts ${printable(code)}: ${printable(why)}\n`)
  const head = columns(facts).map((line) => `  ${printable(line)}\n`)

  const title = `${style.color.bold(printable(profile.name))}: ${printable(profile.summary)}\n`
  return [title, ...head, ...settings, ...accepts].join('')
}

/** Lists the templates and names the directory for custom ones. */
export function templatesText({ userFolder, templates }: TemplatesResult, style: Style): string {
  const rows = templates.map(({ name, file, own }) => [
    printable(name),
    own ? printable(file) : style.color.dim('bundled'),
  ])
  return `${columnsText(rows)}Put custom templates in ${printable(userFolder)}\n`
}

const LOG_DEVICE = {
  ssd: 'a dedicated SSD',
  nvme: 'a dedicated NVMe',
  any: 'any disk, in a separate directory',
  none: 'shared with the data',
} as const
