/* Prometheus: the scrape configuration, alert rules, and a job for ensemble-wide metrics. */
import { hostPort } from '../../../../support/host-port.ts'
import { rendered } from '../templates.ts'
import { block, file } from './containers.ts'
import { connectString, type MakeExtra, metricsPort, rejectExtra } from './extra.ts'

export const prometheus: MakeExtra = (inputs) => {
  const { name, members, generated, release } = inputs
  if (release.minor < 6) {
    rejectExtra(
      'prometheus',
      'Prometheus metrics require ZooKeeper 3.6 or later',
      'For older releases, use zkops health check --format prometheus.',
    )
  }
  const targets = generated.map((one) =>
    rendered('prometheus/target.yaml', {
      name,
      id: String(one.member.id),
      role: one.member.line.role,
      address: hostPort({ host: one.member.line.addresses[0]!.host, port: metricsPort(one) }),
    }),
  )
  const voters = members.filter(({ line }) => line.role === 'participant').length
  const connect = connectString(inputs)
  const alerts = { name, connect, voters, majority: Math.floor(voters / 2) + 1 }
  return [
    file('prometheus/prometheus.yml', rendered('prometheus/prometheus.yml', { name, targets: block(targets) })),
    file('prometheus/alerts.yml', rendered('prometheus/alerts.yml', alerts)),
    file(`prometheus/zkops-metrics-${name}`, rendered('prometheus/zkops-metrics', { name, connect })),
  ]
}
