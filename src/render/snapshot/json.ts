/*
 * A snapshot as JSON (`zkops schema snapshot dump`): one object per entry, with the fields in a fixed order. The stat
 * is printed in full, as it is stored.
 */

import type { PayloadDecoder } from '../../datadir/read/decode-payloads.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import {
  type NodeKind,
  type NodeStat,
  nodeAt,
  nodeKind,
  pathText,
  type SnapshotNode,
  ttlMs,
} from '../../formats/snapshot/node.ts'
import type { NodeChange } from '../../operations/snapshot/diff/compare.ts'
import type { NodeDumpBatch } from '../../operations/snapshot/dump.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Hex64, Int, IsoTime } from '../../support/json-types.ts'
import { jsonLine } from '../common/json.ts'
import type { AclJson, DataJson } from '../log/json-types.ts'
import { aclJson, dataJson, type TxnJsonOptions, timeText } from '../log/txn-json.ts'

export type StatJson = {
  czxid: Hex64
  mzxid: Hex64
  pzxid: Hex64
  ctime: IsoTime | null
  mtime: IsoTime | null
  version: Int
  /** @description The stored value, which counts only creations of children. */
  cversion: Int
  aversion: Int
  ephemeralOwner: Hex64
}

export type NodeAclJson = {
  /** @description Null if the files do not define the ACL; see aclRef. */
  acl: AclJson
  aclRef?: Int
}

type NodeFieldsJson = DataJson & NodeAclJson & { type: NodeKind; ttlMs?: Int; stat: StatJson }

export type SnapshotLine =
  | { kind: 'header'; version: Int; dbId: Hex64 }
  | { kind: 'session'; id: Hex64; timeoutMs: Int }
  | ({ kind: 'node'; path: string } & NodeFieldsJson)
  | { kind: 'digest'; zxid: Hex64; version: Int; value: Hex64 }
  | { kind: 'lastZxid'; zxid: Hex64 }

export interface ChangeLine {
  change: NodeChange['change']
  path: string
  /** @description The fields that differ in a changed znode. */
  fields: NodeChange['fields']
  /** @description Null for an added znode. */
  before: NodeFieldsJson | null
  /** @description Null for a removed znode. */
  after: NodeFieldsJson | null
}

export function nodeJson(batch: NodeDumpBatch, row: number, options: TxnJsonOptions): SnapshotLine {
  const node = nodeAt(batch, row)
  return { kind: 'node', path: pathText(node.path), ...nodeFields(node, batch.acls, options, batch.decode) }
}

/** Returns all fields of a znode except its path. */
export function nodeFields(
  { path, data, aclRef, stat }: SnapshotNode,
  acls: AclTable,
  options: TxnJsonOptions,
  decode?: PayloadDecoder,
): NodeFieldsJson {
  const kind = nodeKind(stat.ephemeralOwner)
  return {
    ...dataJson({ path, data }, { ...options, decode }),
    ...nodeAclJson(acls, aclRef),
    type: kind,
    ...(kind === 'ttl' ? { ttlMs: ttlMs(stat.ephemeralOwner) } : {}),
    stat: statJson(stat),
  }
}

/** Returns the `acl` field, plus `aclRef` if the snapshot does not define the ACL. */
export function nodeAclJson(acls: AclTable, aclRef: bigint): NodeAclJson {
  const list = acls.list(aclRef)
  return list === undefined ? { acl: null, aclRef: Number(aclRef) } : { acl: aclJson(list) }
}

/** `{"acl":…}` without its braces and after a comma, for the kernels to insert into a line. */
export function nodeAclFields(acls: AclTable, ref: bigint): string {
  return `,${jsonLine(nodeAclJson(acls, ref)).slice('{'.length, -'}\n'.length)}`
}

function statJson(stat: NodeStat): StatJson {
  return {
    czxid: hex64(stat.czxid),
    mzxid: hex64(stat.mzxid),
    pzxid: hex64(stat.pzxid),
    ctime: timeText(stat.ctimeMs),
    mtime: timeText(stat.mtimeMs),
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: hex64(stat.ephemeralOwner),
  }
}
