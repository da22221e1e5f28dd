import {
  DEFAULT_RELEASE_LINE,
  KNOWN_RELEASES,
  newestOf,
  RELEASE_LINES,
  type ReleaseLine,
  releaseOf,
} from '../config/release.ts'
import { suggestionFor } from '../support/did-you-mean.ts'
import { ZkopsError } from '../support/errors.ts'
import { compareVersions, versionOf } from '../support/version.ts'

/** A Maven artifact, `group:name:version` with an optional `:classifier`. */
type Artifact = `${string}:${string}:${string}`

const jetty = (version: string, jackson: string): readonly Artifact[] => [
  `org.eclipse.jetty:jetty-server:${version}`,
  `org.eclipse.jetty:jetty-servlet:${version}`,
  `org.eclipse.jetty:jetty-client:${version}`,
  `com.fasterxml.jackson.core:jackson-databind:${jackson}`,
]
const metrics = (version: string): Artifact => `io.dropwizard.metrics:metrics-core:${version}`
const snappy = (version: string): Artifact => `org.xerial.snappy:snappy-java:${version}`
const cli = (version: string): Artifact => `commons-cli:commons-cli:${version}`
const RELOAD4J: Artifact = 'org.slf4j:slf4j-reload4j:1.7.36'

/**
 * Runtime dependencies that the published POM omits (scope provided, or logging): metrics, without which 3.6 and later
 * do not start, snappy for snapshots, Jetty and Jackson for the AdminServer, commons-cli for the tools, and a logger.
 */
export const EXTRA_ARTIFACTS: Readonly<Record<ReleaseLine, readonly Artifact[]>> = {
  '3.4': [],
  '3.5': [...jetty('9.4.46.v20220331', '2.13.3'), cli('1.2'), RELOAD4J],
  '3.6': [...jetty('9.4.49.v20220914', '2.13.4.2'), metrics('3.2.5'), snappy('1.1.8.4'), cli('1.2'), RELOAD4J],
  '3.7': [...jetty('9.4.52.v20230823', '2.15.2'), metrics('4.1.12.1'), snappy('1.1.10.5'), cli('1.4'), RELOAD4J],
  '3.8': [...jetty('9.4.58.v20250814', '2.15.2'), metrics('4.1.12.1'), snappy('1.1.10.5'), cli('1.5.0')],
  '3.9': [
    ...jetty('9.4.58.v20250814', '2.15.2'),
    metrics('4.1.12.1'),
    snappy('1.1.10.5'),
    cli('1.5.0'),
    'ch.qos.logback:logback-classic:1.3.15',
    // Early 3.9 releases declare older versions of these two, which make this logback version log nothing.
    'ch.qos.logback:logback-core:1.3.15',
    'org.slf4j:slf4j-api:2.0.13',
  ],
  '3.10': [
    'org.eclipse.jetty:jetty-server:12.1.12',
    'org.eclipse.jetty.ee10:jetty-ee10-servlet:12.1.12',
    'org.eclipse.jetty:jetty-client:12.1.12',
    'com.fasterxml.jackson.core:jackson-databind:2.22.3',
    metrics('4.1.12.1'),
    snappy('1.1.10.5'),
    cli('1.5.0'),
    // The POM of 3.10 marks the logger and Netty, which TLS needs, as optional.
    'ch.qos.logback:logback-classic:1.5.37',
    'io.netty:netty-handler:4.1.138.Final',
    'io.netty:netty-transport-native-epoll:4.1.138.Final:linux-x86_64',
    'io.netty:netty-tcnative-boringssl-static:2.0.84.Final',
  ],
}

/** Overrides the default release for release lines whose latest release has not been tested in a sandbox. */
const NEWEST_TESTED: Readonly<Partial<Record<ReleaseLine, string>>> = { '3.8': '3.8.6' }

const newestTestedOf = (line: ReleaseLine): string => NEWEST_TESTED[line] ?? newestOf(line)

export const DEFAULT_RELEASE = newestTestedOf(DEFAULT_RELEASE_LINE)

/** Resolves a release line to its newest tested release, and returns a release unchanged. Otherwise throws `usage`. */
export function resolveRelease(input: string): string {
  const version = versionOf(input)
  // A pre-release is a different artifact from the release with the same number.
  const requestedName = version?.prerelease === null ? version.name : input
  const release = releaseOf(requestedName)
  if (release?.name === requestedName) {
    return requestedName === release.line ? newestTestedOf(release.line) : requestedName
  }
  const testedReleases = RELEASE_LINES.map(newestTestedOf)
  throw new ZkopsError('usage', `unknown ZooKeeper release "${requestedName}": expected ${KNOWN_RELEASES}`, {
    hint: suggestionFor(requestedName, testedReleases) ?? `For example: ${testedReleases.join(', ')}.`,
  })
}

/** Returns the release line of a version, such as `3.8` for `3.8.6`. */
export function lineOf(version: string): string {
  return version.split('.', 2).join('.')
}

/** Whether `version` belongs to `line` or a later one. */
export function isAtLeast(version: string, line: string): boolean {
  return compareVersions(versionOf(version)!, versionOf(line)!) >= 0
}

export function artifactXml(artifact: Artifact): string {
  const [group, name, version, classifier] = artifact.split(':')
  const variant = classifier === undefined ? '' : `<classifier>${classifier}</classifier>`
  return `    <dependency><groupId>${group}</groupId><artifactId>${name}</artifactId><version>${version}</version>${variant}</dependency>`
}
