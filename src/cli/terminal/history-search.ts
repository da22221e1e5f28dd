/* Ctrl-R for Node's line editor, which has that search only in the REPL. */

import type { Interface, Key } from 'node:readline'

export type KeyListener = (text: string | undefined, key: Key) => void

interface Search {
  readonly query: string
  /** The position of the shown line in the history, or its length if none is shown yet. */
  readonly index: number
  /** The line that Ctrl-G restores. */
  readonly typedLine: string
}

/**
 * Returns a listener that handles the keys of a search, and passes all others to `edit`. As in Bash, any other key
 * ends the search and then acts on the line that was found. `history` is oldest first.
 */
export function withHistorySearch(editor: Interface, history: readonly string[], edit: KeyListener): KeyListener {
  const prompt = editor.getPrompt()
  let search: Search | undefined

  function show(newPrompt: string, line: string): void {
    editor.setPrompt(newPrompt)
    editor.write(null, { ctrl: true, name: 'e' })
    editor.write(null, { ctrl: true, name: 'u' })
    editor.write(line)
  }

  /** Shows the latest match before the position `end`. A match of `skipped` is passed over. */
  function find(current: Search, end: number, skipped?: string): void {
    const { query, index: shownIndex, typedLine } = current
    const found = history.findLastIndex((line, i) => i < end && line !== skipped && line.includes(query))
    search = { ...current, index: found < 0 ? shownIndex : found }
    const hasFailed = found < 0 && query !== ''
    show(`(${hasFailed ? 'failed ' : ''}reverse-i-search)'${query}': `, history[search.index] ?? typedLine)
  }

  function end(line: string): void {
    search = undefined
    show(prompt, line)
  }

  return (text, key) => {
    const control = key.ctrl ? key.name : undefined
    if (search === undefined) {
      if (control === 'r') find({ query: '', index: history.length, typedLine: editor.line }, 0)
      else edit(text, key)
    } else if (control === 'r') find(search, search.index, history[search.index])
    else if (control === 'g') end(search.typedLine)
    else if (key.name === 'backspace') find({ ...search, query: search.query.replace(/.$/u, '') }, history.length)
    else if (!key.meta && /^\P{Cc}+$/u.test(text ?? ''))
      find({ ...search, query: search.query + text }, search.index + 1)
    else {
      end(editor.line)
      edit(text, key)
    }
  }
}
