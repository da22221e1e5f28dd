/*
 * Turns the output of templates/exec/log-owners.sh into the servers and the logs of a host. It prints these sections:
 *
 *   server own|running|stopped|named CONFIG    lines "KEY VALUE" follow: data, file, uid, open and declared
 *   alias PATH                                 a path by which a log names the member's configuration
 *   log ID UID SIZE SOURCE                     lines "config PATH" and "data PATH" follow, for what its records name
 */

import { posix } from 'node:path'
import type { Survey } from '../../../hosts/survey/model.ts'
import { type Section, utf8 } from '../../../net/remote/frame.ts'
import { type HostLog, type HostServer, overlap } from './log-ownership.ts'
import { logNameOf } from './log-patterns.ts'

export interface NamedLog extends HostLog {
  /** The path of its current file, or `journal:UNIT`. */
  readonly name: string
  readonly isEmpty: boolean
}

export interface LogEvidence {
  readonly member: HostServer
  readonly neighbours: readonly HostServer[]
  readonly logs: readonly NamedLog[]
}

type Output = Pick<Section, 'kind' | 'detail' | 'body'>
type MemberFacts = Pick<Survey, 'process' | 'state' | 'user' | 'configSource' | 'installation'>

const LOG_HEADER = /^(\S+) (\d+) (\d+) (.*)/

export function logEvidence(sections: readonly Output[], survey: MemberFacts): LogEvidence {
  const ofKind = (wanted: string): readonly Output[] => sections.filter(({ kind }) => kind === wanted)
  const [own, ...others] = ofKind('server')
  const described = serverOf(own!)
  const journalUnit = survey.installation?.journalUnit
  const surveyed: HostServer = {
    paths: [...described.paths, ...absolute(ofKind('alias').map(({ detail }) => detail))],
    uid: described.uid ?? survey.user?.uid,
    open: journalUnit === undefined ? described.open : [...described.open, `journal:${journalUnit}`],
    declared: described.declared,
  }
  // If the survey could not tell which process is the member's, one with an unreadable configuration may be.
  const mayBeMember = (section: Output): boolean => survey.state === 'unknown' && valuesOf(section, 'data')[0] === ''
  const otherServers = others.filter((section) => !mayBeMember(section)).map(serverOf)
  const [member, ...neighbours] = otherServers.reduce(addServer, [surveyed])

  // Without a matching configuration, the only server that the host shows is the member.
  const isIdentified = survey.configSource === 'inventory' || survey.configSource === 'matched'
  const isSeen = survey.process !== undefined || member !== surveyed || ofKind('alias').length > 0
  const isOnlyServer = !isIdentified && !isSeen && neighbours.length === 1
  return { member: member!, neighbours: isOnlyServer ? [] : neighbours, logs: logsOf(ofKind('log')) }
}

/** Two configurations with one data directory are one server, as after an upgrade into a new directory. */
function addServer(servers: readonly HostServer[], added: HostServer): readonly HostServer[] {
  const index = servers.findIndex(({ paths }) => overlap(paths, added.paths))
  if (index === -1) return [...servers, added]
  const { paths, uid = added.uid, open, declared } = servers[index]!
  return servers.with(index, {
    paths: [...paths, ...added.paths],
    uid,
    open: [...open, ...added.open],
    declared: [...declared, ...added.declared],
  })
}

function serverOf(section: Output): HostServer {
  const config = section.detail.replace(/^\w+ ?/, '')
  const [uid] = valuesOf(section, 'uid')
  return {
    paths: absolute([config, ...valuesOf(section, 'file'), ...valuesOf(section, 'data')]),
    uid: uid ? Number(uid) : undefined,
    open: valuesOf(section, 'open'),
    declared: valuesOf(section, 'declared'),
  }
}

function logsOf(sections: readonly Output[]): readonly NamedLog[] {
  const parts = sections.flatMap((section): NamedLog[] => {
    const [, id, uid, size, source] = LOG_HEADER.exec(section.detail) ?? []
    if (source === undefined) return []
    const identity = source.startsWith('/') ? { name: logNameOf(source), ids: [id!] } : { name: source, ids: [source] }
    // A data directory can pass from one configuration to another, so it counts only if no start is in sight.
    const configs = valuesOf(section, 'config')
    const mentions = absolute(configs.length > 0 ? configs : valuesOf(section, 'data'))
    return [{ ...identity, uid: Number(uid), isEmpty: size === '0', mentions }]
  })
  return [...Map.groupBy(parts, ({ name }) => name).values()].map((files) => ({
    ...files[0]!,
    ids: files.flatMap(({ ids }) => ids),
    mentions: files.flatMap(({ mentions }) => mentions),
    isEmpty: files.every(({ isEmpty }) => isEmpty),
  }))
}

function valuesOf({ body }: Output, key: string): readonly string[] {
  return utf8(body)
    .split('\n')
    .flatMap((line) => (line.startsWith(`${key} `) ? [line.slice(key.length + 1)] : []))
}

/** A relative path identifies nothing, because servers can differ in their working directory alone. */
function absolute(paths: readonly string[]): readonly string[] {
  return paths.filter((path) => path.startsWith('/')).map((path) => posix.resolve(path))
}
