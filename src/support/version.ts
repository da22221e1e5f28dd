/** A version number from user input or from a server. */
export interface Version {
  /** The numbers alone, such as `3.8.4` or `3.8`. */
  readonly name: string
  readonly major: number
  readonly minor: number
  /** Null for a whole release line, such as `3.8`. */
  readonly patch: number | null
  /** The pre-release label, such as `SNAPSHOT` or `beta`. Commit hashes and vendor suffixes are dropped. */
  readonly prerelease: string | null
}

/** Captures major, minor, patch and suffix. Further numbers and the build date of `srvr` are ignored. */
const VERSION = /^v?(\d{1,3})\.(\d{1,3})(?:\.(\d{1,4})(?:\.\d+)*)?([-+_~][\w.+~${}-]+)?(?:,\s*built on .*)?$/i
/** The prefix in a `srvr` response, a server log, an image tag or the name of a distribution. */
const PRODUCT = /^(?:apache[- ])?zookeeper(?:[ .]version)?[-:= ]\s*/i
const WILDCARD_PATCH = /^(v?\d+\.\d+)\.[x*]$/i
const PRERELEASE = /^-(alpha|beta|rc\d*|SNAPSHOT)(?![a-z])/i

/** Parses `3.8`, `3.8.x`, `v3.8.4`, `3.10.0-SNAPSHOT`, `3.4.5-cdh5.7.0` or the version in a `srvr` response. */
export function versionOf(text: string): Version | undefined {
  const versionText = text.trim().replace(PRODUCT, '').replace(WILDCARD_PATCH, '$1')
  const match = VERSION.exec(versionText)
  if (match === null) return undefined
  const major = Number(match[1])
  const minor = Number(match[2])
  const patch = match[3] === undefined ? null : Number(match[3])
  const suffix = match[4] ?? ''
  // "3.8-3.9" is a range, not a release line with a suffix.
  if (patch === null && /^.\d/.test(suffix)) return undefined
  const name = patch === null ? `${major}.${minor}` : `${major}.${minor}.${patch}`
  return { name, major, minor, patch, prerelease: PRERELEASE.exec(suffix)?.[1] ?? null }
}

/** Negative if `a` is older. A release line equals each of its releases, and labels are ignored. */
export function compareVersions(a: Version, b: Version): number {
  if (a.major !== b.major) return a.major - b.major
  if (a.minor !== b.minor) return a.minor - b.minor
  if (a.patch === null || b.patch === null) return 0
  return a.patch - b.patch
}
