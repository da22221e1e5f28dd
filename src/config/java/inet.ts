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

/** InetAddress.getByName; throws UnknownHostException. */
export function inetAddress(host: string, lookup: Lookup): { name: string | null; address: string } {
  if (host === '') return { name: 'localhost', address: '127.0.0.1' }
  const bracketed = host.startsWith('[')
  if (bracketed && (host.length < 3 || !host.endsWith(']'))) throw invalidLiteral(host)
  const text = bracketed ? host.slice(1, -1) : host
  const literal = parseLiteral(host, text)
  if (literal !== undefined) return { name: null, address: literal }

  const found = lookup(text)
  if ('error' in found) throw unknownHost(found.error)
  return { name: text, address: ipv6(found.address) ?? found.address }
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
  return { ...(attemptUnless(JavaError, () => inetAddress(host, lookup)) ?? { name: host, address: null }), port }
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

/** Parses an IPv4 literal of one to four decimal parts, of which the last fills the remaining bytes. */
export function ipv4(text: string): string | undefined {
  if (text.length > 15 || !/^\d+(\.\d+){0,3}$/.test(text)) return undefined
  const parts = text.split('.').map(Number)
  const last = parts.pop()!
  const remainingBytes = 4 - parts.length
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
  if (parts.length > 4 || !parts.every((part) => /^(0[xX][0-9a-fA-F]+|0[0-7]*|[1-9]\d*)$/.test(part))) return false
  const values = parts.map((part) => (/^0[0-7]/.test(part) ? Number.parseInt(part, 8) : Number(part)))
  const last = values.pop()!
  return values.every((value) => value <= 255) && last < 256 ** (4 - values.length)
}

/** Expands an IPv6 literal to eight groups, or to IPv4 if it is IPv4-mapped. The zone is dropped. */
export function ipv6(text: string): string | undefined {
  const plain = text.replace(/%.*$/, '')
  // Check for a colon first, because the regular expression of isIPv6 takes 5 ms to compile.
  if (!plain.includes(':') || !isIPv6(plain)) return undefined
  const dotted = /^(.*:)(\d+)\.(\d+)\.(\d+)\.(\d+)$/.exec(plain)
  const hex = (high: string, low: string) => (Number(high) * 256 + Number(low)).toString(16)
  const groups = dotted === null ? plain : `${dotted[1]}${hex(dotted[2]!, dotted[3]!)}:${hex(dotted[4]!, dotted[5]!)}`
  const [head = '', tail] = groups.split('::')
  const left = head === '' ? [] : head.split(':')
  const right = tail === undefined || tail === '' ? [] : tail.split(':')
  const words = [...left, ...Array<string>(8 - left.length - right.length).fill('0'), ...right].map((word) =>
    Number.parseInt(word, 16),
  )
  const isIpv4Mapped = words.slice(0, 5).every((word) => word === 0) && words[5] === 0xffff
  if (isIpv4Mapped) {
    return [words[6]! >> 8, words[6]! & 255, words[7]! >> 8, words[7]! & 255].join('.')
  }
  return words.map((word) => word.toString(16)).join(':')
}
