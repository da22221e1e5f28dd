import { fstatSync } from 'node:fs'

/** Whether standard output and standard error have the same reader, as after 2>&1. */
export function areStreamsMerged(): boolean {
  const [stdout, stderr] = [fstatSync(1), fstatSync(2)]
  return stdout.dev === stderr.dev && stdout.ino === stderr.ino
}
