/*
 * V8's code cache, which spares a run most of its parsing and compiling. The cache is executable code, so it is kept only
 * in a directory that no other user can write to. Without such a directory, everything works, but starts more slowly.
 */

// Importing a built-in module would evaluate all its getters.
const fs = process.getBuiltinModule('node:fs')

/** The directory of Node's own compile cache. */
const NAME = 'node-compile-cache'
const WRITABLE_BY_OTHERS = 0o022
const STICKY = 0o1000
const CHECKSUM_BYTES = 4

/** A directory of this user in `parent`, which is created if `create` is set. Undefined if none can be trusted. */
export function cacheDirectory(create: boolean, parent: string = process.env.TMPDIR || '/tmp'): string | undefined {
  const uid = process.geteuid?.()
  if (uid === undefined || process.env.NODE_DISABLE_COMPILE_CACHE) return undefined
  try {
    const { uid: owner, mode } = fs.statSync(parent)
    // Another user could replace the directory after it was checked.
    if ((owner !== 0 && owner !== uid) || (mode & WRITABLE_BY_OTHERS && !(mode & STICKY))) return undefined
    // The first name belongs to the user who took it first.
    return [`${parent}/${NAME}`, `${parent}/${NAME}-${uid}`].find((path) => {
      if (create && !fs.existsSync(path)) fs.mkdirSync(path, 0o700)
      const stats = fs.lstatSync(path, { throwIfNoEntry: false })
      return stats?.isDirectory() && stats.uid === uid && !(stats.mode & WRITABLE_BY_OTHERS)
    })
  } catch {
    return undefined
  }
}

export interface CachedScript {
  readonly exports: unknown
  /** Stores the functions that have been compiled so far, unless the script was loaded from a cache. Never throws. */
  saveCache(): void
}

/** Runs a script of scripts/bundle-health-check.mjs. Its first line is a comment with a hash of its content. */
export function loadScript(url: URL): CachedScript {
  const source = fs.readFileSync(url, 'utf8')
  const name = `zkops-${source.slice(2, source.indexOf('\n'))}-${process.version}-${process.arch}`
  const cachedData = readCache(name)
  const { Script } = process.getBuiltinModule('node:vm')
  const script = new Script(source, { filename: url.href, ...(cachedData && { cachedData }) })
  const module = { exports: {} }
  const require = process.getBuiltinModule('node:module').createRequire(url)
  script.runInThisContext()(module, require, url.href, (specifier: string) => import(specifier))
  return {
    exports: module.exports,
    saveCache: () => {
      if (cachedData === undefined || script.cachedDataRejected) writeCache(name, () => script.createCachedData())
    },
  }
}

function readCache(name: string): Buffer | undefined {
  const directory = cacheDirectory(false)
  try {
    if (directory === undefined) return undefined
    const file = fs.readFileSync(`${directory}/${name}`)
    const content = file.subarray(0, -CHECKSUM_BYTES)
    return withChecksum(content).equals(file) ? content : undefined
  } catch {
    return undefined
  }
}

/** V8 does not verify the content, and crashes if it is damaged. */
function withChecksum(content: Buffer): Buffer {
  const file = Buffer.concat([content], content.length + CHECKSUM_BYTES)
  file.writeUInt32BE(process.getBuiltinModule('node:zlib').crc32(content), content.length)
  return file
}

function writeCache(name: string, bytes: () => Buffer): void {
  const directory = cacheDirectory(true)
  if (directory === undefined) return
  const temporary = `${directory}/${name}.${process.pid}`
  try {
    try {
      fs.writeFileSync(temporary, withChecksum(bytes()), { mode: 0o600, flag: 'wx' })
      fs.renameSync(temporary, `${directory}/${name}`)
    } finally {
      fs.rmSync(temporary, { force: true })
    }
  } catch {
    // A full or read-only file system only leaves the next run without a cache.
  }
}
