import { createStyle, type Style } from '../../render/common/style.ts'

/** The capabilities of an output stream. They are detected once and passed to the renderers. */
export interface Terminal {
  readonly isTTY: boolean
  /** Undefined if the stream is not a terminal and no width is forced. Output is then never truncated. */
  readonly width: number | undefined
  readonly style: Style
}

export interface TerminalOptions {
  /** False for `--no-color`. */
  readonly color: boolean
  readonly verbose?: boolean
}

/** For a terminal that does not report its size. */
export const DEFAULT_COLUMNS = 80

type Stream = Partial<Pick<NodeJS.WriteStream, 'isTTY' | 'columns'>>
type Environment = Readonly<Record<string, string | undefined>>

/** In order of precedence: `--no-color`, a non-empty NO_COLOR, FORCE_COLOR, TERM=dumb, and `isTTY`. */
export function usesColor(isTTY: boolean, env: Environment, colorFlag: boolean): boolean {
  if (!colorFlag) return false
  if (env.NO_COLOR !== undefined && env.NO_COLOR !== '') return false
  const forced = env.FORCE_COLOR
  if (forced !== undefined) return forced !== '0' && forced !== 'false'
  return isTTY && env.TERM !== 'dumb'
}

/** Line drawing and sparklines need a UTF-8 locale. */
export function usesUnicode(env: Environment): boolean {
  const locale = env.LC_ALL || env.LC_CTYPE || env.LANG || ''
  return /utf-?8/i.test(locale)
}

export function terminalOf(stream: Stream, { color, verbose = false }: TerminalOptions): Terminal {
  const { env } = process
  const isTTY = stream.isTTY === true
  const width = widthOf(stream, env)
  const style = createStyle({ color: usesColor(isTTY, env, color), unicode: usesUnicode(env), verbose })
  return { isTTY, width, style }
}

function widthOf(stream: Stream, env: Environment): number | undefined {
  const forcedWidth = Number.parseInt(env.OCLIF_COLUMNS ?? env.COLUMNS ?? '', 10)
  if (forcedWidth > 0) return forcedWidth
  return stream.isTTY === true ? stream.columns || DEFAULT_COLUMNS : undefined
}
