import type { ClientName } from '../../../src/net/client/session.ts'

/** The zookeeper package does not compile with Node 26 and later. With earlier releases, the tests require it. */
export const HAS_NATIVE_CLIENT = Number.parseInt(process.versions.node, 10) < 26

export const CLIENTS: readonly ClientName[] = HAS_NATIVE_CLIENT ? ['builtin', 'native'] : ['builtin']

/** The client that the canary uses. */
export const PREFERRED_CLIENT: ClientName = CLIENTS.at(-1)!
