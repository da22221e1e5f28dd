/* The libraries of the distribution. A newer compiler may put its own in front of them, which other machines lack. */
import { execFileSync } from 'node:child_process'

export function systemLibraryDirectory(): string {
  const multiarch = execFileSync('dpkg-architecture', ['-qDEB_HOST_MULTIARCH'], { encoding: 'utf8', stdio: 'pipe' })
  return `/usr/lib/${multiarch.trim()}`
}
