/* cron jobs and systemd timers: the health check on one machine, and a purge and a disk check on each member's host. */
import type { NewFile } from '../files.ts'
import { rendered } from '../templates.ts'
import { configOf, connectString, file, type GeneratedMember, jobName, type MakeExtra, valueFor } from './extra.ts'

/** The interval between the members' purges, so that they do not all read their snapshots at once. */
const STEP_MINUTES = 10

type Values = Readonly<Record<string, string | number>>

export const cron: MakeExtra = (inputs) => [
  ensembleCronJob('zkops-health', inputs.name, { connect: connectString(inputs) }),
  ...inputs.generated.flatMap((one, i) => [
    memberCronJob('zkops-purge', one, { keep: keptSnapshots(one), minute: (i * STEP_MINUTES) % 60 }),
    memberCronJob('zkops-disk', one, {}),
  ]),
]

export const timer: MakeExtra = (inputs) => [
  ...ensembleTimer('zkops-health', inputs.name, { connect: connectString(inputs) }),
  ...inputs.generated.flatMap((one) => {
    const { dataDir, logDir } = one.paths
    return [
      ...memberTimer('zkops-purge', one, { dataDir, logDir: logDir ?? dataDir, keep: keptSnapshots(one) }),
      ...memberTimer('zkops-disk', one, {}),
    ]
  }),
]

export function ensembleCronJob(template: string, name: string, values: Values): NewFile {
  return file(`cron/${template}-${name}`, rendered(`cron/${template}`, { name, ...values }))
}

export function ensembleTimer(template: string, name: string, values: Values): readonly NewFile[] {
  return [
    file(`timer/${template}-${name}.service`, rendered(`timer/${template}.service`, { name, ...values })),
    file(`timer/${template}-${name}.timer`, rendered(`timer/${template}.timer`, { name })),
  ]
}

export function memberCronJob(template: string, one: GeneratedMember, values: Values): NewFile {
  const id = String(one.member.id)
  const job = jobName(template, one)
  return file(`${id}/${job}`, rendered(`cron/${template}`, { ...values, id, job, ...configOf(one) }))
}

function memberTimer(template: string, one: GeneratedMember, values: Values): readonly NewFile[] {
  const id = String(one.member.id)
  const job = jobName(template, one)
  return [
    file(`${id}/${job}.service`, rendered(`timer/${template}.service`, { ...values, id, ...configOf(one) })),
    file(`${id}/${job}.timer`, rendered(`timer/${template}.timer`, { id })),
  ]
}

function keptSnapshots(one: GeneratedMember): number {
  return Math.max(1, Number(valueFor(one, 'autopurge.snapRetainCount') ?? 3))
}
