/* The rules of an inventory that its schema cannot express, such as unique ids and fields that require others. */

import { durationMs } from '../../support/duration.ts'
import { attemptUnless, ZkopsError } from '../../support/errors.ts'
import { isRecord } from '../../support/is-record.ts'
import { MAX_WAIT_DAYS, MAX_WAIT_MS } from '../../support/limits.ts'
import { parseAddress, parseConnect } from './connect.ts'
import type { INVENTORY_FINDINGS } from './findings.ts'
import type { YamlPath } from './yaml.ts'

export type InventoryCode = keyof typeof INVENTORY_FINDINGS

/** A YAML mapping whose fields may have any type, because these checks also run on an invalid inventory. */
type Raw = Readonly<Record<string, unknown>>

type SemanticProblem = readonly [code: InventoryCode, path: YamlPath, message: string]

/** Reports only problems that the schema does not cover. */
export function* semanticProblems(inventory: unknown): Generator<SemanticProblem> {
  const { ensembles, default: defaultName } = recordOrEmpty(inventory)
  const ensemblesByName = recordOrEmpty(ensembles)
  if (typeof defaultName === 'string' && !Object.hasOwn(ensemblesByName, defaultName)) {
    yield ['inventory.wrong-value', ['default'], `unknown ensemble ${defaultName}`]
  }
  for (const [name, ensemble] of Object.entries(ensemblesByName)) {
    yield* ensembleProblems(['ensembles', name], recordOrEmpty(ensemble))
  }
}

function* ensembleProblems(path: YamlPath, ensemble: Raw): Generator<SemanticProblem> {
  const { servers, connect, timeout, via } = ensemble
  if (servers === undefined && connect === undefined) {
    yield ['inventory.missing-field', path, 'servers or connect is missing']
  }
  if (typeof connect === 'string' && failsToParse(() => parseConnect(connect))) {
    yield ['inventory.wrong-value', [...path, 'connect'], 'expected host:port,…']
  }
  if (typeof timeout === 'string' && exceedsMaxWait(timeout)) {
    yield ['inventory.wrong-value', [...path, 'timeout'], `a timeout cannot exceed ${MAX_WAIT_DAYS} days`]
  }
  if (via === 'exec' && servers === undefined) yield ['inventory.missing-field', path, '"via: exec" requires servers']
  if (Array.isArray(servers)) yield* serverProblems([...path, 'servers'], servers, ensemble)
}

/** The schema reports a timeout of the wrong form, so only a well-formed one is checked here. */
function exceedsMaxWait(timeout: string): boolean {
  return /^[\d.]+(ms|s|m)$/.test(timeout) && (durationMs(timeout) ?? Infinity) > MAX_WAIT_MS
}

/** The third parameter is the ensemble, whose `via` and `exec` apply to each server that does not set its own. */
function* serverProblems(path: YamlPath, servers: readonly unknown[], { via, exec }: Raw): Generator<SemanticProblem> {
  const seenIds = new Set<unknown>()
  for (const [i, server] of servers.entries()) {
    const { id, addresses, ...serverFields } = recordOrEmpty(server)
    if ((serverFields.via ?? via) === 'exec' && (serverFields.exec ?? exec) === undefined) {
      yield ['inventory.missing-field', [...path, i], '"via: exec" requires exec']
    }
    if (seenIds.has(id)) yield ['inventory.duplicate-server', [...path, i], `duplicate server id ${id}`]
    if (id !== undefined) seenIds.add(id)
    if (Array.isArray(addresses)) yield* addressProblems([...path, i, 'addresses'], addresses)
  }
}

function* addressProblems(path: YamlPath, addresses: readonly unknown[]): Generator<SemanticProblem> {
  for (const [i, address] of addresses.entries()) {
    if (typeof address !== 'string' || isPeerAddress(address)) continue
    yield ['inventory.wrong-value', [...path, i], 'expected host:quorumPort:electionPort']
  }
}

function isPeerAddress(text: string): boolean {
  const [, host, quorumPort] = /^(.*):(\d+):\d+$/.exec(text) ?? []
  return host !== undefined && !failsToParse(() => parseAddress(`${host}:${quorumPort}`))
}

function failsToParse(parse: () => unknown): boolean {
  return attemptUnless(ZkopsError, parse) === undefined
}

function recordOrEmpty(value: unknown): Raw {
  return isRecord(value) ? value : {}
}
