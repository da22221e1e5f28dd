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
# they do not wait until it serves
start() { zkops start ${name} "$1" </dev/null >/dev/null 2>&1 & }
input=
inside() { if [ -n "$input" ]; then "$@"; else "$@" </dev/null; fi; }
fail() { echo "$2" >&2; exit "$1"; }
`

/** Nothing is seen of standard input without -i, and a terminal is wanted with -t only where there is one. */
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

/** A folder of systemctl, docker and kubectl that take words as the real ones do, and whose servers are a sandbox's. */
export function serviceManagers(folder: string, sandbox: Sandbox): string {
  mkdirSync(folder, { recursive: true })
  for (const [name, text] of Object.entries({ systemctl: SYSTEMCTL, docker: DOCKER, kubectl: KUBECTL })) {
    const file = join(folder, name)
    writeFileSync(file, HEAD(sandbox) + text)
    chmodSync(file, 0o755)
  }
  return folder
}
