/* Opens bundles for the diagnosis, which reads collected data only through this module. */

import { join } from 'node:path'
import type { Member } from '../../../serverlog/members.ts'
import type { Selector } from '../../../support/selector.ts'
import type { Draft } from '../draft.ts'
import type { LogOrigin } from '../inputs/server-logs.ts'
import { type LiveState, type ObservedState, presentOf } from '../live/present.ts'
import type { HostFacts } from '../recovery/evidence.ts'
import type { DiagnosedLog, DiagnosisFinding } from '../result.ts'
import { type Bundle, contentOf, listingOf, readBundle, type SavedHealth } from './bundle.ts'
import { hostFindings, myidOf } from './host-findings.ts'
import { type BundleLint, lintBundle } from './lint.ts'
import { collectionNotes } from './notes.ts'
import type { CollectedMember, Collection } from './result.ts'

/** The digits of a file's zxid, without the last eight, which are the counter. */
const EPOCH_IN_FILE_NAME = /(?<=\b(?:log|snapshot)\.)[\da-f]+(?=[\da-f]{8}\b)/g
/** Matches the name of a log or snapshot whose zxid is not 0. */
const FILE_WITH_TRANSACTIONS = /\b(?:log|snapshot)\.[1-9a-f]/
const LOG_NAME = /\blog\.[\da-f]+\b/g
/** The program in a log source such as "kubectl logs". */
const CONTAINER_TOOL = /^[\w-]+(?= logs\b)/

export interface BundleEvidence {
  readonly collections: readonly Collection[]
  /** Keyed by the path of each log. */
  readonly origins: ReadonlyMap<string, LogOrigin>
  /** Reports what the bundles lack, given the logs that the diagnosis recognized. */
  notes(logs: readonly DiagnosedLog[]): readonly DiagnosisFinding[]
  /** The health check of the latest collection. */
  readonly health: SavedHealth & { readonly ensemble: string }
  /** The target of the latest collection, on the machine that has collected it. */
  readonly selector: Selector
  lint(members: readonly Member[]): BundleLint
  /** The state of the hosts in the latest collection. */
  readonly present: LiveState
  readonly hostFindings: readonly Draft[]
  readonly hosts: readonly HostFacts[]
}

/** Requires at least one directory. Throws `input.bundle`. */
export function openBundles(directories: readonly string[]): BundleEvidence {
  const bundles = directories.map(readBundle).sort((a, b) => Date.parse(a.collectedAt) - Date.parse(b.collectedAt))
  const latestBundle = bundles.at(-1)!
  const present = liveStateAtCollection(latestBundle)
  return {
    collections: bundles.map(({ ensemble, collectedAt, since, members }) => ({
      ensemble,
      collectedAt,
      since,
      members: members.map(({ problemCauses: _causes, composeRemedy: _remedy, ...member }) => member),
    })),
    origins: new Map(bundles.flatMap(logOrigins)),
    notes: (logs) => bundles.flatMap((bundle) => collectionNotes(bundle, new Set(logs.map(({ file }) => file)))),
    health: { ensemble: latestBundle.ensemble, ...latestBundle.health },
    selector: latestBundle.selector ?? { ensemble: latestBundle.ensemble },
    lint: (members) => lintBundle(latestBundle, members),
    present,
    hostFindings: hostFindings(latestBundle, present),
    hosts: latestBundle.members.map((member) => hostFacts(latestBundle, member)),
  }
}

function hostFacts(bundle: Bundle, member: CollectedMember): HostFacts {
  // Unless all data directories were listed, the listing is left empty, and `hasData` is undefined (unknown).
  const listing = member.directories?.every(({ status }) => status === 'present') ? listingOf(bundle, member) : ''
  const epochs: readonly string[] = listing.match(EPOCH_IN_FILE_NAME) ?? []
  return {
    ...member,
    container: member.logs.map(({ source }) => CONTAINER_TOOL.exec(source)?.[0]).find((tool) => tool !== undefined),
    // NaN if currentEpoch was not collected or contains no number.
    epoch: Number.parseInt(contentOf(bundle, member, 'currentEpoch') ?? '', 10),
    dataEpoch: epochs.reduce((highest, hex) => Math.max(highest, Number.parseInt(hex, 16)), 0),
    lastZxid: member.lastZxid === undefined ? undefined : BigInt(member.lastZxid),
    hasData: listing === '' ? undefined : FILE_WITH_TRANSACTIONS.test(listing),
    logCount: listing === '' ? undefined : new Set(listing.match(LOG_NAME)).size,
  }
}

/** Bundles of earlier releases lack `health.members`, so the states are then inferred from which members answered. */
function liveStateAtCollection({ collectedAt, health, members }: Bundle): LiveState {
  const hasFinding = (id: number): boolean =>
    health.findings.some(({ member, severity }) => member === String(id) && severity !== 'info')
  const inferredStates = members.map(({ id, host, answered }): ObservedState => {
    if (!answered) return { id, host, state: 'down' }
    // A member that answered is assumed to serve. If the check found a fault, its state is left undefined (unknown).
    const isDoubtful = health.status === 'critical' || hasFinding(id)
    return { id, host, state: isDoubtful ? undefined : 'serving' }
  })
  return presentOf(
    { at: collectedAt, hasQuorum: health.hasQuorum ?? null, members: health.members ?? inferredStates },
    members,
  )
}

/** Pairs the path of each log with the id of its server and the data needed to interpret its timestamps. */
function logOrigins(bundle: Bundle): (readonly [string, LogOrigin])[] {
  const { directory, members, collectedAt } = bundle
  const year = new Date(collectedAt).getUTCFullYear()
  const myids = members.map((member) => myidOf(bundle, member))
  return members.flatMap(({ id: inventoryId, hostname, clockOffsetMs, logs }, i) =>
    logs.map(({ file, source, timeZone }) => {
      // Peers identify a member by its myid, unless another member has the same id.
      const hasUniqueMyid = myids[i] !== null && myids.filter((myid) => myid === myids[i]).length === 1
      const ownId = hasUniqueMyid ? Number(myids[i]) : inventoryId
      const membersWithThisLog = members.filter(
        (other) => other.hostname === hostname && other.logs.some((log) => log.source === source),
      )
      // A log that was collected for several members of one host cannot be attributed to one of them, so it has no id.
      const isSharedLog = hostname !== null && membersWithThisLog.length > 1
      const id = isSharedLog ? undefined : ownId
      return [join(directory, file), { id, timeZone, clockOffsetMs: clockOffsetMs ?? 0, year }] as const
    }),
  )
}
