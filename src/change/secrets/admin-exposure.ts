/*
 * Decides whether a change would let the AdminServer show a secret. Its command system_properties needs no login, and
 * prints every JVM flag and every key of zoo.cfg that the server passes on. Pure.
 */

import { needsCertificate, runsAdminServer } from '../../config/admin-server.ts'
import { isTrue } from '../../config/java/values.ts'
import type { Release } from '../../config/release.ts'
import { isSecretSetting } from '../../config/secret-settings.ts'
import { SUPER_DIGEST_KEY, superDigest } from '../../config/super-digest.ts'
import { hostKind } from '../../config/topology.ts'
import { attempt } from '../../support/errors.ts'

const PREFIX = 'zookeeper.'

export interface ServerState {
  /** The system properties by full name. */
  readonly properties: ReadonlyMap<string, string>
  readonly release: Release
}

export interface AdminLeak {
  /** Without the prefix `zookeeper.`, as in zoo.cfg. */
  readonly keys: readonly string[]
  /** The AdminServer listens on loopback. */
  readonly isLocal: boolean
}

export const settingIn = ({ properties }: ServerState, key: string): string | undefined => properties.get(PREFIX + key)

/**
 * The secrets that the AdminServer shows in the state `after`, and has not shown to the same readers `before`.
 * `credentials` are those of a digest login, as `user:password`.
 */
export function adminLeakOf(
  before: ServerState,
  after: ServerState,
  credentials: string | null,
): AdminLeak | undefined {
  const [oldReach, newReach] = [reachOf(before), reachOf(after)]
  if (newReach === 'nobody') return undefined
  const hasSameReaders = oldReach === 'network' || oldReach === newReach
  const keys = [...after.properties]
    .filter(([key, value]) => isSecretSetting({ key, value }))
    .filter(([key, value]) => !hasSameReaders || before.properties.get(key) !== value)
    .map(([key]) => (key.startsWith(PREFIX) ? key.slice(PREFIX.length) : key))
    .filter((key) => key !== SUPER_DIGEST_KEY || !hasUnguessableDigest(after, credentials))
  return keys.length === 0 ? undefined : { keys, isLocal: newReach === 'host' }
}

function reachOf(state: ServerState): 'nobody' | 'host' | 'network' {
  const { release } = state
  if (!runsAdminServer(settingIn(state, 'admin.enableServer'), release)) return 'nobody'
  if (release.minor >= 9 && needsCertificate((key) => isTrue(settingIn(state, key)))) return 'nobody'
  return hostKind(settingIn(state, 'admin.serverAddress') ?? '0.0.0.0') === 'loopback' ? 'host' : 'network'
}

/** A password that zkops generates has 32 characters. */
export const LONG_PASSWORD = 24
const MIN_DISTINCT_CHARACTERS = 8

/** A digest does not work as a login, so it helps a reader only to test guesses of the password. */
function hasUnguessableDigest(state: ServerState, credentials: string | null): boolean {
  if (credentials === null) return false
  const [user, ...parts] = credentials.split(':')
  const password = parts.join(':')
  if (password.length < LONG_PASSWORD || new Set(password).size < MIN_DISTINCT_CHARACTERS) return false
  // Older releases ignore digestAlg.
  const algorithms = ['SHA1', settingIn(state, 'DigestAuthenticationProvider.digestAlg')]
  const digest = settingIn(state, SUPER_DIGEST_KEY)
  return algorithms.some((algorithm) => attempt(() => superDigest(user!, password, algorithm)) === digest)
}
