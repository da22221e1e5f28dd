/*
 * Shell completion. Commands, flags and their options come from the manifest, and names, ids, files and znodes from
 * answers.ts. Nothing is written and no server is queried. A source that fails, such as an invalid inventory or
 * snapshot, yields no candidates.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ZkopsError } from '../../../support/errors.ts'
import { shellWords } from '../../../support/shell-words.ts'
import { SOURCES } from './answers.ts'
import type { Candidate, Manifest, Request } from './model.ts'
import { completionRequest } from './request.ts'

export const SHELLS = ['bash', 'zsh', 'fish'] as const
export type Shell = (typeof SHELLS)[number]

export interface Completion {
  /** The shell quotes paths, and continues completing one that ends with a slash. */
  readonly kind: 'words' | 'paths'
  readonly candidates: readonly Candidate[]
}

const PATH_KINDS = ['log', 'snapshot', 'config', 'inventory', 'file', 'directory', 'znode', 'key-or-config']
const SCRIPTS: Readonly<Record<Shell, string>> = { bash: 'zkops.bash', zsh: '_zkops', fish: 'zkops.fish' }

/** The completion script for a shell. */
export function completionScript(root: string, shell: Shell): string {
  return readFileSync(join(root, 'templates/completion', SCRIPTS[shell]), 'utf8')
}

/**
 * `words` are the words after `zkops` up to the cursor, the last one possibly partial. Bash splits words at colons and
 * equals signs, so it passes the whole line as one word.
 */
export async function complete(root: string, shell: Shell, words: readonly string[]): Promise<Completion> {
  const manifest = JSON.parse(readFileSync(join(root, 'oclif.manifest.json'), 'utf8')) as Manifest
  const typedWords = shell === 'bash' ? wordsOfLine(words.join(' ')) : words
  const request = completionRequest(manifest, typedWords)
  const allCandidates = [...request.candidates, ...(await candidatesFor(request, ensembleIn(typedWords)))]
  // A manual page may have the same name as a command topic.
  const firstByValue = new Map(allCandidates.toReversed().map((candidate) => [candidate.value, candidate]))
  const candidates = [...firstByValue.values()]
    .filter(({ value }) => value.startsWith(request.typed))
    .map((candidate) => ({ ...candidate, value: request.before + candidate.value }))
    .sort((a, b) => (a.value < b.value ? -1 : 1))
  return { kind: PATH_KINDS.includes(request.wanted.kind) ? 'paths' : 'words', candidates }
}

function wordsOfLine(line: string): readonly string[] {
  const { words, open: endsInWord } = shellWords(line)
  const args = words.slice(1)
  // After a space, the word to complete is empty.
  return endsInWord ? args : [...args, '']
}

async function candidatesFor(request: Request, ensemble: string | null): Promise<readonly Candidate[]> {
  const { wanted } = request
  if (wanted.kind === 'options') return wanted.options.map((value) => ({ value }))
  try {
    return await SOURCES[wanted.kind](request, ensemble)
  } catch (error) {
    if (error instanceof ZkopsError) return []
    throw error
  }
}

/** The ensemble whose server ids are completed. */
function ensembleIn(words: readonly string[]): string | null {
  return ensembleFlag(words) || process.env.ZKOPS_ENSEMBLE || null
}

function ensembleFlag(words: readonly string[]): string | undefined {
  const flagIndex = words.findIndex((word) => /^--ensemble(=|$)/.test(word))
  if (flagIndex === -1) return undefined
  const [, inlineValue] = words[flagIndex]!.split('=')
  return inlineValue ?? words[flagIndex + 1]
}
