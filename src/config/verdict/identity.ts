import { attempt } from '../../support/errors.ts'
import { isProblem } from '../files/problem.ts'
import { isAnyLocal, type SocketAddress, sameSocketAddress, socketAddressText } from '../java/inet.ts'
import { configError, illegalArgument, JavaError, javaPath, parseInt64 } from '../java/values.ts'

/** Parses an existing myid file. Like the server's parser, throws for anything but a bare number. */
export function readMyId(
  myid: { readonly line: string | null } | 'denied' | 'directory' | 'special',
  dataDir: string,
): bigint {
  if (isProblem(myid)) {
    const reason = myid === 'denied' ? 'Permission denied' : 'Is a directory'
    throw new JavaError('FileNotFoundException', `${javaPath(`${dataDir}/myid`)} (${reason})`)
  }
  const id = attempt(() => parseInt64(myid.line ?? ''))
  if (id === undefined) throw illegalArgument(`serverid ${myid.line} is not a number`)
  return id
}

/** setupClientPort and setupSecureClientPort: compares the static address with the one in the server's own entry. */
export function checkOwnClientAddress(
  kind: 'client' | 'secure client',
  id: bigint,
  staticAddress: SocketAddress,
  entryAddress: SocketAddress,
): void {
  const matches = isAnyLocal(staticAddress)
    ? staticAddress.port === entryAddress.port
    : sameSocketAddress(staticAddress, entryAddress)
  if (matches) return
  throw configError(
    `${kind} address for this server (id = ${id}) in static config file is ${socketAddressText(staticAddress)} is different from ${kind} address found in dynamic file: ${socketAddressText(entryAddress)}`,
  )
}

export class MissingMyidError extends JavaError {
  constructor(path: string) {
    super('IllegalArgumentException', `${path} file is missing`)
  }
}
