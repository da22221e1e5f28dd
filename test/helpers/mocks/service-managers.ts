import { chmodSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { SandboxStatus } from '../../../src/sandbox/observe.ts'
import { BIN } from '../cli/run.ts'

type Sandbox = Pick<SandboxStatus, 'name' | 'dir'>

const HEAD = ({ name, dir }: Sandbox) => `#!/bin/bash
export XDG_STATE_HOME='${process.env.XDG_STATE_HOME}'
zkops() { '${process.execPath}' '${BIN}' sandbox "$@"; }
known() { [ -d "${dir}/server.$1" ]; }
runs() { kill -0 "$(head -n1 "${dir}/server.$1/pid" | cut -d" " -f1)"; }
stop() { zkops stop ${name} "$1" >/dev/null; }
# As with the real programs, a start does not wait until the server serves.
start() { zkops start ${name} "$1" </dev/null >/dev/null 2>&1 & }
input=
inside() { if [ -n "$input" ]; then "$@"; else "$@" </dev/null; fi; }
fail() { echo "$2" >&2; exit "$1"; }
`

/** Standard input is passed on only with -i, and -t fails without a terminal. */
const EXEC = `while [[ $1 == -* && $1 != -- ]]; do
  case $1 in
    -i|--interactive|--stdin|--stdin=true) input=yes ;;
    -t|-it|-ti|--tty) [ -t 0 ] || fail 1 'the input device is not a TTY' ;;
    -n|-c|-u|--user|--namespace|--container) shift ;;
    *) fail 125 "unknown shorthand flag: $1" ;;
  esac
  shift
done
`

const SYSTEMCTL = `verb=$1 unit=\${2%.service}
[ $# -ge 2 ] || fail 1 'Too few arguments.'
[[ $unit =~ ^zookeeper@([0-9]+)$ ]] && known "\${BASH_REMATCH[1]}" || fail 5 "Failed to $verb $unit.service: Unit $unit.service not found."
id=\${BASH_REMATCH[1]}
case $verb in
  restart) stop "$id"; start "$id" ;;
  stop) stop "$id" ;;
  start) start "$id" ;;
  *) fail 1 "Unknown command verb $verb." ;;
esac
`

const DOCKER = `verb=$1
shift
${EXEC}
[[ $1 =~ ^zk([0-9]+)$ ]] && known "\${BASH_REMATCH[1]}" || fail 1 "Error response from daemon: No such container: $1"
id=\${BASH_REMATCH[1]}
shift
case $verb in
  exec) runs "$id" || fail 1 "Error response from daemon: container is not running"; inside "$@" ;;
  restart) stop "$id"; start "$id" ;;
  stop) stop "$id" ;;
  start) start "$id" ;;
  *) fail 1 "docker: '$verb' is not a docker command." ;;
esac
`

const KUBECTL = `verb=$1
shift
if [ "$verb" = delete ]; then
  [ "$1" = pod ] || fail 1 "error: the server doesn't have a resource type \\"$1\\""
  shift
fi
${EXEC}
[[ $1 =~ ^zookeeper-([0-9]+)$ ]] && id=$((BASH_REMATCH[1] + 1)) && known "$id" || fail 1 "Error from server (NotFound): pods \\"$1\\" not found"
shift
case $verb in
  exec)
    ${EXEC}
    [ "$1" = -- ] || fail 1 'error: exec [POD] [COMMAND] is not supported anymore. Use exec [POD] -- [COMMAND] instead'
    shift
    inside "$@"
    ;;
  delete) stop "$id"; start "$id" ;;
  *) fail 1 "error: unknown command \\"$verb\\" for \\"kubectl\\"" ;;
esac
`

/**
 * Writes stand-ins for systemctl, docker and kubectl that parse arguments as the real ones do, and control a sandbox.
 */
export function serviceManagers(directory: string, sandbox: Sandbox): string {
  mkdirSync(directory, { recursive: true })
  for (const [name, text] of Object.entries({ systemctl: SYSTEMCTL, docker: DOCKER, kubectl: KUBECTL })) {
    const file = join(directory, name)
    writeFileSync(file, HEAD(sandbox) + text)
    chmodSync(file, 0o755)
  }
  return directory
}
