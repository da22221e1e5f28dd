/* Finds the applications in a subtree, and decides which one a znode belongs to if several could claim it. */

import { groupBy } from '../support/group.ts'
import { plural } from '../support/plural.ts'
import { isWithin, parentPath } from '../support/znode-path.ts'
import type { Skip } from '../znodes/source.ts'
import { type Application, type Inspectable, type Module, wholeSubtree } from './application.ts'
import { type ClickHouseEntry, clickhouse } from './clickhouse/module.ts'
import { type Election, electionAtRoot, elections, unknownWaitQueue } from './elections.ts'
import { hdfs, type Nameservice, type YarnCluster, yarn } from './hadoop.ts'
import { type HbaseCluster, hbase } from './hbase.ts'
import { type KafkaCluster, kafka } from './kafka/cluster.ts'
import { type Lock, locks } from './locks.ts'
import { compareText } from './node.ts'
import { type PatroniCluster, patroni } from './patroni/cluster.ts'
import { type PulsarEntry, pulsar } from './pulsar/cluster.ts'
import { type Queue, queues } from './queues.ts'
import { shell } from './quoting.ts'
import { Report } from './report.ts'
import { type Service, services } from './services.ts'
import { type SolrCluster, solr } from './solr/cluster.ts'
import type { Survey } from './survey.ts'
import type { Marker } from './survey-names.ts'

export interface Entries {
  readonly locks: Lock
  readonly elections: Election
  readonly queues: Queue
  readonly services: Service
  readonly solr: SolrCluster
  readonly patroni: PatroniCluster
  readonly pulsar: PulsarEntry
  readonly kafka: KafkaCluster
  readonly clickhouse: ClickHouseEntry
  readonly hbase: HbaseCluster
  readonly hdfs: Nameservice
  readonly yarn: YarnCluster
}

export type Kind = keyof Entries

export const MODULES: { readonly [K in Kind]: Module<Entries[K]> } = {
  solr,
  patroni,
  pulsar,
  kafka,
  clickhouse,
  hbase,
  hdfs,
  yarn,
  locks,
  elections,
  queues,
  services,
}

export const KINDS = Object.keys(MODULES) as readonly Kind[]

/** The applications of one kind in the tree, sorted by path. Recipes inside another application only produce a note. */
export async function findKind<K extends Kind>(
  survey: Survey,
  kind: K,
  report: Report,
): Promise<readonly Inspectable<Entries[K]>[]> {
  const applications = await MODULES[kind].find(survey, report)
  if (!isRecipe(kind)) return filterToRoot(survey, applications)

  // Some products use recipes internally, and YARN can use a Curator election. Only the paths of these owners are
  // needed, so their findings go to a report that is discarded.
  const ownerKinds = KINDS.filter((other) => MODULES[other].ownsRecipes || (other === 'yarn' && kind === 'elections'))
  const owners = await Promise.all(ownerKinds.map(async (other) => MODULES[other].find(survey, new Report())))
  const findOwner = createOwnerLookup([...findProducts(survey), ...owners.flat()])
  const sequenceGroups = kind === 'elections' ? findGroups(survey).filter((group) => group.kind === 'sequence') : []
  reportNotListed(report, kind, filterToRoot(survey, [...applications, ...sequenceGroups]), findOwner)
  return filterToRoot(survey, applications).filter(({ path }) => findOwner(path) === undefined)
}

function isRecipe(kind: string): boolean {
  return kind === 'locks' || kind === 'elections' || kind === 'queues'
}

/** Also treats a lock or an unrecognized wait queue as an election if the user specifies its path as the root. */
export async function findElections(survey: Survey, report: Report): Promise<readonly Inspectable<Election>[]> {
  const foundElections = await findKind(survey, 'elections', report)
  const rootElection = foundElections[0]?.path === survey.root.path ? undefined : electionAtRoot(survey)
  return rootElection === undefined ? foundElections : [rootElection, ...foundElections]
}

export interface DetectedApplication {
  /** The subcommand that shows the application. */
  readonly command: Kind
  readonly application: Inspectable<Entries[Kind]>
}

export interface Detected {
  readonly inspectable: readonly DetectedApplication[]
  /** Products and groups that are recognized, but have no module. */
  readonly others: readonly Application[]
}

/** Finds every application. Recipes and groups that are part of another application are left out. */
export async function findAll(survey: Survey, report: Report): Promise<Detected> {
  const pendingByKind = KINDS.map(async (command): Promise<readonly DetectedApplication[]> => {
    const applications = filterToRoot<DetectedApplication['application']>(
      survey,
      await MODULES[command].find(survey, report),
    )
    return applications.map((application) => ({ command, application }))
  })
  const detections = (await Promise.all(pendingByKind)).flat()
  const applicationsWhere = (test: (command: Kind) => boolean): readonly Application[] =>
    detections.filter(({ command }) => test(command)).map(({ application }) => application)
  const products = findProducts(survey)
  const findOwningProduct = createOwnerLookup([
    ...products,
    ...applicationsWhere((command) => MODULES[command].ownsRecipes === true),
  ])
  const findOwningYarn = createOwnerLookup(applicationsWhere((command) => command === 'yarn'))
  const isInternalRecipe = ({ command, application: { path } }: DetectedApplication): boolean => {
    if (!isRecipe(command)) return false
    if (findOwningProduct(path) !== undefined) return true
    return command === 'elections' && findOwningYarn(path) !== undefined
  }

  const inspectable = detections.filter((detected) => !isInternalRecipe(detected))
  const groupOwners = inspectable.filter(({ command }) => command !== 'locks').map(({ application }) => application)
  const findOwner = createOwnerLookup([...products, ...groupOwners])
  const groups = findGroups(survey).filter(({ path }) => findOwner(path) === undefined)
  return { inspectable, others: filterToRoot(survey, [...products, ...groups]) }
}

function filterToRoot<T extends Application>({ root }: Survey, applications: readonly T[]): readonly T[] {
  return applications.filter(({ path }) => isWithin(path, root.path)).sort((a, b) => compareText(a.path, b.path))
}

/** The Kafka module reads the partition znodes that it needs by path. */
const PARTITIONS = /\/brokers\/topics\/[^/]+\/partitions$/
const QUEUE_ITEM = /\/(queue-[^/]*|qn-|entry-\d{3}-)\d{10}$/

/** The bulky subtrees that a live inspection of one kind need not walk. */
export function skipRuleFor(kind: Kind): Skip {
  return (path, siblings) => {
    const moduleChoice = MODULES[kind].skips?.(path, siblings)
    if (moduleChoice !== undefined) return moduleChoice
    return PARTITIONS.test(path) || (kind !== 'queues' && QUEUE_ITEM.test(path))
  }
}

/** Finds products without a module. Their internal locks, elections and queues are not listed separately. */
function findProducts(survey: Survey): readonly Application[] {
  const findStores = (kind: string, type: string, marker: Marker, child: string): readonly Application[] =>
    [...survey.named(marker), survey.root]
      .filter(({ name }) => name === marker)
      .filter((root) => root.unreadable || root.has(child))
      .map((root) => ({ ...wholeSubtree(kind, type, root), running: false }))
  return [
    ...findStores('yarn-state-store', 'YARN state store', 'ZKRMStateRoot', 'RMAppRoot'),
    ...findStores('hadoop-tokens', 'Hadoop delegation tokens', 'ZKDTSMRoot', 'ZKDTSMMasterKeyRoot'),
  ]
}

/** kazoo's parties, and directories of ephemeral sequential znodes, which may be a lock, an election or a group. */
function findGroups({ withSessions }: Survey): readonly Application[] {
  return withSessions.flatMap((directory) => {
    const isParty = directory.someChild(({ name }) => /^[0-9a-f]{32}__party__$/.test(name))
    if (!isParty && unknownWaitQueue(directory).length === 0) return []
    const kind = isParty ? 'party' : 'sequence'
    const type = isParty ? 'kazoo Party' : 'probable election, lock or group'
    return [{ ...wholeSubtree(kind, type, directory), running: true }]
  })
}

type OwnerLookup = (path: string) => Application | undefined

/** Returns a function that finds the innermost application that has a given path in one of its subtrees. */
export function createOwnerLookup(owners: readonly Application[]): OwnerLookup {
  let ownerByPath: ReadonlyMap<string, Application> | undefined
  return (startPath) => {
    ownerByPath ??= new Map(owners.flatMap((owner) => owner.subtrees.map(({ path }) => [path, owner] as const)))
    if (ownerByPath.size === 0) return undefined
    for (let path = startPath; path !== '/'; path = parentPath(path)) {
      const owner = ownerByPath.get(path)
      if (owner !== undefined) return owner
    }
    return undefined
  }
}

/** Adds one note for each type of owner. `kind` is the plural, as in "queues". */
function reportNotListed(report: Report, kind: string, recipes: readonly Application[], findOwner: OwnerLookup): void {
  const hiddenRecipes = [...new Set(recipes.map(({ path }) => path))].flatMap((path) => {
    const owner = findOwner(path)
    return owner === undefined ? [] : [{ path, owner }]
  })
  for (const [type, group] of groupBy(hiddenRecipes, ({ owner }) => owner.type)) {
    const { path, owner } = group[0]!
    const otherOwnerCount = new Set(group.map((recipe) => recipe.owner)).size - 1
    const ownerText = `${type} at ${owner.path}${otherOwnerCount === 0 ? '' : ` and ${otherOwnerCount} more`}`
    const singularKind = kind.slice(0, -'s'.length)
    const verb = group.length === 1 ? 'is' : 'are'
    const message = `${plural(group.length, singularKind)} inside ${ownerText} ${verb} not listed`
    const evidence = { count: group.length, application: owner.kind, first: path }
    const remedy = `Run "zkops inspect" to check the application. To list one, pass its path with --root, such as ${shell`${path}`}.`
    report.add('inspect.not-listed', 'info', message, { path: owner.path, evidence, remedy })
  }
}
