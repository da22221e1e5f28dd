/* The source of completion candidates for each kind of value. Sources load lazily, and none queries a server. */
import { helpPages } from '../../../support/help-pages.ts'
import { packageRoot } from '../../../support/package-root.ts'
import type { ValueKind } from '../../../support/value-kinds.ts'
import type { Candidate, Request } from './request.ts'

type Source = (request: Request, ensemble: string | null) => Promise<readonly Candidate[]>

const values = (names: Iterable<string>): readonly Candidate[] => [...names].map((value) => ({ value }))

const files =
  (kind: 'log' | 'snapshot' | 'config' | 'inventory' | 'file' | 'directory'): Source =>
  async ({ typed }) =>
    (await import('./files.ts')).fileCandidates(kind, typed)

const sandboxes = async () => (await import('../../../sandbox/state.ts')).listSandboxes()

const sandboxNames = async (): Promise<readonly Candidate[]> =>
  (await sandboxes()).map(({ name, zookeeper }) => ({ value: name, summary: zookeeper }))

async function sandboxServers(sandbox: string | undefined): Promise<readonly Candidate[]> {
  const servers = (await sandboxes()).find(({ name }) => name === sandbox)?.servers ?? []
  return servers.map(({ id, role }) => ({ value: String(id), summary: role }))
}

const inventory = async () => {
  const [{ findInventory }, { readInventory }, { searchContext: createSearchContext }] = await Promise.all([
    import('../../../ensemble/inventory/find.ts'),
    import('../../../ensemble/inventory/read.ts'),
    import('../../../ensemble/inventory/search-context.ts'),
  ])
  const file = findInventory(createSearchContext())
  return file === undefined ? undefined : readInventory(file)
}

const keys: Source = async () =>
  (await import('../../../config/keys/table.ts')).KEYS.map(({ name, what }) => ({ value: name, summary: what }))

/** The prefix of these codes is optional, so it is offered only once something has been typed. */
function shortCodes(prefix: string, typed: string, entries: readonly [string, { summary: string }][]): Candidate[] {
  return entries.flatMap(([code, { summary }]) => {
    const short = { value: code.replace(prefix, ''), summary }
    return typed === '' ? [short] : [short, { value: code, summary }]
  })
}

export const SOURCES: Readonly<Record<ValueKind, Source>> = {
  nothing: async () => [],
  log: files('log'),
  snapshot: files('snapshot'),
  config: files('config'),
  inventory: files('inventory'),
  file: files('file'),
  directory: files('directory'),
  // A sandbox name is also valid as an ensemble name.
  ensemble: async () => [...values((await inventory())?.names ?? []), ...(await sandboxNames())],
  server: async (_, ensemble) => {
    const known = await inventory()
    if (ensemble !== null && !known?.names.includes(ensemble)) return sandboxServers(ensemble)
    const servers = known?.ensemble(ensemble).servers ?? []
    return servers.map(({ id, host }) => ({ value: String(id), summary: host }))
  },
  sandbox: sandboxNames,
  'sandbox-server': async ({ given }) => sandboxServers(given[0]),
  release: async () => {
    const { newestOf, RELEASE_LINES } = await import('../../../config/release.ts')
    return values(RELEASE_LINES.flatMap((line) => [line, newestOf(line)]))
  },
  znode: async ({ given, typed }) =>
    given[0] === undefined ? [] : (await import('./znodes.ts')).znodeCandidates(given[0], typed),
  finding: async () => {
    const { listExplanations } = await import('../explain.ts')
    const explanations = await listExplanations()
    return explanations.map(({ code, summary }) => ({ value: code, summary }))
  },
  'health-rule': async ({ typed }) => {
    const { RULES } = await import('../../health/rules/index.ts')
    return shortCodes(
      'health.',
      typed,
      RULES.map(({ code, explanation }) => [code, explanation]),
    )
  },
  'lint-code': async ({ typed }) => {
    const { CONFIG_FINDINGS } = await import('../../../config/findings.ts')
    return shortCodes('config.', typed, Object.entries(CONFIG_FINDINGS))
  },
  schema: async () => values((await import('../schema.ts')).listSchemas()),
  'key-or-config': async (request, ensemble) => [
    ...(await keys(request, ensemble)),
    ...(await files('config')(request, ensemble)),
  ],
  topic: async () => values(helpPages(packageRoot()).map(({ name }) => name)),
  profile: async () => values((await import('../../config/generate/profiles.ts')).profileNames()),
}
