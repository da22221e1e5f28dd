/*
 * Finds out what a server allows, without changing a znode. A probe is a read, or a write that is built to fail after
 * the check in question, so its error code gives the answer. Permissions are probed once for each ACL.
 */

import { PERM } from '../../formats/txnlog/perms.ts'
import { isTransient } from '../../net/client/errors.ts'
import type { MultiOp, Session } from '../../net/client/types.ts'
import { isKind } from '../../support/errors.ts'
import { childPath } from '../../support/znode-path.ts'
import type { Connection } from './connection.ts'
import type { Acl, Content } from './model.ts'

export type Action = 'read' | 'write' | 'create' | 'delete' | 'admin'

/** Makes a probe fail its version check. A znode reaches this version only after four billion writes. */
const WRONG_VERSION = -2

/** For each action, a request that needs its permission and changes nothing. The path includes the chroot. */
const REQUESTS: Record<Action, (session: Session, path: string) => Promise<unknown>> = {
  read: (session, path) => session.get(path),
  write: (session, path) => session.set(path, null, WRONG_VERSION),
  create: (session, path) => createTwice(session, path),
  delete: (session, path) => session.delete(path, WRONG_VERSION),
  admin: (session, path) => session.setAcl(path, [{ perms: PERM.read, scheme: 'world', id: 'anyone' }], WRONG_VERSION),
}

export class ServerProbes {
  readonly #connection: Connection
  readonly #answers = new Map<string, boolean>()

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** `aclKey` identifies the ACL that decides. */
  allows(action: Action, path: string, aclKey: string): Promise<boolean> {
    return this.#probe(`${action} ${aclKey}`, ['server.no-auth'], (session) =>
      REQUESTS[action](session, this.#connection.real(path)),
    )
  }

  allowsChildren(path: string, acl: readonly Acl[]): Promise<boolean> {
    return this.#probe(`children ${JSON.stringify(acl)}`, ['server.no-auth'], (session) => {
      const child = this.#connection.real(childPath(path, 'zkops-probe'))
      return session.multi([
        { type: 'create', path: child, data: null },
        { type: 'delete', path: child, version: WRONG_VERSION },
      ])
    })
  }

  hasConfigZnode(): Promise<boolean> {
    return this.#probe('config', ['server.no-node'], (session) => session.get('/zookeeper/config'))
  }

  supportsTtl(path: string, ttlMs: Content['ttlMs']): Promise<boolean> {
    return this.#probe('ttl', ['server.unimplemented', 'server.bad-arguments'], (session) =>
      createTwice(session, this.#connection.real(path), { ttlMs }),
    )
  }

  acceptsAcl(path: string, acl: readonly Acl[]): Promise<boolean> {
    return this.#probe(`acl ${JSON.stringify(acl)}`, ['server.invalid-acl'], (session) =>
      session.setAcl(this.#connection.real(path), acl, WRONG_VERSION),
    )
  }

  /** Returns false if the request fails with one of `denialCodes`. The answer is cached under `key`. */
  async #probe(
    key: string,
    denialCodes: readonly string[],
    request: (session: Session) => Promise<unknown>,
  ): Promise<boolean> {
    const cachedAnswer = this.#answers.get(key)
    if (cachedAnswer !== undefined) return cachedAnswer
    // The code is undefined if the request has succeeded.
    const code = await this.#connection.read((session) => request(session).then(() => undefined, serverCodeOrThrow))
    // The result for a znode that was deleted in the meantime does not apply to others with the same ACL.
    const isInconclusive = code === 'server.no-node' && denialCodes.includes('server.no-auth')
    const isAllowed = code === undefined || !denialCodes.includes(code)
    if (!isInconclusive) this.#answers.set(key, isAllowed)
    return isAllowed
  }
}

/** The second create always fails, so the multi leaves nothing behind. */
function createTwice(session: Session, path: string, options: object = {}): Promise<unknown> {
  const op: MultiOp = { type: 'create', path, data: null, ...options }
  return session.multi([op, op])
}

function serverCodeOrThrow(error: unknown): string {
  if (isTransient(error) || !isKind(error as unknown, 'server')) throw error
  return (error as { code: string }).code
}
