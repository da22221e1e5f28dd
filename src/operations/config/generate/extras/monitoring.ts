/* The files for monitoring systems. */

import { join } from 'node:path'
import { hostPort } from '../../../../support/host-port.ts'
import { quoted } from '../../../../support/shell-words.ts'
import type { NewFile } from '../files.ts'
import { hasPlaceholder, rendered, verbatim } from '../templates.ts'
import { connectString } from './client-addresses.ts'
import { block, file, type MakeJobs, metricsPort, rejectExtra } from './extra.ts'

/** The scrape configuration, alert rules, a job for ensemble-wide metrics, and the Grafana dashboard. */
export const prometheus: MakeJobs = (inputs) => {
  const { name, members, generated, release, inventory } = inputs
  if (release.minor < 6) {
    rejectExtra(
      'prometheus',
      'Prometheus metrics require ZooKeeper 3.6 or later',
      'For older releases, use zkops health check --format prometheus.',
    )
  }
  const targets = generated.map((server) =>
    rendered('prometheus/target.yaml', {
      name,
      id: String(server.member.id),
      role: server.member.line.role,
      address: hostPort({ host: server.member.line.addresses[0]!.host, port: metricsPort(server) }),
    }),
  )
  const voters = members.filter(({ line }) => line.role === 'participant').length
  const connect = connectString(inputs)
  // A check that reaches the members through an address has the name of that address as its label `cluster`.
  const cluster = inventory?.source.kind === 'host' ? (inventory.ensemble ?? inventory.name ?? connect) : connect
  // Only templates that an earlier release ejected use the majority.
  const majority = hasPlaceholder('prometheus/alerts.yml', 'majority') && { majority: Math.floor(voters / 2) + 1 }
  const alerts = { name, connect: cluster, voters, ...majority }
  return [
    file('prometheus/prometheus.yml', rendered('prometheus/prometheus.yml', { name, targets: block(targets) })),
    file('prometheus/alerts.yml', rendered('prometheus/alerts.yml', alerts)),
    file(`prometheus/zkops-metrics-${name}`, rendered('prometheus/zkops-metrics', { name, connect }), 'zkops-metrics'),
    file('prometheus/dashboard.json', verbatim('prometheus/dashboard.json')),
  ]
}

/** Nagios and Icinga: one service for the whole ensemble. */
export const nagios: MakeJobs = (inputs) => {
  const { name, members } = inputs
  const templateValues = { name, connect: connectString(inputs), address: members[0]!.line.addresses[0]!.host }
  return ['zkops.cfg', 'icinga2.conf'].map((template) =>
    file(`nagios/${template}`, rendered(`nagios/${template}`, templateValues)),
  )
}

/** The directories and service names are those of Debian's packages. */
const MONITORS = [
  { lead: 'Load the service into Nagios', source: 'nagios/zkops.cfg', service: 'nagios4', extension: 'cfg' },
  { lead: 'Or load it into Icinga 2', source: 'nagios/icinga2.conf', service: 'icinga2', extension: 'conf' },
] as const

const HOST_AND_PORT = /[^\s!",]+:\d+/g

/** Returns a step for each of the pending files that is for Nagios or Icinga. */
export function nagiosSteps(pendingFiles: readonly NewFile[], output: string, name: string): readonly string[] {
  return MONITORS.flatMap(({ lead, source, service, extension }) => {
    const text = pendingFiles.find((candidate) => candidate.name === source)?.text
    if (text === undefined) return []
    const installedPath = `/etc/${service}/conf.d/zkops-${name}.${extension}`
    // Without an address, the empty pattern keeps the grep command valid.
    const addresses = text.match(HOST_AND_PORT) ?? ['']
    const grepPatterns = addresses.map((address) => `-e ${quoted(address)}`).join(' ')
    // The pipeline succeeds, with a message, only if the file exists and names none of these servers.
    const foreignFileCheck = `sudo grep -LsFw ${grepPatterns} ${installedPath} | sed 's/$/ watches other servers: delete it, or use --name/' | grep .`
    return `${lead}, on a host with zkops: ! ${foreignFileCheck} && sudo install -m 644 -- ${quoted(join(output, source))} ${installedPath} && sudo systemctl reload ${service}`
  })
}
