/* Service discovery: Curator, Spring Cloud and Dubbo. */

import { plural } from '../support/plural.ts'
import type { Module } from './application.ts'
import type { Service } from './service.ts'
import { findCuratorServices } from './services-curator.ts'
import { findDubboServices } from './services-dubbo.ts'

export const services: Module<Service> = {
  find: async (survey) => [...(await findCuratorServices(survey)), ...findDubboServices(survey)],
  summarize({ instances }) {
    const disabledCount = instances.filter(({ enabled }) => !enabled).length
    return plural(instances.length, 'instance') + (disabledCount === 0 ? '' : `, ${disabledCount} disabled`)
  },
}
