/* Sends edits to the server, together as one transaction or one by one. */
import type { MultiOp, Session } from '../../net/client/types.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Connection } from './connection.ts'
import { dataFromBase64, type Edit, writeCountOf } from './edits.ts'

function operationsOf(edit: Exclude<Edit, { op: 'setacl' }>, path: string): MultiOp | MultiOp[] {
  if (edit.op === 'delete') return { type: 'delete', path, version: edit.seen.version }
  const data = dataFromBase64(edit.data)
  if (edit.op === 'set') {
    return Array.from({ length: writeCountOf(edit) }, (_, i) => ({
      type: 'setData',
      path,
      data,
      version: edit.seen.version + i,
    }))
  }
  const mode = edit.type === 'container' ? 'container' : 'persistent'
  return { type: 'create', path, data, mode, acl: edit.acl, ttlMs: edit.ttlMs }
}

/** A failure here must not be mistaken for a failure of the preceding write. */
async function creationZxid(session: Session, path: string): Promise<string | null> {
  const stat = await session.exists(path).catch(() => null)
  return stat === null ? null : hex64(stat.czxid)
}

/** Applies one edit without a multi, whose overhead would push the largest values over the size limit. */
export async function sendOne(connection: Connection, edit: Edit): Promise<string | null> {
  if (writeCountOf(edit) > 1) return sendMulti(connection, [edit])
  const { session, real } = connection
  const path = real(edit.path)
  if (edit.op === 'setacl') {
    await session().setAcl(path, edit.acl, edit.seen.aversion)
  } else if (edit.op === 'delete') {
    await session().delete(path, edit.seen.version)
  } else if (edit.op === 'set') {
    const stat = await session().set(path, dataFromBase64(edit.data), edit.seen.version)
    return hex64(stat.mzxid)
  } else {
    const { acl, ttlMs, type } = edit
    await session().create(path, dataFromBase64(edit.data), type === 'container' ? type : 'persistent', { acl, ttlMs })
    return creationZxid(session(), path)
  }
  return null
}

/** Applies all edits or none. Returns the zxid of the transaction if it wrote values. A multi cannot set ACLs. */
export async function sendMulti({ session, real }: Connection, edits: readonly Edit[]): Promise<string | null> {
  const ops = edits.flatMap((edit) => (edit.op === 'setacl' ? [] : operationsOf(edit, real(edit.path))))
  const readZxid = (): Promise<string | null> | null =>
    ops[0]?.type === 'create' ? creationZxid(session(), ops[0].path) : null
  // Replies are ordered, so the read is pipelined. The native client writes in another session and may need a reread.
  const [results, createdZxid] = await Promise.all([session().multi(ops), readZxid()])
  const [firstResult] = results
  if (firstResult?.type === 'setData') return hex64(firstResult.stat.mzxid)
  return createdZxid ?? readZxid()
}
