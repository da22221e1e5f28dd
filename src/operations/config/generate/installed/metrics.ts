/* The metrics endpoints of an installed ensemble, and the steps that lead to a working scrape configuration. */

import { join } from 'node:path'
import { DEFAULT_PROMETHEUS_PORT, PROMETHEUS_PROVIDER } from '../../../../config/prometheus.ts'
import { valueFor } from '../extras/extra.ts'
import { type MemberHostFacts, namesOf, type UnreadMember } from './members.ts'
import { arePods } from './pods.ts'

type Member = MemberHostFacts | UnreadMember

const PROVIDER_KEY = 'metricsProvider.className'
export const PORT_KEY = 'metricsProvider.httpPort'

const setting = ({ values = [] }: Member, key: string): string | undefined => valueFor({ values }, key)
const isRead = ({ values }: Member): boolean => values !== undefined

/** A member whose zoo.cfg is unknown gets the port of one that was read, and `prometheusSteps` says so. */
export function metricsPortOf(member: Member, members: readonly Member[]): string {
  const model = isRead(member) ? member : (members.find(isRead) ?? member)
  return setting(model, PORT_KEY) ?? DEFAULT_PROMETHEUS_PORT
}

export function prometheusSteps(members: readonly Member[], output: string): readonly string[] {
  const file = join(output, 'prometheus/prometheus.yml')
  const disabled = members.filter((member) => isRead(member) && setting(member, PROVIDER_KEY) !== PROMETHEUS_PROVIDER)
  const container = disabled.find((member): member is UnreadMember => 'metricsSwitch' in member)
  if (container !== undefined) {
    return [
      `Do not load ${file} yet: there is no metrics endpoint on ${namesOf(disabled)}, so its port is unknown. Set ${container.metricsSwitch}. Then run this command again.`,
    ]
  }
  const merge = arePods(members.map(({ server }) => server))
    ? `Merge ${file} into the configuration of a Prometheus inside the cluster, where the names of the pods resolve. No job runs "zkops health check" for pods: see "Prometheus" in zkops help monitoring.`
    : `Merge ${file} into your own file.`
  return [...enableSteps(disabled, members), ...unknownPortSteps(members, file), merge]
}

function enableSteps(disabled: readonly Member[], members: readonly Member[]): readonly string[] {
  if (disabled.length === 0) return []
  // From 3.10 on, a server does not start without the port.
  const hasPort = members.some((member) => setting(member, PORT_KEY) !== undefined)
  const settings = [
    `${PROVIDER_KEY}=${PROMETHEUS_PROVIDER}`,
    ...(hasPort ? [] : [`${PORT_KEY}=${DEFAULT_PROMETHEUS_PORT}`]),
  ]
  const need = 'The scrape configuration and its alerts need the metrics endpoint of the servers'
  const manager = disabled.map((member) => ('manager' in member ? member.manager : undefined)).find(Boolean)
  if (manager !== undefined) {
    return [
      `${need}. Deploy ${settings.join(' and ')} in zoo.cfg with ${manager}, and then run: zkops roll restart --if-pending`,
    ]
  }
  return [`${need}. To enable it with a rolling restart, run: zkops roll config --set ${settings.join(' --set ')}`]
}

function unknownPortSteps(members: readonly Member[], file: string): readonly string[] {
  const unknown = members.filter((member): member is UnreadMember => !isRead(member))
  if (unknown.length === 0) return []
  const assumedPort = metricsPortOf(unknown[0]!, members)
  return [
    `The metrics port of ${namesOf(unknown)} is unknown: ${unknown[0]!.error.message}. ${file} assumes ${assumedPort}. Check that their zoo.cfg sets ${PROVIDER_KEY}, and correct the file if ${PORT_KEY} differs.`,
  ]
}
