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
  const started = performance.now()
  const endpoint = clientEndpoint(context)
  if (endpoint === null) throw noClientPort(context)
  const { host } = context.address
  const send = (command: string) =>
    fourLetterCommand(host, endpoint.port, command, { ...exchangeOptions(context), tls: endpoint.tls })

  // Sending srvr alone keeps the other two queries out of its connection count.
  let srvr = await send('srvr')
  const [mntr = '', conf = ''] = await Promise.all([orUndefined(send('mntr')), orUndefined(send('conf'))])
  if (isKeeperReply(srvr) || isKeeperReply(mntr)) {
    const stat = srvr === '' ? await orUndefined(send('stat')) : undefined
    const answer = parseKeeperResponses(stat || srvr, mntr, conf)
    if (answer !== undefined) return { ...answer, answerMs: performance.now() - started }
  }

  // A member closes all connections whenever it fails to join a leader.
  if (srvr === '' && (mntr || conf)) srvr = (await orUndefined(send('srvr'))) ?? ''
  const answer = parseResponses(srvr, mntr, conf)
  if (answer === undefined) throw noAnswer(hostPort({ host, port: endpoint.port }), srvr)
  return { ...answer, answerMs: performance.now() - started }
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
  const looking = isKeeperLooking(srvr || mntr)
  const state = looking ? 'looking' : stateFrom(fields.get('Mode') ?? entries.get('server_state'))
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

/** The connection count comes from srvr, minus the query's own connection. */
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

function noAnswer(where: string, srvr: string): ZkopsError {
  if (isNotAllowed(srvr, 'srvr')) {
    return new ZkopsError('server.not-allowed', `cannot query ${where}: srvr and mntr are not in the whitelist`, {
      hint: 'Add srvr, mntr and conf to 4lw.commands.whitelist',
    })
  }
  const hint = 'Check that this is the client port of a ZooKeeper server.'
  if (srvr === '') return new EmptyReply('server.answer', `${where} ${EMPTY_REPLY_MESSAGE}`, { hint })
  return new ZkopsError('server.answer', `${where} sent an invalid response to srvr`, { hint })
}

const ZXID_DATA = ownData((its) => `${its} zxid`)
const ID_DATA = ownData((its) => `${its} id`)

const COMMAND_DATA: Readonly<Record<string, DataName>> = {
  srvr: ownData((its) => `${its} role, zxid and version`),
  mntr: ownData((its) => `${its} metrics beyond those of srvr`),
  conf: ownData((its) => `${its} limits and ${its} view of the membership`),
}

/** Reports a command that the whitelist blocks. Other failures are omitted, because no setting would fix them. */
export function notAllowed(answer: string | undefined, command: string): readonly MissingData[] {
  if (answer === undefined || !isNotAllowed(answer, command)) return []
  const why = `${command} is not in the whitelist`
  return [{ ...COMMAND_DATA[command]!, why, setting: `4lw.commands.whitelist=srvr,mntr,conf` }]
}
