/* Reads from a systemd unit what a trial start has to run. */

import { call } from '../../support/shell-words.ts'
import type { Unit } from '../installation/model.ts'
import type { FlagFile, Obstacle, Texts } from '../launcher/launcher.ts'
import { instanceName, unitVariables, type Variables, withVariables } from '../launcher/service.ts'
import { unitCommands } from '../launcher/systemd-syntax.ts'
import type { HostOutput } from '../run-script.ts'
import type { StartCommand } from './start-command.ts'

const DIRECTORY_ROOTS = { Runtime: '/run', State: '/var/lib', Logs: '/var/log', Cache: '/var/cache' }
/** These settings give a unit files that a view of the host lacks. */
const OWN_FILES = ['RootDirectory', 'RootImage', 'BindPaths', 'BindReadOnlyPaths', 'TemporaryFileSystem']

export function unitQuestions({ name, command }: Unit): readonly string[] {
  return [
    `section unit; ${call('systemctl', 'show', '--', name)}`,
    `section text; ${call('systemctl', 'cat', '--', name)}`,
    `section drop-ins; set +f; ls ${call(`/etc/systemd/system/${name}.d/`)}*.conf; set -f`,
    `section missing; ${call('missing_parts', name, command[0] ?? '')}`,
  ]
}

/** Captures the command line and its flags from a property such as ExecStartEx. */
const SHOWN_COMMAND = /argv\[\]=(.*) ; (?:flags|ignore_errors)=([^;]*);/
const NEEDS_ROOT = /privileged|no-setuid/
const MAY_FAIL = /ignore-failure|yes/

export function unitStart(
  { name, files }: Unit,
  output: HostOutput,
  variables: Variables,
): Omit<StartCommand, 'account' | 'cwd' | 'variables'> | Obstacle {
  const properties = Map.groupBy(output.lines('unit'), (line) => line.split('=', 1)[0])
  const values = (key: string): readonly string[] =>
    properties.get(key)?.map((line) => line.slice(key.length + 1)) ?? []
  const isOn = (key: string): boolean => values(key)[0] === 'yes'
  const ownFiles = OWN_FILES.find((key) => values(key).some(Boolean))
  if (ownFiles !== undefined || isOn('DynamicUser')) return `${name} has ${ownFiles ?? 'DynamicUser'}=`

  const text = output.text('text') ?? ''
  const shownCommands = (key: string) =>
    (properties.has(`${key}Ex`) ? values(`${key}Ex`) : values(key)).flatMap((value) => {
      const [, line, flags = ''] = SHOWN_COMMAND.exec(value) ?? []
      return line === undefined ? [] : [{ flags, ...wordsOf(line, unitCommands([text], key, instanceName(name))) }]
    })
  const preparations = shownCommands('ExecStartPre')
  const tried = preparations.filter(({ flags }) => !isOn('PermissionsStartOnly') && !NEEDS_ROOT.test(flags))
  const commands = [...tried, ...shownCommands('ExecStart')]
  if (commands.some(({ isExact }) => !isExact)) return `the quoting of a command of ${name} is unknown`
  const hasGrants = /^\s*((Load|Set|Import)Credential|AmbientCapabilities)/m.test(text)
  return {
    unit: name,
    commands: commands.map(({ words, flags }, i) => {
      const expanded = words.flatMap((word) => expandedWord(word, variables))
      return MAY_FAIL.test(flags) && i < tried.length ? ['sh', '-c', '"$@" || :', '-', ...expanded] : expanded
    }),
    forks: ['forking', 'oneshot'].includes(values('Type')[0] ?? '') || isOn('RemainAfterExit'),
    directories: Object.entries(DIRECTORY_ROOTS).flatMap(([kind, root]) =>
      (values(`${kind}Directory`)[0]?.match(/\S+/g) ?? []).map((directory) => `${root}/${directory}`),
    ),
    hasPrivateTmp: isOn('PrivateTmp'),
    missing: values('LoadState')[0] === 'loaded' ? output.lines('missing') : ['a valid unit file'],
    // systemd does not notice the first drop-in of a unit.
    needsReload: isOn('NeedDaemonReload') || output.lines('drop-ins').some((file) => !files.includes(file)),
    doubt: tried.length < preparations.length || hasGrants ? `a part of ${name} needs root` : undefined,
  }
}

/** systemd does not show which spaces were quoted, so the words come from the matching line of the unit's files. */
function wordsOf(
  line: string,
  written: readonly (readonly string[])[],
): { words: readonly string[]; isExact: boolean } {
  const unprefixed = written.map(([program = '', ...rest]) => [program.replace(/^[-+!:]+/, ''), ...rest])
  const words = unprefixed.findLast((candidate) => candidate.join(' ') === line)
  return { words: words ?? line.split(' '), isExact: words !== undefined || !written.flat().join('').includes(' ') }
}

/** systemd splits the value of a variable that is a word of its own and has no braces. */
function expandedWord(word: string, variables: Variables): readonly string[] {
  if (/^\$\w+$/.test(word)) return withVariables(word, variables).match(/\S+/g) ?? []
  return [word.replace(/\$\$|\$\{\w+\}/g, (reference) => withVariables(reference, variables))]
}

/** systemd reads the unit and its environment files outside the view. */
export function plannedVariables(unit: Unit | undefined, planned: Texts): Variables {
  if (unit === undefined) return {}
  const files = [...planned].flatMap(([path, text]): FlagFile[] => {
    if (unit.environmentFiles.includes(path)) return [{ path, text, syntax: 'environment', isOwn: true }]
    return path.includes('/systemd/') ? [{ path, text, syntax: 'unit', isOwn: true }] : []
  })
  return unitVariables({ name: unit.name, files }, planned)
}
