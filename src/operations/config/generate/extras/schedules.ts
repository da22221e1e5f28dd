/* cron jobs and systemd timers: the health check on one machine, and a purge and a disk check on each member's host. */
import type { NewFile } from '../files.ts'
import { rendered } from '../templates.ts'
import { configOf, connectString, file, type GeneratedMember, jobName, type MakeExtra, valueFor } from './extra.ts'

/** The interval between the members' purges, so that they do not all read their snapshots at once. */
const STEP_MINUTES = 10

type Values = Readonly<Record<string, string | number>>

export const cron: MakeExtra = (inputs) => [
  file(
    `cron/zkops-health-${inputs.name}`,
    rendered('cron/zkops-health', { name: inputs.name, connect: connectString(inputs) }),
  ),
  ...inputs.generated.flatMap((one, i) => [
    memberCronJob('zkops-purge', one, { keep: keptSnapshots(one), minute: (i * STEP_MINUTES) % 60 }),
    memberCronJob('zkops-disk', one, {}),
  ]),
]

export const timer: MakeExtra = (inputs) => {
  const { name } = inputs
  const health = `timer/zkops-health-${name}`
  return [
    file(`${health}.service`, rendered('timer/zkops-health.service', { name, connect: connectString(inputs) })),
    file(`${health}.timer`, rendered('timer/zkops-health.timer', { name })),
    ...inputs.generated.flatMap((one) => {
      const { dataDir, logDir } = one.paths
      return [
        ...memberTimer('zkops-purge', one, { dataDir, logDir: logDir ?? dataDir, keep: keptSnapshots(one) }),
        ...memberTimer('zkops-disk', one, {}),
      ]
    }),
  ]
}

function memberCronJob(template: string, one: GeneratedMember, values: Values): NewFile {
  const [id, job] = [String(one.member.id), jobName(template, one)]
  return file(`${id}/${job}`, rendered(`cron/${template}`, { ...values, id, job, ...configOf(one) }))
}

function memberTimer(template: string, one: GeneratedMember, values: Values): readonly NewFile[] {
  const [id, job] = [String(one.member.id), jobName(template, one)]
  return [
    file(`${id}/${job}.service`, rendered(`timer/${template}.service`, { ...values, id, ...configOf(one) })),
    file(`${id}/${job}.timer`, rendered(`timer/${template}.timer`, { id })),
  ]
}

function keptSnapshots(one: GeneratedMember): number {
  return Math.max(1, Number(valueFor(one, 'autopurge.snapRetainCount') ?? 3))
}
