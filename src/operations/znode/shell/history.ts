/* The lines that "zkops shell" keeps between sessions. Without a writable state directory, it keeps none. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { attempt } from '../../../support/errors.ts'
import { stateDirectory } from '../../../support/state-directory.ts'

const MAX_LINES = 500
/** Any other line may contain a value or a password. */
const ONLY_PATHS =
  /^(cd|ls|ll|get|cat|stat|getAcl|tree|du|watch|edit|cp|rm|delete|deleteall)( +(-[a-tR]{1,2}|[^\s|>-]\S*))* *$/

const historyFile = (): string => join(stateDirectory('shell'), 'history')

export function readHistory(): readonly string[] {
  return (attempt(() => readFileSync(historyFile(), 'utf8')) ?? '').split('\n').filter((line) => ONLY_PATHS.test(line))
}

export function addToHistory(line: string): void {
  if (!ONLY_PATHS.test(line)) return
  const lines = [...readHistory().filter((earlier) => earlier !== line), line].slice(-MAX_LINES)
  attempt(() => {
    const temporary = `${historyFile()}.${process.pid}`
    mkdirSync(stateDirectory('shell'), { recursive: true, mode: 0o700 })
    writeFileSync(temporary, `${lines.join('\n')}\n`, { mode: 0o600 })
    renameSync(temporary, historyFile())
  })
}
