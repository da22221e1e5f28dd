/* Installs self-contained programs from conda-forge into the user's cache. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { run } from '../cli/run.ts'

export function cachedProgram(name: string): string {
  return join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'zkops', name, 'bin', name)
}

/** Two test files may install at once, so each uses a directory and a package cache of its own, and then renames. */
export async function installProgram(name: string, spec: string): Promise<string> {
  const program = cachedProgram(name)
  if (existsSync(program)) return program
  mkdirSync(dirname(program), { recursive: true })
  const scratch = mkdtempSync(`${dirname(dirname(program))}-`)
  try {
    const prefix = join(scratch, 'env')
    const args = ['create', '-qy', '-p', prefix, '-c', 'conda-forge', spec]
    const { exitCode, stderr } = await run('micromamba', args, { env: { CONDA_PKGS_DIRS: join(scratch, 'packages') } })
    if (exitCode !== 0) throw new Error(`cannot install ${spec}:\n${stderr}`)
    renameSync(join(prefix, 'bin', name), program)
    return program
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}
