/* Surveys a test host from the test's own process. */
import { type SurveyOptions, surveyHost } from '../../../src/hosts/survey/survey.ts'
import type { Host } from './host.ts'

interface Options extends Partial<SurveyOptions> {
  /** Default: 1. Its client port is 2180 plus the id. */
  readonly id?: number
  /** The user of `exec`. Default: root. */
  readonly user?: string
  readonly config?: string | null
}

/** Includes the installation, and throws if the survey fails. */
export async function surveyOn(host: Host, { id = 1, user = 'root', config = null, ...options }: Options = {}) {
  const [, , pid] = host.pathOf('').split('/')
  const exec = `nsenter -t ${pid} -m -u -i -n -p -C -r -w setpriv --reuid ${user} --regid ${user} --init-groups sh -c`
  const executor = { id, host: host.name, zone: null, dataDir: null, dataLogDir: null, config, exec }
  const { signal } = new AbortController()
  const defaults = { signal, port: 2180 + id, withInstallation: true, assumesUser: true }
  const { survey, failure } = await surveyHost(executor, { ...defaults, ...options })
  if (failure !== undefined) throw failure
  return { ...survey!, installation: survey!.installation! }
}
