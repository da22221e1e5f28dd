/* Class data sharing for the JVMs of the tests. An archive saves a third of the CPU time of a server's start. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { RELEASE_LINES } from '../../../src/config/release.ts'
import { down, stop, up } from '../../../src/sandbox/ensemble.ts'
import type { Installation } from '../../../src/sandbox/locate.ts'
import { findJava } from '../../../src/sandbox/programs.ts'
import { resolveRelease } from '../../../src/sandbox/releases.ts'
import { findSandbox } from '../../../src/sandbox/state.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { ROOT } from '../cli/run.ts'

const CACHE = join(ROOT, 'node_modules/.cache/zkops/class-archives')
/** Java 11 and older have no dynamic archives. */
const IF_SUPPORTED = '-XX:+IgnoreUnrecognizedVMOptions'
/** Most of the code that starts a server never runs again, so compiling it is wasted. */
const COMPILE_LATE = '-XX:CompileThresholdScaling=5'

/**
 * Returns the JVM flags that use the archive of a release, which is recorded on first use. The class path must start with
 * the jars of that release; otherwise the JVM ignores the archive.
 */
export async function classArchiveFlags(installation: Installation): Promise<readonly string[]> {
  // Other patch releases run too rarely to repay the recording.
  if (!RELEASE_LINES.map(resolveRelease).includes(installation.version)) return []
  const inputs = [realpathSync(findJava()), installation.location].map((path) => `${path} ${statSync(path).mtimeMs}`)
  const key = createHash('sha256').update(inputs.join('\n')).digest('hex').slice(0, 16)
  const archive = join(CACHE, `${installation.version}-${key}.jsa`)
  if (!existsSync(archive)) await record(installation, archive)
  return existsSync(archive) ? [`-XX:SharedArchiveFile=${archive}`, '-Xlog:cds*=off', COMPILE_LATE] : []
}

/** Adds the quick compiler, because the optimizing one costs a short-lived JVM more CPU time than it saves. */
export async function quickStartFlags(installation: Installation): Promise<readonly string[]> {
  return ['-XX:TieredStopAtLevel=1', ...(await classArchiveFlags(installation))]
}

/** Runs a one-member ensemble, whose JVM writes the classes that it has loaded when it exits. */
async function record(installation: Installation, archive: string): Promise<void> {
  mkdirSync(CACHE, { recursive: true })
  const work = mkdtempSync(join(CACHE, 'recording-'))
  const [name, written] = [basename(work), join(work, 'classes.jsa')]
  await up({
    installation,
    name,
    dir: join(work, 'sandbox'),
    members: 1,
    observers: 0,
    standalone: false,
    properties: [],
    jvmFlags: [IF_SUPPORTED, `-XX:ArchiveClassesAtExit=${written}`],
    timeoutMs: 120_000,
    progress: noProgress,
  })
  const spec = await findSandbox(name)
  await stop(spec, [1])
  await down(spec, { keepData: false })
  if (existsSync(written)) renameSync(written, archive)
  rmSync(work, { recursive: true })
}
