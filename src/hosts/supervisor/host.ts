/* Calls the functions of templates/exec/service.sh on a member's host. */
import { utf8 } from '../../net/remote/frame.ts'
import { packagedScript, runScript, type ScriptOptions } from '../../net/remote/script.ts'
import { ZkopsError } from '../../support/errors.ts'
import { HINT_LINES, type Route } from './command.ts'

export interface HostOutput {
  /** The body of a section. Undefined if it is missing, or if its command has failed. */
  text(kind: string): string | undefined
  lines(kind: string): readonly string[]
  detail(kind: string): string | undefined
  readonly exitCode: number | null
  readonly stderr: string
}

/** Throws the failures of `exec`. */
export async function askHost(
  { executor }: Pick<Route, 'executor'>,
  lines: readonly string[],
  options: Pick<ScriptOptions, 'signal' | 'input' | 'timeoutMs'>,
): Promise<HostOutput> {
  const script = [packagedScript('service'), ...lines].join('\n')
  const { failure, sections, exitCode, stderr } = await runScript(executor, script, options)
  if (failure !== undefined) throw failure
  const sectionOf = (kind: string) => sections.find((section) => section.kind === kind && section.error === undefined)
  const text = (kind: string): string | undefined => {
    const section = sectionOf(kind)
    return section === undefined ? undefined : utf8(section.body)
  }
  return {
    text,
    lines: (kind) => text(kind)?.split('\n').filter(Boolean) ?? [],
    detail: (kind) => sectionOf(kind)?.detail,
    exitCode,
    stderr,
  }
}

/** Like `askHost`, but also throws `stopped.command` if the last line fails. `what` names the step in that error. */
export async function changeHost(
  route: Route,
  what: string,
  lines: readonly string[],
  options: Pick<ScriptOptions, 'signal' | 'input'>,
): Promise<void> {
  const { exitCode, stderr } = await askHost(route, lines, { ...options, timeoutMs: route.timeoutMs })
  if (exitCode === 0) return
  throw new ZkopsError('stopped.command', `cannot ${what} on the host of server ${route.executor.id}`, {
    hint: stderr.trim().split('\n').slice(-HINT_LINES).join('\n') || undefined,
  })
}
