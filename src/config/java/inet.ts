/*
 * The parts of java.net.InetAddress and InetSocketAddress that the parser needs. Literals are parsed here. The caller
 * resolves names, and prefers the first IPv4 address as Java does.
 */
import { isIPv6 } from 'node:net'
import { attemptUnless } from '../../support/errors.ts'
import { illegalArgument, JavaError } from './values.ts'

/** The result of a lookup: an address literal or an error message. */
export type Resolved = { readonly address: string } | { readonly error: string }

export interface SocketAddress {
  /** The original host name, or null for a literal. */
  readonly name: string | null
  /** IPv4 dotted, IPv6 in eight groups; null when unresolved. */
  readonly address: string | null
  readonly port: number
}

type Lookup = (host: string) => Resolved

const IPV4_BYTES = 4
const MAX_IPV4_LENGTH = '255.255.255.255'.length
const IPV6_GROUPS = 8
const IPV4_MAPPED_PREFIX = [0, 0, 0, 0, 0, 0xffff]
const HEX_OCTAL_OR_DECIMAL = /^(0[xX][0-9a-fA-F]+|0[0-7]*|[1-9]\d*)$/

/** InetAddress.getByName; throws UnknownHostException. */
export function inetAddress(host: string, lookup: Lookup): { name: string | null; address: string } {
  if (host === '') return { name: 'localhost', address: '127.0.0.1' }
  const isBracketed = host.startsWith('[')
  if (isBracketed && (host.length < 3 || !host.endsWith(']'))) throw invalidLiteral(host)
  const text = isBracketed ? host.slice(1, -1) : host
  const literal = parseLiteral(host, text)
  if (literal !== undefined) return { name: null, address: literal }

  const resolution = lookup(text)
  if ('error' in resolution) throw unknownHost(resolution.error)
  return { name: text, address: ipv6(resolution.address) ?? resolution.address }
}

/** `text` is `host` without its brackets. Returns undefined for a name, which has to be looked up. */
function parseLiteral(host: string, text: string): string | undefined {
  const mayBeLiteral = /^[0-9a-fA-F:]/.test(text)
  const v4 = ipv4(text)
  const cannotBeIpv6 = !mayBeLiteral || v4 !== undefined
  if (host.startsWith('[') && cannotBeIpv6) throw invalidLiteral(host)
  if (!mayBeLiteral) return undefined
  if (v4 !== undefined) return v4
  if (isAmbiguous(text)) throw unknownHost(text)

  const v6 = ipv6(text)
  if (v6 === undefined && text.includes(':')) throw invalidLiteral(host)
  return v6
}

function invalidLiteral(host: string): JavaError {
  return unknownHost(`${host}: invalid IPv6 address literal`)
}

/** new InetSocketAddress(host, port): a name that is not found stays unresolved. */
export function socketAddress(host: string, port: number, lookup: Lookup): SocketAddress {
  checkPort(port)
  const resolvedHost = attemptUnless(JavaError, () => inetAddress(host, lookup))
  return resolvedHost === undefined ? { name: host, address: null, port } : { ...resolvedHost, port }
}

/** new InetSocketAddress(port): every interface. */
export function anySocketAddress(port: number): SocketAddress {
  checkPort(port)
  return { name: '0.0.0.0', address: '0.0.0.0', port }
}

export function checkPort(port: number): void {
  if (port < 0 || port > 65_535) throw illegalArgument(`port out of range:${port}`)
}

export function isAnyLocal({ address }: SocketAddress): boolean {
  return address === '0.0.0.0' || address === '0:0:0:0:0:0:0:0'
}

export function isLoopback(address: string): boolean {
  return address.startsWith('127.') || address === '0:0:0:0:0:0:0:1'
}

export function sameSocketAddress(a: SocketAddress, b: SocketAddress): boolean {
  if (a.port !== b.port) return false
  if (a.address === null || b.address === null) {
    return a.address === b.address && a.name?.toLowerCase() === b.name?.toLowerCase()
  }
  return a.address === b.address
}

/** InetSocketAddress.toString of Java 14 and later. */
export function socketAddressText({ name, address, port }: SocketAddress): string {
  if (address === null) return `${name}/<unresolved>:${port}`
  return `${name ?? ''}/${address.includes(':') ? `[${address}]` : address}:${port}`
}

function unknownHost(message: string): JavaError {
  return new JavaError('UnknownHostException', message)
}

/**
 * Parses an IPv4 literal of one to four decimal parts, of which the last fills the remaining bytes. For example,
 * `127.1` is 127.0.0.1, and `10.258` is 10.0.1.2.
 */
export function ipv4(text: string): string | undefined {
  if (text.length > MAX_IPV4_LENGTH || !/^\d+(\.\d+){0,3}$/.test(text)) return undefined
  const parts = text.split('.').map(Number)
  const last = parts.pop()!
  const remainingBytes = IPV4_BYTES - parts.length
  if (parts.some((part) => part > 255) || last >= 256 ** remainingBytes) return undefined
  const bytes = Array.from(
    { length: remainingBytes },
    (_, i) => Math.floor(last / 256 ** (remainingBytes - 1 - i)) % 256,
  )
  return [...parts, ...bytes].join('.')
}

/** Detects octal and hexadecimal parts, which other programs accept but Java 17.0.5 and later reject. */
function isAmbiguous(text: string): boolean {
  const parts = text.split('.')
  if (parts.length > IPV4_BYTES || !parts.every((part) => HEX_OCTAL_OR_DECIMAL.test(part))) return false
  const values = parts.map((part) => (/^0[0-7]/.test(part) ? Number.parseInt(part, 8) : Number(part)))
  const last = values.pop()!
  // Numbers outside the ranges of `ipv4` are not an address in any notation, so the text is looked up as a name.
  return values.every((value) => value <= 255) && last < 256 ** (IPV4_BYTES - values.length)
}

/** Expands an IPv6 literal to eight groups, or to IPv4 if it is IPv4-mapped. The zone is dropped. */
export function ipv6(text: string): string | undefined {
  const literal = text.replace(/%.*$/, '')
  // Check for a colon first, because the regular expression of isIPv6 takes 5 ms to compile.
  if (!literal.includes(':') || !isIPv6(literal)) return undefined

  const groups = ipv6Groups(literal)
  const isIpv4Mapped = IPV4_MAPPED_PREFIX.every((group, i) => groups[i] === group)
  if (!isIpv4Mapped) return groups.map((group) => group.toString(16)).join(':')
  const ipv4Bytes = groups.slice(IPV4_MAPPED_PREFIX.length).flatMap((group) => [group >> 8, group & 0xff])
  return ipv4Bytes.join('.')
}

/** The eight 16-bit groups of a valid literal. */
function ipv6Groups(literal: string): readonly number[] {
  const parseGroups = (text: string) => (text === '' ? [] : text.split(':').map((group) => Number.parseInt(group, 16)))
  const [head = [], tail = []] = withoutDottedSuffix(literal).split('::').map(parseGroups)
  const omittedZeros = Array<number>(IPV6_GROUPS - head.length - tail.length).fill(0)
  return [...head, ...omittedZeros, ...tail]
}

/** Rewrites `::ffff:10.0.0.1` as `::ffff:a00:1`. */
function withoutDottedSuffix(literal: string): string {
  const match = /^(.*:)(\d+)\.(\d+)\.(\d+)\.(\d+)$/.exec(literal)
  if (match === null) return literal
  const [, prefix, ...bytes] = match
  const groupAt = (i: number) => (Number(bytes[i]) * 256 + Number(bytes[i + 1])).toString(16)
  return `${prefix}${groupAt(0)}:${groupAt(2)}`
}
