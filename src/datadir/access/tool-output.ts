const TIMEOUT_MS = 5000

/** Runs a system tool for a fact that Node cannot read. Undefined if it fails. Few runs need one, so the module loads late. */
export function toolOutput(program: string, ...args: readonly string[]): string | undefined {
  const { spawnSync } = process.getBuiltinModule('node:child_process')
  const env = { ...process.env, LC_ALL: 'C' }
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8', timeout: TIMEOUT_MS, env })
  return status === 0 ? stdout : undefined
}
