/* Derives the zoo.cfg of a new member (the joiner) from that of an existing one (the base). */

import { isAdminOptIn } from '../admin-server.ts'
import { isEntryKey, type ServerLine } from '../ensemble.ts'
import { settingOf } from '../member.ts'
import { reliesOnPurgeJob } from '../purge-job.ts'
import { rewriteProperties } from '../rewrite.ts'
import { hostKind } from '../topology.ts'
import { type Joiner, reboundSettings } from './addresses.ts'
import { needsAutocreateOff } from './autocreate.ts'
import type { KeyValue } from './host-findings.ts'
import { DYNAMIC_NAME, type JoinerInputs } from './inputs.ts'
import { renamedStores } from './own-stores.ts'

/** Copies the base's zoo.cfg except for per-member settings, keeping comments and order. */
export function buildZooCfg({ line }: Joiner, inputs: JoinerInputs, staticEntries: readonly KeyValue[]): Uint8Array {
  const { base, hasOtherLauncher } = inputs
  const edits = new Map<string, string | null>([
    ...reboundSettings(base, line),
    ...storeEdits(line, inputs),
    ...membershipEdits(line, inputs, staticEntries),
    ...pathAndPortEdits(line, inputs),
  ])
  if (hasOtherLauncher && needsAutocreateOff(inputs)) edits.set('db.autocreate', 'false')
  // The job is not copied, and without any purge the joiner's disk would fill up.
  if (reliesOnPurgeJob(base)) edits.set('autopurge.purgeInterval', '1')
  return rewriteProperties(base.properties, edits)
}

/** A null value removes the key. */
type Edit = readonly [key: string, value: string | null]

function storeEdits(line: ServerLine, { base }: JoinerInputs): readonly Edit[] {
  const inFile = renamedStores(base, line).filter(({ key, from }) => base.settings.get(key)?.value === from)
  return inFile.map(({ key, to }) => [key, to])
}

/** The keys that are not copied: the old membership, and the client address and role, which the new entry specifies. */
const isPerMemberKey = (key: string): boolean =>
  ['clientPort', 'clientPortAddress', 'peerType'].includes(key) || isEntryKey(key)

/** Replaces the membership of the base. `staticEntries` is empty if the membership goes into the dynamic file. */
function* membershipEdits(
  line: ServerLine,
  { base, paths, release }: JoinerInputs,
  staticEntries: readonly KeyValue[],
): Generator<Edit> {
  for (const key of base.settings.keys()) {
    if (isPerMemberKey(key)) yield [key, null]
  }
  if (line.role === 'observer') yield ['peerType', 'observer']
  yield ['dynamicConfigFile', staticEntries.length === 0 ? `${paths.confDir}/${DYNAMIC_NAME}` : null]

  // 3.4 cannot parse client addresses in server entries, so they are cut off, and the joiner's own is set by its keys.
  for (const { key, value } of staticEntries) yield [key, release.minor === 4 ? value.split(';', 1)[0]! : value]
  if (release.minor === 4 && line.client !== null) {
    const { host, port } = line.client
    yield ['clientPort', String(port)]
    if (hostKind(host) !== 'wildcard') yield ['clientPortAddress', host]
  } else {
    // Without this, a participant that lists no other member would run standalone.
    yield ['standaloneEnabled', 'false']
  }
}

function* pathAndPortEdits(line: ServerLine, { base, paths, release }: JoinerInputs): Generator<Edit> {
  const securePort = line.secureClient?.port ?? paths.securePort
  if (securePort && base.settings.has('secureClientPort')) yield ['secureClientPort', String(securePort)]
  if (paths.dataDir !== undefined) yield ['dataDir', paths.dataDir]
  if (paths.logDir !== undefined) yield ['dataLogDir', paths.logDir]
  if (paths.adminPort === undefined) return
  yield ['admin.serverPort', String(paths.adminPort)]
  if (isAdminOptIn(release) && settingOf(base, 'admin.enableServer') === undefined) yield ['admin.enableServer', 'true']
}
