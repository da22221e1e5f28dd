/* Resolves a target as a command does, for tests that call an operation directly. */
import type { FoundTarget, LazyTarget, LiveOptions } from '../../../src/config/inventory/target.ts'
import type { SearchContext } from '../../../src/ensemble/inventory/search-context.ts'
import { Resolver } from '../../../src/target/resolver.ts'

export const findTarget = (options: LiveOptions, search?: SearchContext): Promise<FoundTarget> =>
  new Resolver(search).live(options)

export const lazyTarget = (options: LiveOptions): LazyTarget => new Resolver().lazy(options)
