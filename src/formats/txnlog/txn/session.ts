/*
 * createSession => timeOut:int                                      CreateSessionTxn
 * closeSession  => [paths2Delete:vector<ustring>]                   CloseSessionTxn, 3.6+ (closeSessionTxn.enabled)
 *                  empty in 3.5 and earlier, or if disabled
 * error         => err:int                                          ErrorTxn
 *
 * The server uses its own settings to decide whether a closeSession has a list. Here the remaining length decides: the
 * rest of the payload is empty, a digest alone (12 bytes that start with version 2; two paths cannot fit in 12 bytes),
 * or a list followed by an optional digest.
 */
import type { JuteReader } from '../../jute/reader.ts'
import type { CloseSessionTxn } from '../types.ts'

export function readCloseSession(input: JuteReader): CloseSessionTxn {
  const count = input.count()
  const paths = count === null ? null : Array.from({ length: count }, () => input.buffer())
  return { kind: 'closeSession', paths, hasBody: true }
}

export const BARE_CLOSE_SESSION: CloseSessionTxn = { kind: 'closeSession', paths: null, hasBody: false }
