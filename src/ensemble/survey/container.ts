/*
 * Surveys a container that may not be running. A temporary container has only its image and volumes, so the survey first
 * restores the variables and the configuration files that its entry point has written.
 */
import { posix } from 'node:path'
import {
  type Inspection,
  inspect,
  needsTemporary,
  onVolumes,
  runArguments,
  stopRefusal,
  temporaryRefusal,
  volumeRefusal,
} from '../../net/platform/stopped.ts'
import type { Executor } from '../../net/remote/command.ts'
import { ZkopsError } from '../../support/errors.ts'
import { printfFormat, quoted } from '../../support/shell-words.ts'
import type { Survey } from './model.ts'
import type { SurveyResult } from './survey.ts'

const SERVER_VARIABLE = /^(?:TZ|ZOOCFGDIR|ZOO_\w+_DIR|\w*JVMFLAGS|KAFKA_OPTS|\w*JAVA\w*_OPTIONS)=/
const CONFIGURATION_FILE =
  /(?:\.cfg(?:\.dynamic(?:\.\w+)?)?|\/zookeeper\.(?:properties|conf)|\/java\.env|\/zookeeper-env\.sh)$/
const SHORT_ID_LENGTH = 12
const TAR_BLOCK = 512
const TAR_SIZE_OFFSET = 124
const TAR_REGULAR_FILE = '0'

/**
 * `survey` runs through exec when it is called without arguments. Otherwise it runs in a temporary container that the
 * engine starts with the arguments `temporary`, after the shell code `prelude`.
 */
export async function surveyContainer(
  executor: Executor,
  signal: AbortSignal,
  survey: (prelude?: string, temporary?: readonly string[]) => Promise<SurveyResult>,
): Promise<SurveyResult> {
  // Only exec can see a server process, so it comes first even if the container keeps exiting.
  let result = await survey()
  const inspection = await inspect(executor, signal)
  if (inspection === undefined || !needsTemporary(inspection.inspected, Date.now())) return result
  const wasEntered = result.failure === undefined
  if (!wasEntered) {
    const prelude = await preludeOf(inspection, executor.config)
    if (prelude instanceof ZkopsError) return { survey: undefined, failure: prelude }
    result = asStoppedContainer(await survey(prelude, runArguments(inspection)), inspection)
  }
  if (result.survey === undefined) return result

  const failure = volumeRefusal(inspection, dataPaths(result.survey))
  if (failure === undefined) {
    // Later scripts may use a temporary container, even while this one runs between two crashes.
    if (result.survey.dataDir !== undefined) onVolumes.add(inspection.inspected.Id)
    return result
  }

  // Data outside of volumes can be reached only through exec, while the container runs.
  const staysOnExec = wasEntered && inspection.inspected.State?.Status === 'running'
  return staysOnExec ? result : { survey: undefined, failure }
}

/** Adapts the survey of a temporary container to the stopped one that it stands for. */
function asStoppedContainer(result: SurveyResult, inspection: Inspection): SurveyResult {
  const { survey } = result
  if (survey === undefined) return result
  const user = survey.user === undefined ? undefined : { ...survey.user, commandPrefix: asRootOnVolumes(inspection) }
  // A file that the temporary container lacks may be in the stopped container's own layer.
  return { ...result, survey: { ...survey, user, absent: [] } }
}

/** Throws `refused.executor` if the member is a container whose data could not be reached after a stop. */
export async function requireReachableAfterStop(
  executor: Executor,
  survey: Survey,
  signal: AbortSignal,
): Promise<void> {
  const inspection = await inspect(executor, signal)
  if (inspection === undefined) return
  const paths = dataPaths(survey)
  const refusal = stopRefusal(inspection, paths) ?? (await temporaryRefusal(inspection, executor, paths, signal))
  if (refusal !== undefined) throw refusal
}

/** The prefix that runs a command as root on the volumes of a stopped container, which cannot be entered. */
function asRootOnVolumes({ container, inspected: { Id = '', Image = '', HostConfig } }: Inspection): string {
  const engine = container.tool.replace('-compose', '')
  const namespace = HostConfig?.UsernsMode === 'host' ? ['--userns=host'] : []
  const options = ['--rm', '--network=none', '--entrypoint=', '--user=0', ...namespace]
  return [engine, 'run', ...options, `--volumes-from=${Id.slice(0, SHORT_ID_LENGTH)}`, Image].map(quoted).join(' ')
}

const dataPaths = ({ dataDir, dataLogDir }: Survey): readonly string[] =>
  [dataDir, dataLogDir].flatMap((directory) => directory?.realPath ?? directory?.path ?? [])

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
