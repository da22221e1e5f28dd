/*
 * config inventory init:
 *
 * 1. The members are read from one zoo.cfg, from all members' files, from running members (init-live.ts), or from
 *    their hosts (init-address.ts).
 * 2. They are merged into the inventory, which keeps its existing content (config/inventory/merge.ts).
 * 3. The plan writes the file and keeps a backup next to it.
 * 4. The new entry is tried, to show which jobs are ready (readiness.ts).
 */

import { existsSync } from 'node:fs'
import { dirname, isAbsolute, resolve } from 'node:path'
import { createWriteChange, diffOf, draftOf, type PlannedFiles } from '../../../change/files/write.ts'
import { configsAt, readConfig } from '../../../config/files/read-member.ts'
import { parseConnect } from '../../../config/inventory/connect.ts'
import type { CredentialOptions } from '../../../config/inventory/credentials.ts'
import { memberDefaults, serversOf, standaloneAddress } from '../../../config/inventory/from-config.ts'
import {
  type InventoryServer,
  inventoryEnsemble,
  type RawEnsemble,
  serverOf,
} from '../../../config/inventory/inventory.ts'
import { type DiscoveredEnsemble, mergedInventory, newInventory } from '../../../config/inventory/merge.ts'
import { normalizeInventory } from '../../../config/inventory/normalize.ts'
import { baseOfEnsemble, targetFlags } from '../../../config/inventory/target.ts'
import { readYaml, type YamlText } from '../../../config/inventory/yaml.ts'
import { isTlsOnly } from '../../../config/joiner/addresses.ts'
import { type Member, memberId } from '../../../config/member.ts'
import { hostKind, withPeerHosts } from '../../../config/topology.ts'
import { findInventory, INVENTORY_NAME } from '../../../ensemble/inventory/find.ts'
import { readInventory } from '../../../ensemble/inventory/read.ts'
import { type SearchContext, searchContext } from '../../../ensemble/inventory/search-context.ts'
import type { LiveOptions } from '../../../ensemble/inventory/target.ts'
import { withPaths } from '../../../ensemble/inventory/target.ts'
import { CONTAINER_TOOL, entersContainer } from '../../../ensemble/verify-executors.ts'
import { refuseLiteralSecret } from '../../../net/remote/written-secret.ts'
import { schema } from '../../../schemas/inventory.ts'
import { emptyPlan, refusal, refusedChange } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { isHostAddress } from '../../../support/host-address.ts'
import { hostPort } from '../../../support/host-port.ts'
import { LIMITS, readTextFile } from '../../../support/limits.ts'
import { quoted } from '../../../support/shell-words.ts'
import { homeDirectory } from '../../../support/user.ts'
import type { LiveInventory } from './init-live.ts'
import type { JobReadiness } from './readiness.ts'

export interface InitOptions {
  /** A zoo.cfg, or a directory with one subdirectory per member. */
  readonly config?: string | undefined
  /** The running ensemble to query instead. */
  readonly live?: LiveOptions | undefined
  /** The name of the entry (default: `main` in a new file). */
  readonly ensemble?: string | undefined
  /** The file to write (default: the inventory that is found, or else ./zkops.yaml). */
  readonly inventory?: string | undefined
  /** The inventory fields with which zkops controls the members. */
  readonly executor?: Readonly<Record<'exec' | 'via' | 'restart' | 'config', string | undefined>>
  /** Files whose paths are recorded in the entry. */
  readonly credentials?: CredentialOptions
}

export interface PlannedInit extends PlannedFiles {
  /** Empty if the members were read from files, or are not known. */
  readonly jobs: readonly JobReadiness[]
}

const NEW_NAME = 'main'

/** Throws `usage`, `input.*`, `refused.*`. */
export async function planInit(
  options: InitOptions,
  signal: AbortSignal,
  search: SearchContext = searchContext(),
): Promise<PlannedInit> {
  const { config, live } = options
  const file = options.inventory ?? findInventory(search) ?? INVENTORY_NAME
  const name = nameOf(options.ensemble, file)
  const inventory = existsSync(file) ? readInventory(file) : undefined
  const listed = inventory?.names.includes(name) ? inventory.ensemble(name).servers : []
  const fields = executorFields(options.executor)

  const { known: found, findings } = await findEnsemble(options, name, listed, signal)
  const wildcard = found.servers.find(({ host }) => hostKind(host) === 'wildcard')
  if (wildcard !== undefined) {
    const why = `the host of server ${wildcard.id} is unknown: its entry has the wildcard ${wildcard.host}. Pass --config with a directory of several members' files, or --connect with the host name of that server`
    const refused = refusal('wildcard-host', why, { server: wildcard.id })
    return {
      change: refusedChange(emptyPlan('config inventory init', { ensemble: name }), refused, findings),
      diffs: [],
      jobs: [],
    }
  }

  const known = withCredentials(withExecutor(found, fields), options.credentials ?? {})
  const text = existsSync(file)
    ? mergedInventory(readTextFile(file, LIMITS.inventory), readInventory(file).yaml, known)
    : newInventory(known)
  const draft = draftOf(file, text)
  const drafts = draft === undefined ? [] : [draft]
  const base = {
    ensemble: name,
    config: config ?? null,
    connect: live?.connect ?? null,
    servers: known.servers.map(({ id }) => id),
  }
  return {
    change: createWriteChange('config inventory init', drafts, base, dirname(file), findings),
    diffs: drafts.map((written) => diffOf(written)[0] ?? { file, before: [], after: text.trimEnd().split('\n') }),
    jobs: live === undefined || known.servers.length === 0 ? [] : await tryEntry(text, file, name, options, signal),
  }
}

async function findEnsemble(
  { config, live, executor }: InitOptions,
  name: string,
  listed: readonly InventoryServer[],
  signal: AbortSignal,
): Promise<LiveInventory> {
  if (config !== undefined) return withoutRelativePaths(ensembleFromConfig(config, name, listed))
  if (!isHostAddress(live!.connect)) {
    const { discoverLiveInventory } = await import('./init-live.ts')
    return discoverLiveInventory(live!, name, executor?.config ?? null, signal)
  }
  if (executor?.exec === undefined) {
    const { discoverInventory } = await import('./init-address.ts')
    return discoverInventory(live!, name)
  }
  throw new ZkopsError('usage', '--exec requires --config, or --connect with a client port', {
    hint: 'An address such as ssh://HOST already says how to reach the members.',
  })
}

async function tryEntry(
  text: string,
  file: string,
  name: string,
  { live, inventory }: InitOptions,
  signal: AbortSignal,
): Promise<readonly JobReadiness[]> {
  const { ensembles } = normalizeInventory((readYaml(text) as YamlText).value, schema) as {
    ensembles: Record<string, RawEnsemble>
  }
  const base = withPaths(baseOfEnsemble(file, inventoryEnsemble(name, ensembles[name]!)), file, homeDirectory())
  const address = /^ssh:/i.test(live!.connect!) ? live!.connect! : `ssh://${base.servers[0]!.host}`
  const hasOtherEnsembles = Object.keys(ensembles).length > 1
  const remedies = {
    access: `zkops init ${quoted(address)} --sudo${targetFlags({ inventory, ensemble: name })}`,
    enable: `zkops reconfig enable${targetFlags({ inventory, ensemble: hasOtherEnsembles ? name : undefined })}`,
  }
  const { tryJobs } = await import('./readiness.ts')
  return tryJobs(base, live!, remedies, signal)
}

function nameOf(name: string | undefined, file: string): string {
  if (name === undefined && existsSync(file)) {
    throw new ZkopsError('usage', `${file} already exists: the ensemble to update must be specified`, {
      hint: `Pass --ensemble with the name of a new or existing entry: ${readInventory(file).names.join(', ')}.`,
    })
  }
  const chosen = name ?? NEW_NAME
  if (/^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/.test(chosen)) return chosen
  throw new ZkopsError('usage', `invalid ensemble name "${chosen}": expected letters, digits and . _ -`)
}

/** Throws `usage`. */
function executorFields(executor: InitOptions['executor']): Readonly<Record<string, unknown>> {
  const fields: Record<string, string> = {}
  for (const [key, value] of Object.entries(executor ?? {})) {
    if (value === undefined) continue
    if (value.trim() === '' || /[\r\n]/.test(value)) {
      throw new ZkopsError('usage', `invalid ${key}: expected one non-empty line`)
    }
    refuseLiteralSecret(value)
    fields[key] = value
  }
  const { exec = '', restart = '' } = fields
  // A container does not include its runtime's CLI, so such a command must be meant for this machine.
  const isLocal = entersContainer(exec) && !/\bssh\s/.test(exec) && CONTAINER_TOOL.test(restart)
  return isLocal ? { ...fields, restart: { here: restart } } : fields
}

/** An executor applies to listed servers, so a standalone server is listed as server 1. Throws `usage`. */
function withExecutor(known: DiscoveredEnsemble, executor: Readonly<Record<string, unknown>>): DiscoveredEnsemble {
  if (Object.keys(executor).length === 0) return known
  const fields = { ...executor, ...known.fields }
  if (known.connect === null) return { ...known, fields }
  const [only, ...others] = parseConnect(known.connect).addresses
  if (others.length > 0 || known.standalone === false) {
    throw new ZkopsError('usage', `cannot record an executor: the members of ${known.connect} are unknown`, {
      hint: "Pass --config with a member's zoo.cfg.",
    })
  }
  const ports = known.isSecure ? { client: null, secure: only!.port } : { client: only!.port }
  return { ...known, connect: null, servers: [serverOf({ id: 1, host: only!.host, ports }, {})], fields }
}

function withCredentials(known: DiscoveredEnsemble, options: CredentialOptions): DiscoveredEnsemble {
  const path = (file: string | undefined): string | undefined => file && resolve(file)
  const omitUndefined = (fields: object): object =>
    Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))
  const { jaas, clientConfig, tlsCa, tlsCert, tlsKey, tlsServername } = options
  const tls = omitUndefined({ ca: path(tlsCa), cert: path(tlsCert), key: path(tlsKey), servername: tlsServername })
  const files = {
    jaas: path(jaas),
    clientConfig: path(clientConfig),
    tls: Object.keys(tls).length > 0 ? tls : undefined,
  }
  return { ...known, fields: { ...known.fields, ...omitUndefined(files) } }
}

/** Combines the server lists in the files with each member's own settings. */
function ensembleFromConfig(config: string, name: string, listed: readonly InventoryServer[]): DiscoveredEnsemble {
  const loaded = configsAt(config).map(({ file }) => readConfig(file))
  const lists = loaded.map(({ ensemble }) => ensemble)
  const members = loaded.map((member) => ({ ...member, ensemble: withPeerHosts(member.ensemble, lists, listed) }))
  const servers = members.reduce(withMember, [] as readonly InventoryServer[])
  const isSecure = members.every(isTlsOnly)
  const connect = members.flatMap((member) => standaloneAddress(member, isSecure).map(hostPort)).join(',')
  if (servers.length === 0 && connect === '') {
    throw new ZkopsError('usage', `${config} specifies no members and no client port`)
  }
  return { name, zookeeper: null, connect: servers.length === 0 ? connect : null, servers, isSecure }
}

/** A relative directory depends on the server's working directory, so it is looked up on the member when needed. */
function withoutRelativePaths(known: DiscoveredEnsemble): LiveInventory {
  const relative = known.servers
    .flatMap((server) => [server.dataDir, server.dataLogDir])
    .filter((path) => path && !isAbsolute(path))
  const kept = (path: string | null): string | null => (relative.includes(path) ? null : path)
  const servers = known.servers.map((server) => ({
    ...server,
    dataDir: kept(server.dataDir),
    dataLogDir: kept(server.dataLogDir),
  }))
  const message = `the relative directory ${relative[0]} was not recorded`
  const remedy = 'Set its absolute path in zkops.yaml before you generate configuration files from that inventory.'
  const findings =
    relative.length === 0 ? [] : [{ code: 'inventory.not-seen', severity: 'info', message, remedy } as const]
  return { known: { ...known, servers }, findings }
}

/** A member's own file takes precedence for its entry. */
function withMember(known: readonly InventoryServer[], member: Member): readonly InventoryServer[] {
  const reported = serversOf(member.ensemble, memberDefaults(member))
  const own = memberId(member)
  const rest = reported.filter(({ id }) => !known.some((server) => server.id === id))
  return [...known, ...rest].map((server) =>
    BigInt(server.id) === own ? reported.find(({ id }) => id === server.id)! : server,
  )
}
