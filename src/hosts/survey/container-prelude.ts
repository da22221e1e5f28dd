/*
 * Builds the prelude: shell code that makes a temporary container resemble a stopped one. The engine lists the files
 * that the stopped container has changed, and returns each as a tar archive. The prelude exports the container's
 * variables, and writes its changed configuration files again.
 */

import { posix } from 'node:path'
import { type Inspection, volumeRefusal } from '../../net/platform/stopped.ts'
import { ZkopsError } from '../../support/errors.ts'
import { printfFormat, quoted } from '../../support/shell-words.ts'

const SERVER_VARIABLE = /^(?:TZ|ZOOCFGDIR|ZOO_\w+_DIR|\w*JVMFLAGS|KAFKA_OPTS|\w*JAVA\w*_OPTIONS)=/
const CONFIGURATION_FILE =
  /(?:\.cfg(?:\.dynamic(?:\.\w+)?)?|\/zookeeper\.(?:properties|conf)|\/java\.env|\/zookeeper-env\.sh)$/

const TAR_BLOCK = 512
const TAR_SIZE_OFFSET = 124
const TAR_REGULAR_FILE = '0'

/** Matches the path in a line of `docker container diff`, such as "A /conf/zoo.cfg". */
const ADDED_OR_CHANGED_PATH = /(?<=^[AC] )\/.*/gm

/** The shell code that restores the variables and configuration files of the stopped container. */
export async function preludeOf(
  { container, inspected, run }: Inspection,
  config: string | null,
): Promise<string | ZkopsError> {
  const { Id = '' } = inspected
  const changes = await run(container.engineCommand('container', 'diff', Id))
  const isMounted = (path: string): boolean => volumeRefusal({ container, inspected }, [path]) === undefined
  const paths = (changes.text.match(ADDED_OR_CHANGED_PATH) ?? [])
    .filter((path) => path === config || CONFIGURATION_FILE.test(path))
    // The point at which a file is mounted counts as a change, but that file must not be written.
    .filter((path) => !isMounted(path))
  const copies = await Promise.all(paths.map((path) => run(container.engineCommand('cp', `${Id}:${path}`, '-'))))
  const problem = [changes, ...copies].find((output) => output.problem !== undefined)?.problem
  if (problem !== undefined) return new ZkopsError('stopped.command', problem)

  const writes = paths.flatMap((path, i) => {
    const content = fileInTar(copies[i]!.text)
    return content === undefined ? [] : [writeCommand(path, content)]
  })
  return [exportCommand(inspected, paths), ...writes].join('\n')
}

function writeCommand(path: string, content: Buffer): string {
  const file = quoted(path)
  // In the image, the path may be a link into a volume.
  const prepare = `mkdir -p ${quoted(posix.dirname(path))} && { [ ! -h ${file} ] || rm ${file}; }`
  return `${prepare} && printf '${printfFormat(content)}' >${file} || exit`
}

const MAIN_CONFIG_PATH = /^\/(?:.*\/)?(?:zoo\.cfg|zookeeper\.properties)$/

/** Exports the container's variables, and the facts that container.sh reads. `paths` are its changed files. */
function exportCommand({ Config, Args = [], Mounts = [] }: Inspection['inspected'], paths: readonly string[]): string {
  const mountPoints = Mounts.map(({ Destination }) => Destination)
  const configPath = [...Args, ...paths, ...mountPoints].find((word) => MAIN_CONFIG_PATH.test(word)) ?? ''
  const inherited = (Config?.Env ?? []).filter((variable) => SERVER_VARIABLE.test(variable))
  const [user] = (Config?.User || 'root').split(':')
  const facts = [`container_args=${Args.join(' ')}`, `container_config=${configPath}`, `container_user=${user}`]
  const variables = [...inherited, ...facts]
  return `export ${variables.map(quoted).join(' ')}`
}

/** A header from its size on: the octal size, the time and checksum, the type, the link name and the magic. */
const TAR_HEADER = /([0-7]{11})[\0 ].{20}([0-7]).{100}ustar/s

/** The content of the first entry, if that is a regular file. A login banner and extended headers may precede it. */
function fileInTar(archive: string): Buffer | undefined {
  const header = TAR_HEADER.exec(archive)
  if (header?.[2] !== TAR_REGULAR_FILE) return undefined
  const start = header.index - TAR_SIZE_OFFSET + TAR_BLOCK
  return Buffer.from(archive.slice(start, start + Number.parseInt(header[1]!, 8)), 'latin1')
}
