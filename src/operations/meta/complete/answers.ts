/* The source of completion candidates for each kind of value. Sources load lazily, and none queries a server. */
import { helpPages } from '../../../support/help-pages.ts'
import { packageRoot } from '../../../support/package-root.ts'
import type { ValueKind } from '../../../support/value-kinds.ts'
import type { FileKind } from './files.ts'
import type { Candidate, Request } from './model.ts'

type Source = (request: Request, ensemble: string | null) => Promise<readonly Candidate[]>

const candidatesOf = (names: Iterable<string>): readonly Candidate[] => [...names].map((value) => ({ value }))

function fileSource(kind: FileKind): Source {
  return async ({ typed }) => {
    const { fileCandidates } = await import('./files.ts')
    return fileCandidates(kind, typed)
  }
}

async function loadSandboxes() {
  const { listSandboxes } = await import('../../../sandbox/state.ts')
  return listSandboxes()
}

const sandboxNames = async (): Promise<readonly Candidate[]> =>
  (await loadSandboxes()).map(({ name, zookeeper }) => ({ value: name, summary: zookeeper }))

async function sandboxServers(sandbox: string | undefined): Promise<readonly Candidate[]> {
  const servers = (await loadSandboxes()).find(({ name }) => name === sandbox)?.servers ?? []
  return servers.map(({ id, role }) => ({ value: String(id), summary: role }))
}

const loadInventory = async () => {
  const [{ findInventory }, { readInventory }, { searchContext: createSearchContext }] = await Promise.all([
    import('../../../ensemble/inventory/find.ts'),
    import('../../../ensemble/inventory/read.ts'),
    import('../../../ensemble/inventory/search-context.ts'),
  ])
  const file = findInventory(createSearchContext())
  return file === undefined ? undefined : readInventory(file)
}

const configKeys: Source = async () => {
  const { KEYS } = await import('../../../config/keys/table.ts')
  return KEYS.map(({ name, what }) => ({ value: name, summary: what }))
}

/** The prefix of these codes is optional, so it is offered only once something has been typed. */
function shortCodes(prefix: string, typed: string, entries: readonly [string, { summary: string }][]): Candidate[] {
  return entries.flatMap(([code, { summary }]) => {
    const shortForm = { value: code.replace(prefix, ''), summary }
    return typed === '' ? [shortForm] : [shortForm, { value: code, summary }]
  })
}

export const SOURCES: Readonly<Record<ValueKind, Source>> = {
  nothing: async () => [],
  log: fileSource('log'),
  snapshot: fileSource('snapshot'),
  config: fileSource('config'),
  inventory: fileSource('inventory'),
  file: fileSource('file'),
  directory: fileSource('directory'),
  // A sandbox name is also valid as an ensemble name.
  ensemble: async () => [...candidatesOf((await loadInventory())?.names ?? []), ...(await sandboxNames())],
  server: async (_, ensemble) => {
    const inventory = await loadInventory()
    if (ensemble !== null && !inventory?.names.includes(ensemble)) return sandboxServers(ensemble)
    const servers = inventory?.ensemble(ensemble).servers ?? []
    return servers.map(({ id, host }) => ({ value: String(id), summary: host }))
  },
  sandbox: sandboxNames,
  'sandbox-server': async ({ given }) => sandboxServers(given[0]),
  release: async () => {
    const { newestOf, RELEASE_LINES } = await import('../../../config/release.ts')
    return candidatesOf(RELEASE_LINES.flatMap((line) => [line, newestOf(line)]))
  },
  znode: async ({ given: [snapshotPath], typed }) => {
    if (snapshotPath === undefined) return []
    const { znodeCandidates } = await import('./znodes.ts')
    return znodeCandidates(snapshotPath, typed)
  },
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
  schema: async () => {
    const { listSchemas } = await import('../schema.ts')
    return candidatesOf(listSchemas())
  },
  'key-or-config': async (request, ensemble) => [
    ...(await configKeys(request, ensemble)),
    ...(await fileSource('config')(request, ensemble)),
  ],
  topic: async () => candidatesOf(helpPages(packageRoot()).map(({ name }) => name)),
  profile: async () => {
    const { profileNames } = await import('../../config/generate/profiles.ts')
    return candidatesOf(profileNames())
  },
}
