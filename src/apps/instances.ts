/*
 * The registration of a service instance.
 *
 *   Curator, Spring Cloud, Dubbo 3   SERVICE/ID with JSON data          JsonInstanceSerializer
 *   Dubbo                            INTERFACE/providers/ENCODED_URL    ZookeeperRegistry
 *
 * Payloads and URL parameters can contain credentials, so only the fields below are kept.
 */

import { attempt } from '../support/errors.ts'
import { unbracketed } from '../support/host-port.ts'
import { isRecord } from '../support/is-record.ts'
import type { Int } from '../support/json-types.ts'
import { dateOf } from './application.ts'
import { type Format, integerOrNull, jsonObject, stringOrNull } from './format.ts'

export interface Registration {
  /** @description For Dubbo, the provider's URL with its group and version as the only parameters. */
  readonly id: string
  readonly address: string | null
  readonly port: Int | null
  readonly sslPort: Int | null
  /**
   * @description Whether the instance is enabled; true if the registration does not specify it. False for a Spring
   * Cloud status other than UP.
   */
  readonly enabled: boolean
  /** @description Spring Cloud's status, such as UP or OUT_OF_SERVICE. */
  readonly status: string | null
  /** @description Curator's ServiceType, or the protocol of a Dubbo provider. */
  readonly type: string
  readonly registered: Date | null
}

export interface ParsedInstance {
  readonly service: string
  readonly recipe: string
  readonly registration: Registration
}

const SERVICE_TYPES: readonly unknown[] = ['DYNAMIC', 'DYNAMIC_SEQUENTIAL', 'STATIC', 'PERMANENT']

export const OPENING_BRACE = 0x7b

export const CURATOR_INSTANCE: Format<ParsedInstance> = {
  name: 'the JSON of a service instance',
  parse(bytes) {
    const json = bytes[0] === OPENING_BRACE ? jsonObject(bytes) : null
    if (json === null || typeof json.name !== 'string' || typeof json.id !== 'string') return null
    if (!SERVICE_TYPES.includes(json.serviceType) || !('registrationTimeUTC' in json)) return null
    const payloadClass = isRecord(json.payload) ? stringOrNull(json.payload['@class']) : null
    const status = parseSpringStatus(json.payload)
    return {
      service: json.name,
      recipe: recipeForPayloadClass(payloadClass ?? ''),
      registration: {
        id: json.id,
        address: stringOrNull(json.address),
        port: integerOrNull(json.port),
        sslPort: integerOrNull(json.sslPort),
        // Like Spring's load balancer, this ignores the case of the status, and treats a missing one as UP.
        enabled: json.enabled !== false && (status ?? 'UP').toUpperCase() === 'UP',
        status,
        type: json.serviceType as string,
        registered: dateOf(integerOrNull(json.registrationTimeUTC)),
      },
    }
  },
}

/** Returns null for a missing or blank status. */
function parseSpringStatus(payload: unknown): string | null {
  const status = isRecord(payload) && isRecord(payload.metadata) ? stringOrNull(payload.metadata.instance_status) : null
  return status?.trim() ? status : null
}

function recipeForPayloadClass(payloadClass: string): string {
  if (payloadClass.startsWith('org.springframework.cloud.')) return 'Spring Cloud'
  return payloadClass.includes('.dubbo.') ? 'Dubbo application' : 'Curator discovery'
}

export function isDubboUrl(name: string): boolean {
  return /^[a-z][\w+.-]*%3A%2F%2F/i.test(name)
}

/** `PROTOCOL://[CREDENTIALS@]HOST[:PORT][/PATH][?QUERY]`. All parts except the credentials are captured. */
const PROVIDER_URL = /^([a-z][\w+.-]*):\/\/(?:[^?]*@)?([^/?]*?)(?::(\d{1,5}))?(\/[^?]*)?(?:\?(.*))?$/is

/** Null if the name is not an encoded URL. */
export function parseProvider(name: string): Registration | null {
  const urlMatch = PROVIDER_URL.exec(decodeName(name))
  if (urlMatch === null) return null
  const [, protocol = '', host = '', port, path = '', query] = urlMatch
  const parameters = new URLSearchParams(query)
  const keptParameters = ['group', 'version']
    .filter((key) => parameters.has(key))
    .map((key) => `${key}=${parameters.get(key)}`)
  const keptQuery = keptParameters.length === 0 ? '' : `?${keptParameters.join('&')}`
  const authority = port === undefined ? host : `${host}:${port}`
  return {
    id: `${protocol}://${authority}${path}${keptQuery}`,
    address: unbracketed(host),
    port: port === undefined ? null : Number(port),
    sslPort: null,
    enabled: parameters.get('enabled') !== 'false' && parameters.get('disabled') !== 'true',
    status: null,
    type: protocol,
    registered: dateOf(integerOrNull(Number(parameters.get('timestamp')))),
  }
}

/** Returns a malformed name unchanged. */
export function decodeName(name: string): string {
  return attempt(() => decodeURIComponent(name)) ?? name
}
