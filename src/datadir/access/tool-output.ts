const TIMEOUT_MS = 5000

/** Runs a system tool for a fact that Node cannot read. Undefined if it fails. Most commands need none, so the module loads late. */
export function toolOutput(program: string, args: readonly string[], timeout = TIMEOUT_MS): string | undefined {
  const { spawnSync } = process.getBuiltinModule('node:child_process')
  const env = { ...process.env, LC_ALL: 'C' }
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8', timeout, env })
  return status === 0 ? stdout : undefined
}
