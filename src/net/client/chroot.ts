import { checkPath } from '../../support/znode-path.ts'
import type { OnEvent, Session } from './types.ts'

/** A view of the session in which `root` is `/`. Errors name full paths. Throws `usage` for an invalid root. */
export function chrooted(session: Session, root: string): Session {
  checkPath(root)
  const addRoot = (path: string): string => {
    if (path === '/') return root
    // A relative path stays as it is, so that the client rejects it.
    return path.startsWith('/') ? root + path : path
  }
  const stripRoot = (path: string): string => path.slice(root.length) || '/'
  const events = (onEvent?: OnEvent): OnEvent | undefined =>
    onEvent && (({ type, path }) => onEvent({ type, path: stripRoot(path) }))
  const withFullPath = <T extends { readonly path: string }>(op: T): T => ({ ...op, path: addRoot(op.path) })
  return {
    ...session,
    get id() {
      return session.id
    },
    get readOnly() {
      return session.readOnly
    },
    create: async (path, ...rest) => stripRoot(await session.create(addRoot(path), ...rest)),
    get: (path) => session.get(addRoot(path)),
    read: (path, onEvent) => session.read(addRoot(path), events(onEvent)),
    exists: (path, onEvent) => session.exists(addRoot(path), events(onEvent)),
    children: (path, onEvent) => session.children(addRoot(path), events(onEvent)),
    acl: (path) => session.acl(addRoot(path)),
    set: (path, ...rest) => session.set(addRoot(path), ...rest),
    setAcl: (path, ...rest) => session.setAcl(addRoot(path), ...rest),
    delete: (path, version) => session.delete(addRoot(path), version),
    multi: async (ops) =>
      (await session.multi(ops.map(withFullPath))).map((result) =>
        'path' in result ? { ...result, path: stripRoot(result.path) } : result,
      ),
    multiRead: (ops) => session.multiRead(ops.map(withFullPath)),
    multiStat: (paths) => session.multiStat(paths.map(addRoot)),
    sync: (path) => session.sync(addRoot(path)),
  }
}
