import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BIN, type CliResult, run } from './run.ts'

/** A machine on which zkops is installed. It runs the commands of generated files as they are written. */
export interface Machine {
  /** The test's directory that stands in for /var/lib. */
  readonly varLib: string
  /** `path` is the PATH that the generated file sets, or that of the program that reads the file. */
  run(command: readonly string[], path: string): Promise<CliResult>
}

const BIND_MOUNTS = 'mount --bind "$1" /var/lib && mount --bind "$2" /usr/local/sbin && shift 2 && exec "$@"'

/** Whether a process can have its own mounts. If not, the test's directories are substituted into the commands. */
export const CAN_MOUNT = spawnSync('unshare', ['-rm', 'true']).status === 0

/** `nodeOptions` becomes NODE_OPTIONS of the commands. */
export function installedMachine(directory: string, nodeOptions = ''): Machine {
  const [varLib, sbin] = [join(directory, 'var-lib'), join(directory, 'sbin')]
  for (const path of [join(varLib, 'zkops'), join(varLib, 'prometheus/node-exporter'), sbin])
    mkdirSync(path, { recursive: true })
  writeFileSync(join(sbin, 'zkops'), `#!/bin/sh\nexec ${process.execPath} ${BIN} "$@"\n`)
  chmodSync(join(sbin, 'zkops'), 0o755)
  const relocate = (text: string) => (CAN_MOUNT ? text : text.replaceAll('/var/lib/', `${varLib}/`))
  return {
    varLib,
    run(command, path) {
      const searchPath = CAN_MOUNT ? path : `${sbin}:${path}`
      const clean = ['env', '-i', `PATH=${searchPath}`, `NODE_OPTIONS=${nodeOptions}`, ...command.map(relocate)]
      return CAN_MOUNT
        ? run('unshare', ['-rm', 'sh', '-c', BIND_MOUNTS, 'sh', varLib, sbin, ...clean])
        : run('env', clean.slice(1))
    },
  }
}
