/* Describes each server from its log and its data directory. */
import type { Fact } from '../../datadir/resolve/fact.ts'
import type { Member } from '../../serverlog/members.ts'
import type { ExaminedDirectory } from './directories.ts'
import { type DiagnosedClient, type DiagnosedServer, isoOrNull } from './result.ts'

export function describeServers(
  members: readonly Member[],
  examined: readonly ExaminedDirectory[],
): readonly DiagnosedServer[] {
  return [
    ...members.map((member) =>
      withDirectories(
        serverOf(member),
        examined.find((one) => one.member === member),
      ),
    ),
    ...examined.filter(({ member }) => member === undefined).map((one) => withDirectories(serverWithoutLog(one), one)),
  ]
}

export function describeClient({ name, events, files }: Member): DiagnosedClient {
  const addresses = events.flatMap(({ kind, subject }) => (kind.startsWith('client-') && subject) || [])
  return { name, addresses: [...new Set(addresses)], files }
}

function serverOf({
  id,
  name,
  version,
  dataDir,
  dataLogDir,
  config,
  role,
  states,
  lastTime,
  files,
}: Member): DiagnosedServer {
  // Members of 3.4.11 use each directory for the other one's files (ZOOKEEPER-2960).
  const [data, log] =
    version === '3.4.11' && role === 'quorum' && dataLogDir !== undefined
      ? [dataLogDir, dataDir]
      : [dataDir, dataLogDir]
  const state = states.findLast(
    ({ kind }, i) => kind !== 'serving' || !/leading|following|observing/.test(states[i - 1]?.kind ?? ''),
  )?.kind
  return {
    id,
    name,
    version: version ?? null,
    dataDir: data ?? null,
    dataLogDir: log ?? null,
    config: config ?? null,
    role: role ?? null,
    state: state ?? null,
    lastTime: isoOrNull(lastTime),
    files,
  }
}

/** A server that is known only from its data directory. */
function serverWithoutLog({ server: id, directory }: ExaminedDirectory): DiagnosedServer {
  const name = id === null ? `the server of ${directory}` : `server ${id}`
  return {
    id,
    name,
    version: null,
    dataDir: null,
    dataLogDir: null,
    config: null,
    role: null,
    state: null,
    lastTime: null,
    files: [],
  }
}

/** Fills in the fields that are missing from the log with values from the data directory. */
function withDirectories(server: DiagnosedServer, examined: ExaminedDirectory | undefined): DiagnosedServer {
  if (examined === undefined) return server
  const { dataDir, dataLogDir, role } = examined.result.evidence
  const valueOrNull = <T>({ status, value }: Fact<T>): T | null => (status === 'unknown' ? null : value)
  return {
    ...server,
    dataDir: server.dataDir ?? valueOrNull(dataDir),
    dataLogDir: server.dataLogDir ?? valueOrNull(dataLogDir),
    role: server.role ?? valueOrNull(role),
  }
}
