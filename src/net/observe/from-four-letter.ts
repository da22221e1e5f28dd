/*
 * Queries a member with four-letter commands: srvr, which is allowed by default, and mntr and conf if whitelisted.
 * The server that responds on the client port is taken to be the member, whatever id it reports.
 */

import { ZkopsError } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import { fourLetterCommand, isNotAllowed, NOT_SERVING } from '../admin/four-letter.ts'
import { isKeeperLooking, isKeeperReply, KEEPER, keeperVersion, keeperZxid, notInAllowList } from './keeper.ts'
import { idFrom, metricsFrom, mntrEntries, srvrFields, srvrMetrics, stateFrom, versionFrom, zxidFrom } from './keys.ts'
import { membershipOfConf, settingsOfConf } from './membership.ts'
import {
  type DataName,
  type MemberResponse,
  type Metrics,
  type MissingData,
  nothingReported,
  ownData,
} from './model.ts'
import { clientEndpoint, exchangeOptions, noClientPort, orUndefined, type SourceContext } from './source.ts'

export async function fromFourLetter(context: SourceContext): Promise<MemberResponse> {
  const startedMs = performance.now()
  const endpoint = clientEndpoint(context)
  if (endpoint === null) throw noClientPort(context)
  const { host } = context.address
  const send = (command: string) =>
    fourLetterCommand(host, endpoint.port, command, { ...exchangeOptions(context), tls: endpoint.tls })

  // Sending srvr alone keeps the other two queries out of its connection count.
  let srvr = await send('srvr')
  const [mntr = '', conf = ''] = await Promise.all([orUndefined(send('mntr')), orUndefined(send('conf'))])
  if (isKeeperReply(srvr) || isKeeperReply(mntr)) {
    // Keeper sends an empty reply to a command that is not allowed. stat has the fields of srvr, so it is tried
    // instead.
    const stat = srvr === '' ? await orUndefined(send('stat')) : undefined
    const keeperAnswer = parseKeeperResponses(stat || srvr, mntr, conf)
    if (keeperAnswer !== undefined) return { ...keeperAnswer, answerMs: performance.now() - startedMs }
  }

  // A member closes all connections whenever it fails to join a leader. If the later commands were answered, srvr may
  // have been cut off that way, so it is sent again.
  if (srvr === '' && (mntr || conf)) srvr = (await orUndefined(send('srvr'))) ?? ''
  const answer = parseResponses(srvr, mntr, conf)
  if (answer === undefined) throw noAnswerError(hostPort({ host, port: endpoint.port }), srvr)
  return { ...answer, answerMs: performance.now() - startedMs }
}

/** A command that has failed has an empty reply. Undefined if no reply shows the state of the server. */
function parseResponses(srvr: string, mntr: string, conf: string): Omit<MemberResponse, 'answerMs'> | undefined {
  const fields = srvrFields(srvr)
  const entries = mntrEntries(mntr)
  const fallbackState = srvr.startsWith(NOT_SERVING) ? 'looking' : stateFrom(entries.get('server_state'))
  const reportedState = stateFrom(fields?.get('Mode')) ?? fallbackState
  if (reportedState === undefined) return undefined

  const settings = settingsOfConf(conf)
  return {
    via: '4lw',
    state: reportedState,
    id: idFrom(settings.get('serverId')),
    version: versionFrom(fields?.get('Zookeeper version') ?? entries.get('version')),
    zxid: zxidFrom(fields?.get('Zxid')),
    // peer_state has the form "following - broadcast".
    zabState: entries.get('peer_state')?.split(' - ')[1] ?? null,
    voting: null,
    metrics: mergeMetrics(srvrMetrics(fields ?? new Map()), metricsFrom(entries)),
    settings,
    membership: membershipOfConf(conf),
    missingData: [...notAllowed(srvr, 'srvr'), ...notAllowed(mntr, 'mntr'), ...notAllowed(conf, 'conf')],
  }
}

/** `srvr` may be the reply to stat. A command that is not allowed has an empty reply. */
function parseKeeperResponses(srvr: string, mntr: string, conf: string): Omit<MemberResponse, 'answerMs'> | undefined {
  const fields = srvrFields(srvr) ?? new Map<string, string>()
  const entries = mntrEntries(mntr)
  const isLooking = isKeeperLooking(srvr || mntr)
  const state = isLooking ? 'looking' : stateFrom(fields.get('Mode') ?? entries.get('server_state'))
  if (state === undefined) return undefined

  const missingData: MissingData[] = []
  if (srvr === '') missingData.push(notInAllowList(ZXID_DATA, 'srvr'))
  if (mntr === '') missingData.push(notInAllowList(COMMAND_DATA.mntr!, 'mntr'))
  if (conf === '') missingData.push(notInAllowList(ID_DATA, 'conf'))

  const settings = settingsOfConf(conf)
  return {
    via: '4lw',
    product: KEEPER,
    state,
    ...nothingReported(),
    settings,
    id: idFrom(settings.get('server_id')),
    version: keeperVersion(fields.get(`${KEEPER} version`) ?? entries.get('version')),
    zxid: keeperZxid(fields.get('Zxid')),
    metrics: mergeMetrics(srvrMetrics(fields), metricsFrom(entries)),
    missingData,
  }
}

/** Values of mntr override those of srvr, except for the connection count: srvr's is used, minus the query's own. */
function mergeMetrics(srvr: Metrics, mntr: Metrics): Metrics {
  const metrics = new Map([...srvr, ...mntr])
  const connections = srvr.get('num_alive_connections')
  if (connections !== undefined) metrics.set('num_alive_connections', Math.max(0, connections - 1))
  return metrics
}

/** The server has too many connections, or is a ClickHouse Keeper that does not allow the commands. */
export class EmptyReply extends ZkopsError {}

const EMPTY_REPLY_MESSAGE =
  'closed the connection without a response: the port may require TLS, or this host has too many connections to it (maxClientCnxns)'

function noAnswerError(where: string, srvr: string): ZkopsError {
  if (isNotAllowed(srvr, 'srvr')) {
    return new ZkopsError('server.not-allowed', `cannot query ${where}: srvr and mntr are not in the whitelist`, {
      hint: 'Add srvr, mntr and conf to 4lw.commands.whitelist',
    })
  }
  const hint = 'Check that this is the client port of a ZooKeeper server.'
  if (srvr === '') return new EmptyReply('server.answer', `${where} ${EMPTY_REPLY_MESSAGE}`, { hint })
  return new ZkopsError('server.answer', `${where} sent an invalid response to srvr`, { hint })
}

/** These name the missing data in messages. `its` is the possessive that fits the sentence. */
const ZXID_DATA = ownData((its) => `${its} zxid`)
const ID_DATA = ownData((its) => `${its} id`)

const COMMAND_DATA: Readonly<Record<string, DataName>> = {
  srvr: ownData((its) => `${its} role, zxid and version`),
  mntr: ownData((its) => `${its} metrics beyond those of srvr`),
  conf: ownData((its) => `${its} limits and ${its} view of the membership`),
}

/** Reports a command that the whitelist blocks. Other failures are omitted, because no setting would fix them. */
export function notAllowed(reply: string | undefined, command: string): readonly MissingData[] {
  if (reply === undefined || !isNotAllowed(reply, command)) return []
  const why = `${command} is not in the whitelist`
  return [{ ...COMMAND_DATA[command]!, why, setting: `4lw.commands.whitelist=srvr,mntr,conf` }]
}
