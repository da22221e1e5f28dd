/* A service and its instances, and the checks that apply in every kind of registry. */

import { groupDefinedBy } from '../support/group.ts'
import { hostText } from '../support/host-port.ts'
import type { Count } from '../support/json-types.ts'
import { type Age, ageOf, type Context } from './application.ts'
import type { Registration } from './instances.ts'
import type { TreeNode } from './node.ts'

export interface Instance extends Registration, Age {
  /** @description Null for a persistent registration. */
  readonly session: bigint | null
}

export interface Service {
  readonly path: string
  readonly name: string
  readonly recipe: string
  readonly instances: readonly Instance[]
  /** @description The number of registered consumers. Null except for Dubbo. */
  readonly consumers: Count | null
}

export function describeInstance(registration: Registration, node: TreeNode, context: Context): Instance {
  return { ...registration, session: node.session, ...ageOf(node, context) }
}

/** `isComplete` is false if a registration could not be read, which might be an enabled instance. */
export function checkService(
  { path, name, recipe, instances }: Service,
  isComplete: boolean,
  { report }: Context,
): void {
  if (isComplete && !instances.some(({ enabled }) => enabled)) {
    report.add('services.no-instances', 'warning', `service ${name} has no enabled instance`, { path })
  }
  // One Dubbo process can provide several versions of an interface on the same port, so its whole id is compared.
  const endpoint = ({ id, address, port, sslPort }: Instance): string | undefined => {
    if (recipe === 'Dubbo') return id
    return address === null || (port ?? sslPort) === null ? undefined : hostText(address, port ?? sslPort)
  }

  for (const [address, duplicates] of groupDefinedBy(instances, endpoint)) {
    if (duplicates.length === 1) continue
    const message = `${duplicates.length} instances of service ${name} are registered as ${address}`
    report.add('services.duplicate-address', 'warning', message, {
      path,
      evidence: { ids: duplicates.map(({ id }) => id) },
    })
  }
}
