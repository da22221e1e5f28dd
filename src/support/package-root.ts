import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Returns the package directory: the nearest ancestor with oclif.manifest.json, from both src/ and dist/. */
export function packageRoot(): string {
  let directory = dirname(fileURLToPath(import.meta.url))
  while (!existsSync(join(directory, 'oclif.manifest.json')) && directory !== dirname(directory)) {
    directory = dirname(directory)
  }
  return directory
}
