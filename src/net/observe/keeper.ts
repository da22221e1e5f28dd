/*
 * Support for ClickHouse Keeper, which implements ZooKeeper's client protocol and some four-letter commands on Raft.
 *
 *   srvr, stat       ClickHouse Keeper version: v25.8.4.13-lts-HASH; old releases print a decimal Zxid and `Sent :`
 *   mntr             zk_version starts with `v`
 *   conf             its own keys, such as server_id
 *   /keeper/config   server.1=host:9234;participant;1
 *
 * It closes the connection without a reply if a command is not allowed. Its zxids have no epoch, and its session ids do
 * not contain the server id. Source: src/Coordination/FourLetterCommand.cpp and RaftServerConfig.h in ClickHouse.
 */

import { ZkopsError } from '../../support/errors.ts'
import { type Membership, membershipOf } from './membership.ts'
import { addressKey, type DataName, type MissingData, type ObservedMember } from './model.ts'

export const KEEPER = 'ClickHouse Keeper'
export const KEEPER_ROOT = '/keeper'

const NOT_SERVING = 'This instance is not currently serving requests'

export const isKeeperReply = (reply: string): boolean =>
  reply.startsWith(`${KEEPER} version: `) || reply.startsWith(NOT_SERVING) || /^zk_version\tv\d+\.\d+/.test(reply)

/** Whether Keeper reports that it is not serving, which corresponds to ZooKeeper's state `looking`. */
export const isKeeperLooking = (reply: string): boolean => reply.startsWith(NOT_SERVING)

export const isKeeper = ({ answer }: Pick<ObservedMember, 'answer'>): boolean => answer?.product === KEEPER

/** Extracts `25.8.4.13` from `v25.8.4.13-lts-HASH`. */
export const keeperVersion = (text: string | undefined): string | null =>
  /^v?(\d+(?:\.\d+)+)/.exec(text ?? '')?.[1] ?? null

export function keeperZxid(text: string | undefined): bigint | null {
  return /^(0x[0-9a-f]{1,16}|\d{1,19})$/i.test(text ?? '') ? BigInt(text!) : null
}

/**
 * Parses /keeper/config by converting its lines to ZooKeeper's syntax. Keeper has one port for its peers. The election
 * port of the result is a placeholder.
 */
export function keeperMembership(text: string): Membership | null {
  const lines = text.split('\n').flatMap((line) => {
    const [, keyAndHost, port, keeperRole] = /^(server\.\d+=[^;]+):(\d+)(?:;(\w+))?/.exec(line.trim()) ?? []
    const zookeeperRole = keeperRole === 'learner' ? 'observer' : 'participant'
    // The placeholder must differ from the quorum port.
    const electionPort = port === '1' ? 2 : 1
    return keyAndHost === undefined ? [] : `${keyAndHost}:${port}:${electionPort}:${zookeeperRole}`
  })
  return membershipOf(lines, 'config-znode')
}

/** Describes data that is missing because Keeper did not answer `commands`, and the setting that allows them. */
export function notInAllowList(data: DataName, commands: string): MissingData {
  const setting = 'keeper_server.four_letter_word_allow_list'
  const remedy = `Add srvr, mntr and conf to ${setting} (four_letter_word_white_list in old releases).`
  return { ...data, why: `${KEEPER} did not answer ${commands}`, setting, remedy }
}

/** Throws `refused.keeper` if one of the members is a Keeper. */
export function refuseKeeper(members: readonly ObservedMember[]): void {
  const keeper = members.find(isKeeper)
  if (keeper === undefined) return
  const { version } = keeper.answer!
  const productName = version == null ? KEEPER : `${KEEPER} ${version}`
  const message = `this command supports only Apache ZooKeeper, and ${addressKey(keeper.address)} is ${productName}`
  throw new ZkopsError('refused.keeper', message, {
    hint: 'No changes were made. Use clickhouse-keeper-client, or see "zkops help live" for the commands that apply.',
  })
}
