/* cron jobs and systemd timers: the health check on one machine, and a purge and a disk check on each member's host. */
import type { NewFile } from '../files.ts'
import { rendered } from '../templates.ts'
import { connectString } from './client-addresses.ts'
import { configOf, type Extra, file, type GeneratedMember, jobName, type MakeJobs, userOf, valueFor } from './extra.ts'

/** The interval between the members' purges, so that they do not all read their snapshots at once. */
const STEP_MINUTES = 10
const DEFAULT_RETAIN_COUNT = 3

type Values = Readonly<Record<string, string | number>>

export const cron: MakeJobs = (inputs) => [
  ...ensembleJobs(['cron'], 'zkops-health', inputs.name, { connect: connectString(inputs) }),
  ...inputs.generated.flatMap((server, i) => [
    memberCronJob('zkops-purge', server, {
      ...purgeSchedule(server).cron,
      keep: keptSnapshots(server),
      minute: (i * STEP_MINUTES) % 60,
    }),
    memberCronJob('zkops-disk', server, {}),
  ]),
]

export const timer: MakeJobs = (inputs) => [
  ...ensembleJobs(['timer'], 'zkops-health', inputs.name, { connect: connectString(inputs) }),
  ...inputs.generated.flatMap((server) => {
    const { dataDir, logDir } = server.paths
    return [
      ...memberTimer(
        'zkops-purge',
        server,
        { dataDir, logDir: logDir ?? dataDir, keep: keptSnapshots(server) },
        purgeSchedule(server).timer,
      ),
      ...memberTimer('zkops-disk', server, {}),
    ]
  }),
]

/** A job of the whole ensemble, for each scheduler among `extras`. */
export function ensembleJobs(extras: readonly Extra[], template: string, name: string, values: Values): NewFile[] {
  const jobFile = (scheduler: string, extension: string, fileValues: Values): NewFile => {
    const text = rendered(`${scheduler}/${template}${extension}`, { name, ...fileValues })
    return file(`${scheduler}/${template}-${name}${extension}`, text, template)
  }
  return [
    ...(extras.includes('cron') ? [jobFile('cron', '', values)] : []),
    ...(extras.includes('timer') ? [jobFile('timer', '.service', values), jobFile('timer', '.timer', {})] : []),
  ]
}

export function memberCronJob(template: string, server: GeneratedMember, values: Values): NewFile {
  const id = String(server.member.id)
  const job = jobName(template, server)
  return file(
    `${id}/${job}`,
    rendered(`cron/${template}`, { ...values, id, job, user: userOf(server), ...configOf(server) }),
    template,
  )
}

function memberTimer(
  template: string,
  server: GeneratedMember,
  values: Values,
  schedule: Values = {},
): readonly NewFile[] {
  const id = String(server.member.id)
  const job = jobName(template, server)
  const serviceValues = { ...values, id, user: userOf(server), ...configOf(server) }
  return [
    file(`${id}/${job}.service`, rendered(`timer/${template}.service`, serviceValues), template),
    file(`${id}/${job}.timer`, rendered(`timer/${template}.timer`, { id, ...schedule }), template),
  ]
}

/** The disks of a generated member are sized for an hourly purge. */
function purgeSchedule({ installed }: GeneratedMember): Record<'cron' | 'timer', Values> {
  if (installed === undefined) return { cron: { hours: '*' }, timer: { calendar: 'hourly', delay: '20min' } }
  return { cron: { hours: 3 }, timer: { calendar: 'daily', delay: '1h' } }
}

export function keptSnapshots(server: GeneratedMember): number {
  return Math.max(1, Number(valueFor(server, 'autopurge.snapRetainCount') ?? DEFAULT_RETAIN_COUNT))
}
