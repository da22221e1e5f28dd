/* Finds the applications in a subtree, and decides which one a znode belongs to if several could claim it. */

import { ascending } from '../support/bigint.ts'
import { isWithin } from '../support/znode-path.ts'
import type { Skip } from '../znodes/source.ts'
import type { Application, Inspectable, Module } from './application.ts'
import { type ClickHouseEntry, clickhouse } from './clickhouse/module.ts'
import { findGroups, findProducts } from './detect-others.ts'
import { type Election, electionAtRoot, elections } from './elections.ts'
import { type HbaseCluster, hbase } from './hbase.ts'
import { hdfs, type Nameservice } from './hdfs.ts'
import type { KafkaCluster } from './kafka/cluster.ts'
import { kafka } from './kafka/module.ts'
import { type Lock, locks } from './locks.ts'
import { createOwnerLookup, type OwnerLookup, reportNotListed } from './nesting.ts'
import type { PatroniCluster } from './patroni/cluster.ts'
import { patroni } from './patroni/module.ts'
import { type PulsarEntry, pulsar } from './pulsar/cluster.ts'
import { type Queue, queues } from './queues.ts'
import { Report } from './report.ts'
import type { Service } from './service.ts'
import { services } from './services.ts'
import { type SolrCluster, solr } from './solr/cluster.ts'
import type { Survey } from './survey.ts'
import { type YarnCluster, yarn } from './yarn.ts'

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

  // Only the paths of the owners are needed, so their findings go to a report that is discarded.
  const ownerKinds = KINDS.filter((other) => canOwn(other, kind))
  const owners = await Promise.all(ownerKinds.map(async (other) => MODULES[other].find(survey, new Report())))
  const findOwner = createOwnerLookup([...findProducts(survey), ...owners.flat()])
  const sequenceGroups = kind === 'elections' ? findGroups(survey).filter((group) => group.kind === 'sequence') : []
  reportNotListed(report, kind, filterToRoot(survey, [...applications, ...sequenceGroups]), findOwner)
  return filterToRoot(survey, applications).filter(({ path }) => findOwner(path) === undefined)
}

function isRecipe(kind: string): boolean {
  return kind === 'locks' || kind === 'elections' || kind === 'queues'
}

/** Some products use recipes internally, and YARN can use a Curator election. */
function canOwn(owner: Kind, recipe: Kind): boolean {
  return MODULES[owner].ownsRecipes || (owner === 'yarn' && recipe === 'elections')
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
  const products = findProducts(survey)
  const inspectable = withoutInternalRecipes(detections, products)

  const groupOwners = inspectable.filter(({ command }) => command !== 'locks').map(({ application }) => application)
  const findOwner = createOwnerLookup([...products, ...groupOwners])
  const groups = findGroups(survey).filter(({ path }) => findOwner(path) === undefined)
  return { inspectable, others: filterToRoot(survey, [...products, ...groups]) }
}

function withoutInternalRecipes(
  detections: readonly DetectedApplication[],
  products: readonly Application[],
): DetectedApplication[] {
  const ownerLookups = new Map<Kind, OwnerLookup>()
  for (const recipe of KINDS.filter(isRecipe)) {
    const owners = detections.filter(({ command }) => canOwn(command, recipe)).map(({ application }) => application)
    ownerLookups.set(recipe, createOwnerLookup([...products, ...owners]))
  }
  return detections.filter(({ command, application }) => ownerLookups.get(command)?.(application.path) === undefined)
}

function filterToRoot<T extends Application>({ root }: Survey, applications: readonly T[]): readonly T[] {
  return applications.filter(({ path }) => isWithin(path, root.path)).sort((a, b) => ascending(a.path, b.path))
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
