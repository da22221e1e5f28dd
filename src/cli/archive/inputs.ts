/* Lets commands that do not modify their input read it from an archive. */
import { hasTemporaryPath, withArchivePaths } from '../../support/extracted-archives.ts'
import type { Progress } from '../../support/progress.ts'
import type { Sink } from '../terminal/stdout.ts'

interface Parsed {
  readonly args: Record<string, unknown>
  readonly flags: Record<string, unknown>
  readonly argv: unknown[]
}

const ARCHIVE_PATH = /\.(tar|tgz|zip)\b/i

/** Extracts the archives among the inputs and substitutes their paths in `parsed`. */
export async function extractInputs(
  inputs: readonly string[],
  { args, flags, argv }: Parsed,
  signal: AbortSignal,
  progress: () => Progress,
): Promise<void> {
  if (inputs.length === 0) return
  const inputFlags = Object.keys(flags).filter((name) => inputs.includes(`--${name}`))
  const otherArgs = Object.keys(args).filter((name) => !inputs.includes(name))
  // `argv` has the values of all arguments, so those that are not inputs are left out by value.
  const paths = [...argv, ...inputFlags.flatMap((name) => flags[name])]
    .filter((value): value is string => typeof value === 'string' && ARCHIVE_PATH.test(value))
    .filter((value) => otherArgs.every((name) => args[name] !== value))
  if (paths.length === 0) return

  const { extractPaths } = await import('./paths.ts')
  const extractedPaths = await extractPaths(paths, signal, progress())
  const substitute = (value: unknown): unknown =>
    Array.isArray(value) ? value.map(substitute) : (extractedPaths.get(value as string) ?? value)
  for (const name of Object.keys(args)) args[name] = substitute(args[name])
  for (const name of inputFlags) flags[name] = substitute(flags[name])
  for (const [i, value] of argv.entries()) argv[i] = substitute(value)
}

/** Replaces temporary paths with archive and repository names. Other chunks, including binary ones, pass unchanged. */
export function rewritingSink(sink: Sink, syntax: 'text' | 'json'): Sink {
  return {
    ...sink,
    write(chunk: string | Uint8Array): void {
      if (!hasTemporaryPath(chunk)) return sink.write(chunk)
      const text = typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString()
      const rewritten = withArchivePaths(text, syntax)
      sink.write(rewritten === text ? chunk : rewritten)
    },
  }
}
