/** The height of the terminal that a command's output must fit. */
export const SCREEN_ROWS = 24
const SCREEN_COLUMNS = 80

/** The rows that a text occupies on a terminal of 80 columns, where long lines wrap. */
export function rowsOf(text: string): number {
  const lines = text.trimEnd().split('\n')
  return lines.reduce((rows, line) => rows + Math.max(1, Math.ceil(line.length / SCREEN_COLUMNS)), 0)
}
