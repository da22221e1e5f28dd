/* Operations print commands with the paths that they read. For a member's copy, these become --member. Pure. */
import type { Layout } from '../../datadir/resolve/layout.ts'
import { quoted, shellWords } from '../../support/shell-words.ts'

export interface CopiedMember {
  readonly id: number
  readonly layout: Layout
}

/** A shell word, without the punctuation of the sentence around it. */
const WORD = String.raw`(?:'[^'\n]*'|\\'|[\w@%+=/-]|[.,:]+(?=[\w/]))+`
/** A flag with its value, a path, or the id of an undo bundle. */
const ARGUMENT = new RegExp(String.raw` (?:(?!--(?:list|sudo) )(--[a-z-]+)(?:=| (?!-))|(?=[-/'\d]))(${WORD})`, 'g')
const NAMES =
  'data [a-z-]+|epoch [a-z]+|log (?:verify|dump|stat|diff)|snapshot (?:verify|show|du)|config lint|znode export'
const COMMAND = new RegExp(`zkops (${NAMES})((?:${ARGUMENT.source})+)`, 'g')

/** `target` is the flags that select the ensemble. A command for any other path of a member is left as it is. */
export function withMemberCommands(text: string, members: readonly CopiedMember[], target: string): string {
  return text.replace(COMMAND, (command, name: string, line: string) => {
    const ids: number[] = []
    let args = ''
    let flags = ''
    for (const [argument, flag, word] of line.matchAll(ARGUMENT)) {
      const path = shellWords(word!).words[0]!
      const { id, layout } = members.find((one) => path.startsWith(`${one.layout.root}/`)) ?? {}
      if (layout === undefined) {
        if (!argument.startsWith(' -')) args += argument
        else if (!/^ --(ensemble|inventory|connect|sudo|check-files)\b/.test(argument)) flags += argument
      } else if (flag === '--log-dir') {
        if (![layout.dataLogDir.value, layout.logs].includes(path)) return command
      } else if (name === 'snapshot verify' && path.startsWith(`${layout.snapshots}/`)) {
        // --member cannot select a single file.
        return `zkops data ls${target} --member ${id} --verify`
      } else if (![undefined, '--config', '--from'].includes(flag) || !inputsOf(layout, name).includes(path)) {
        return command
      } else if (!ids.includes(id!)) {
        ids.push(id!)
        if (name === 'data undo' && args !== '') {
          args = ` ${quoted(`${layout.dataDir.value}/zkops-undo/${args.trim()}`)}`
        }
      } else if (flag === undefined) {
        return command
      }
    }
    return ids.length === 0 ? command : `zkops ${name}${args}${target} --member ${ids.join(',')}${flags}`
  })
}

function inputsOf({ dataDir, dataLogDir, snapshots, logs, config }: Layout, name: string): readonly (string | null)[] {
  return [dataDir.value, snapshots, config.value, ...(name.startsWith('log ') ? [dataLogDir.value, logs] : [])]
}
