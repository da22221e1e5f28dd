import { basename } from 'node:path'
import { javaHexLong } from '../support/bigint.ts'

/** Splits a name like Java's String.split, which drops trailing empty parts. */
export function nameParts(name: string): readonly string[] {
  return name.replace(/\.+$/, '').split('.')
}

/**
 * Parses the zxid in a file name as 3.6 and later do: split at dots, `log` or `snapshot`, then signed hexadecimal.
 * Anything after a second dot is ignored (3.4 and 3.5 require exactly two parts). Undefined for any other name.
 * Source: Util.getZxidFromName.
 */
export function zxidFromName(name: string, prefix: 'log' | 'snapshot'): bigint | undefined {
  const [first, hex] = name.split('.')
  return first === prefix && hex !== undefined ? javaHexLong(hex) : undefined
}

/** Whether a name has more than two parts, not counting a regular .gz or .snappy extension. */
export function isStrayName(name: string): boolean {
  const parts = name.split('.')
  return parts.length > 2 && !(parts.length === 3 && /^(gz|snappy)$/i.test(parts[2]!))
}

/**
 * Classifies a log name with more than two parts. A compressed backup is harmless except in a server's own directory,
 * where 3.6 and later read it as a log without decompressing it.
 */
export function strayKind(name: string, directory: string): false | 'copy' | 'compressed' {
  if (zxidFromName(name, 'log') === undefined) return false
  if (isStrayName(name)) return 'copy'
  return directory === 'version-2' && name.split('.').length > 2 ? 'compressed' : false
}

/** Whether the name is one that a server gives to a log, with no suffix after the zxid. */
export function isLiveLogName(file: string): boolean {
  return /^log\.[0-9a-f]+$/.test(basename(file))
}

/** Whether the name is that of a server's file other than a log or snapshot. */
export function isMemberFile(file: string): boolean {
  return /^(myid|initialize|zookeeper_server\.pid|updatingEpoch|(current|accepted)Epoch(\.tmp)?)$/.test(basename(file))
}

/** Recognizes a configuration by its extension, for arguments that may also be logs or snapshots of any name. */
export function isConfigName(file: string): boolean {
  return /\.(cfg|conf|properties)$/i.test(file)
}

/** The name of the log that begins with `zxid`. Source: Util.makeLogName. */
export function makeLogName(zxid: bigint): string {
  return `log.${BigInt.asUintN(64, zxid).toString(16)}`
}

/** The name of a snapshot begun at `zxid`. `ending` is the compression suffix. Source: Util.makeSnapshotName. */
export function makeSnapshotName(zxid: bigint, ending = ''): string {
  return `snapshot.${BigInt.asUintN(64, zxid).toString(16)}${ending}`
}

/** Directories that a file system creates by itself at the top of a new volume. */
export const VOLUME_ENTRIES: ReadonlySet<string> = new Set(['lost+found', '.snapshot', '.zfs'])
