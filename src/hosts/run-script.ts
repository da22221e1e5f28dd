/*
 * The one way to run shell code on a member's host, and to turn its failure into an error.
 *
 * `queryHost` reads, and `changeHost` writes. The inventory's own commands, such as `restart`, are run as written
 * instead. Every process of an `exec` starts through `openSession` in net/remote/shared-ssh.ts, which adds the host's
 * private ssh connection. Plans and messages show the command without it.
 *
 * In templates/exec/, account.sh alone changes the user, and launcher.sh alone evaluates a launcher. A script writes a
 * single path through owner.sh, which finds the user who controls it. Below version-2 and zkops-undo, every writing
 * command begins with `as_server`, and `save` takes the place of a redirection. test/canary/ checks both.
 */
import type { Executor } from '../net/remote/command.ts'
import { type Frame, utf8 } from '../net/remote/frame.ts'
import { lastLines } from '../net/remote/run.ts'
import { packagedScript, runScript, type ScriptOptions } from '../net/remote/script.ts'
import { type ErrorCode, ZkopsError } from '../support/errors.ts'

export interface HostOutput extends Pick<Frame, 'stdout' | 'stderr' | 'sections'> {
  readonly exitCode: number
  /** The body of a section. Undefined if it is missing, or if its command has failed. */
  text(kind: string): string | undefined
  lines(kind: string): readonly string[]
  detail(kind: string): string | undefined
}

export type HostOptions = Pick<ScriptOptions, 'signal' | 'input' | 'timeoutMs' | 'args'>

interface ChangeOptions extends HostOptions {
  /** The errors that exit codes of the script stand for (default: `stopped.command`). */
  readonly errorOf?: (exitCode: number) => ErrorCode
}

/** The shell functions of templates/exec/owner.sh, which every script that writes as root uses. */
export const ownerLibrary = (): string => ['account', 'owner'].map(packagedScript).join('\n')

/** Runs a script, whatever its exit code. Throws the failures of `exec`. */
export async function queryHost(executor: Executor, script: string, options: HostOptions): Promise<HostOutput> {
  const { failure, sections, exitCode, stdout, stderr } = await runScript(executor, script, options)
  if (failure !== undefined) throw failure
  const sectionOf = (kind: string) => sections.find((section) => section.kind === kind && section.error === undefined)
  const text = (kind: string): string | undefined => {
    const section = sectionOf(kind)
    return section === undefined ? undefined : utf8(section.body)
  }
  return {
    exitCode: exitCode!,
    stdout,
    stderr,
    sections,
    text,
    lines: (kind) => text(kind)?.split('\n').filter(Boolean) ?? [],
    detail: (kind) => sectionOf(kind)?.detail,
  }
}

/** Runs a script that must succeed, after the owner library. `action` continues "cannot" in the error. */
export async function changeHost(
  executor: Executor,
  action: string,
  script: string,
  options: ChangeOptions,
): Promise<HostOutput> {
  const output = await queryHost(executor, `${ownerLibrary()}\n${script}`, options).catch(rethrowAsStopped)
  const { exitCode, stderr } = output
  if (exitCode === 0) return output
  // Standard output is left out, because it may contain secrets.
  const cause = lastLines(stderr) || `exit code ${exitCode}`
  throw new ZkopsError(options.errorOf?.(exitCode) ?? 'stopped.command', `cannot ${action}: ${cause}`)
}

/** Without the script's exit code, it is unknown how far it got, so the failure must not count as a refusal. */
function rethrowAsStopped(error: unknown): never {
  if (!(error instanceof ZkopsError) || error.code === 'usage' || error.code === 'interrupted') throw error
  throw new ZkopsError('stopped.command', error.message, { hint: error.hint, cause: error })
}
