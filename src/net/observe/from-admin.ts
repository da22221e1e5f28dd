/*
 * Queries a member through its AdminServer: configuration (for its identity), monitor, server_stats, zabstate and
 * voting_view in parallel. The four-letter command conf follows, because only it reports the membership version.
 *
 * The port is often a guess (8080) and may be closed, so the other requests wait until the first has connected. It may
 * also belong to another server or program, so responses are used only if the id or the client port matches.
 */

import { ZkopsError } from '../../support/errors.ts'
import { hostPort } from '../../support/host-port.ts'
import { withTimeout } from '../../support/with-timeout.ts'
import { type AdminReply, adminCommand, overHttpOrHttps } from '../admin/admin-server.ts'
import { fourLetterCommand, isNotAllowed, NOT_SERVING } from '../admin/four-letter.ts'
import type { Endpoint } from '../exchange.ts'
import { RelayError } from '../transport.ts'
import { identityOf, isMember, wrongServerError } from './admin-identity.ts'
import {
  bodyOf,
  configurationSettings,
  metricsOfReplies,
  type Replies,
  stateOfReplies,
  statusOfReplies,
} from './admin-replies.ts'
import { notAllowed } from './from-four-letter.ts'
import { membershipOfConf, membershipOfVotingView, settingsOfConf } from './membership.ts'
import type { MemberResponse } from './model.ts'
import { clientEndpoint, exchangeOptions, orUndefined, type SourceContext } from './source.ts'

const MIN_FOUR_LETTER_WAIT_MS = 250

export async function fromAdmin(context: SourceContext): Promise<MemberResponse> {
  const started = performance.now()
  const { admin } = context.address
  if (admin === null) throw new ZkopsError('server.no-port', 'no AdminServer is configured')
  const queryWith = (tls: Endpoint['tls']) => queryAll({ ...admin, tls }, context)
  const replies = await overHttpOrHttps(context, queryWith)
  const identity = identityOf(replies.configuration, replies.zab)
  if (!isMember(context.address, identity)) throw wrongServerError(hostPort(admin), identity)
  const answerMs = performance.now() - started
  const state = stateOfReplies(replies)

  // Sending the four-letter commands last keeps them out of the connection count.
  const [conf, srvr] = await Promise.all([
    queryFourLetter('conf', context, answerMs),
    // Only srvr shows that a leader refuses clients (leaderServes=no).
    state === 'leading' ? queryFourLetter('srvr', context, answerMs) : undefined,
  ])
  const confText = conf ?? ''

  return {
    via: 'admin',
    state,
    ...(srvr?.startsWith(NOT_SERVING) ? { refusesClients: true } : {}),
    clientPortAnswered: /^clientPort=/m.test(confText) || isNotAllowed(confText, 'conf'),
    id: identity.id,
    ...statusOfReplies(replies),
    metrics: metricsOfReplies(replies),
    settings: new Map([...configurationSettings(bodyOf(replies.configuration)), ...settingsOfConf(confText)]),
    membership: membershipOfConf(confText) ?? membershipOfVotingView(bodyOf(replies.view).current_config),
    missingData: notAllowed(conf, 'conf'),
    answerMs,
  }
}

/** A release that lacks one of these commands responds with an error. */
const OTHER_COMMANDS = ['monitor', 'server_stats', 'zabstate', 'voting_view', 'environment', 'last_snapshot']

async function queryAll(endpoint: Endpoint, context: SourceContext): Promise<Replies> {
  let otherReplies: readonly Promise<AdminReply | undefined>[] | undefined
  const options = () => ({ ...exchangeOptions(context), onChallenge: context.admin?.auth })
  const queryOthers = () => {
    otherReplies ??= OTHER_COMMANDS.map((command) => adminCommand(endpoint, command, options()).catch(unlessRouteFault))
    return otherReplies
  }
  // A relay reports no local port, so its other queries wait until the first has shown that the server responds.
  const configuration = await adminCommand(endpoint, 'configuration', { ...options(), onLocalPort: queryOthers })
  const [monitor, stats, zab, view, environment, snapshot] = await Promise.all(queryOthers())
  return { configuration, monitor, stats, zab, view, environment, snapshot }
}

/** Ignores a failed command, but not a failed relay, because the member would then appear to have no role. */
function unlessRouteFault(error: unknown): undefined {
  if (error instanceof RelayError) throw error
}

/** Waits only twice as long as the AdminServer took, because a firewall may drop connections to the client port. */
function queryFourLetter(command: string, context: SourceContext, tookMs: number): Promise<string | undefined> {
  const endpoint = clientEndpoint(context)
  if (endpoint === null) return Promise.resolve(undefined)
  const reply = fourLetterCommand(context.address.host, endpoint.port, command, {
    ...exchangeOptions(context),
    tls: endpoint.tls,
  })
  return withTimeout(orUndefined(reply), Math.max(MIN_FOUR_LETTER_WAIT_MS, 2 * tookMs))
}
