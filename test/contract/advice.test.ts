/*
 * No message tells the operator to stop, restart or empty a ZooKeeper server, or to move or delete its files, unless the
 * same clause names the zkops command that does it after its checks. The sources are searched, so that this also covers
 * the sentences that are built at run time.
 *
 * A message also marks where its command ends, and leaves the place of the command to src/support/advice.ts.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../helpers/cli/run.ts'

const CLAUSE_START = /(?<=['"`]|[.,;:] |\b(?:then|and|or|first|otherwise|must|should) )/.source
const SERVER =
  /(?:stop|restart|kill|reboot|shut down|wipe|empty|resync) (?:[\w-]+ ){0,3}?(?:(?:servers?|members?|leader|followers?|observers?|voters?|survivors|ensemble|service|pods?|sides?|one|it|them)\b|\$\{)/
const FILES =
  /(?:move|delete|remove|rename|quarantine|truncate|purge|wipe|empty) (?:[\w'-]+ ){0,4}?(?:files?|logs?|snapshots?|director(?:y|ies)|data|version-2|myid)\b|quarantine (?:it|them)\b/
const INSTRUCTION = new RegExp(`${CLAUSE_START}(?:${SERVER.source}|${FILES.source})(?:(?![.,;] ).)*`, 'gi')
const GATED = /(?:with |: |\()"?zkops (?:data|epoch|roll|reconfig|recover|sandbox|snapshot build)\b/
/** Comments and descriptions give no advice, and neither do prohibitions. */
const NOT_ADVICE =
  /^\s*(?:\/?\*|\/\/).*|\b(?:summary|cause|evidence|source):\s+['"`].*|\b(?:do not|never|cannot|could|before you|(?:wipe|delete) (?:no|none)|a new or) (?:(?![.,;:] ).)*|whileStopped\('.*?'\)/gim

/** Each pattern is matched against "FILE: CLAUSE". */
const EXCEPTIONS: Readonly<Record<string, RegExp>> = {
  'The help of a command describes what the command itself does.': /^(?:commands|cli\/flags)\//,
  'These are the servers of applications, or throwaway ones.': /^(?:apps|sandbox|operations\/demo)\//,
  'The object is not a server or its data, but a file of zkops, a setting, a znode or another run of zkops.':
    /the state file|Remove snapshot\.\w|data in the subtree|unneeded data|another extension|the new files|(?:existing )?file elsewhere\.|^(?:change\/ensemble\/findings|config\/profiles\/|znodes\/stream\/|operations\/(?:znode\/|backup\/verify|health\/state-file))/,
  'No command moves a data directory, so the sentence names the check that must pass first.': /^support\/advice/,
  'A change has passed its checks, and cannot move this file itself.': /: move the \w+ (?:elsewhere )?manually/i,
  'zkops has made the checks, and the gated command follows.':
    /: resync the member: \$\{|^znodes\/members\/\S+ Resync \$\{/,
  'A roll or a membership change has checked this member, and holds the lock that another command would need.':
    /^(?:change\/restart\/|config\/upgrade\/changes|operations\/(?:roll\/(?:step|failure)|reconfig\/verify)|support\/codes\/stopped)/,
  'These are the ordered steps of a planned deployment that zkops cannot carry out itself.':
    /^operations\/(?:config\/(?:generate|joiner)\/|reconfig\/(?:plan\/(?:path-)?refusals|enable\/manual-steps)|roll\/config)|^ensemble\/client-ports\/closing/,
  'The operator has asked to replace the data, which needs stopped servers.':
    /^(?:operations\/(?:backup\/restore|recover\/|snapshot\/build\/)|change\/files\/\S+ stop it first)/,
  'Without exec, a step of the recovery names the check that must pass first.':
    /^operations\/diagnose\/recovery\/steps/,
  'Only a person can choose between two histories in one directory.': /logs and snapshots of the other/,
}

/** What `find` returns for each source file, as "FILE: CLAUSE". */
function inSources(find: (source: string) => readonly string[]): string[] {
  return readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts') && !file.includes('generated'))
    .flatMap((file) => find(readFileSync(join(ROOT, 'src', file), 'utf8')).map((clause) => `${file}: ${clause}`))
}

function ungated(source: string): readonly string[] {
  return (source.replace(NOT_ADVICE, '').match(INSTRUCTION) ?? []).filter((clause) => !GATED.test(clause))
}

test.each([
  'Otherwise correct the server.N entries of the members that differ and restart them. Run: zkops reconfig show',
  'Restore the setting, or move the data while the server is stopped',
  'Stop it, create a snapshot with "zkops data seed", and start it.',
  'Do not start the server. Move the snapshot out of version-2.',
  'Wipe and resync the other member.',
])('%j is rejected', (remedy) => {
  expect(ungated(`remedy: '${remedy}'`)).not.toEqual([])
})

test.each([
  'Quarantine the snapshot with zkops data repair.',
  'Do not stop or restart the server.',
  'Restart the clients.',
])('%j is accepted', (remedy) => {
  expect(ungated(`remedy: '${remedy}'`)).toEqual([])
})

test('no message gives ungated advice, and every exception is needed', { tags: ['slow'] }, () => {
  const found = inSources(ungated)
  const exceptions = Object.values(EXCEPTIONS)
  expect(found.filter((one) => !exceptions.some((pattern) => pattern.test(one)))).toEqual([])
  expect(exceptions.filter((pattern) => !found.some((one) => pattern.test(one)))).toEqual([])
})

const COMMAND_NAMES = Object.keys(JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8')).commands)
  .filter((id) => !/^(help|explain|schema|completion|inspect$)/.test(id))
  .map((id) => id.replaceAll(':', ' '))
const COMMAND = `zkops (?:${COMMAND_NAMES.join('|')})(?![\\w-])`
/** A flag takes the next word if that is not prose, or ends the clause. */
const ARGUMENT = /(?: --[a-z-]+(?: [a-z][\w.-]*(?=$|[.,;'`)]| --))?| [A-Z_]+| \$?\{[^}]*\})/.source
const UNCLEAR_COMMAND = new RegExp(
  [
    `${COMMAND}[^"\\n]*" (?:on|there)\\b`,
    `(?:\\bOn [^,.\\n]*(?:host|member|server|\\})[^,.\\n]*,|\\b[Rr]un on [^:\\n]+:).*?${COMMAND}`,
    `(?<!"(?:sudo )?|&& )${COMMAND}(?=(${ARGUMENT}*))\\1 [a-z]+(?![\\w=/-])`,
  ].join('|'),
  'gm',
)
const NEVER_COMPLETED = /^\s*(?:\/?\*|\/\/).*|\b(?:summary|cause|evidence|source):\s+['"`].*/gm
/** Help is printed as it is written. */
const HELP = /^(?:commands\/|cli\/(?:flags\/|first-screen))/

function unclearCommands(source: string): readonly string[] {
  return source.includes('zkops ') ? (source.replace(NEVER_COMPLETED, '').match(UNCLEAR_COMMAND) ?? []) : []
}

test.each([
  'Run "zkops log tail --follow" on a member.',
  'Run "zkops data doctor" on each member.',
  'Run zkops diagnose on the logs of all members.',
  'Run zkops data ls --verify to see why.',
  'On that host, run "zkops data purge".',
  'To see the changes, run on zk2: zkops config diff',
])('%j leaves the end or the place of its command to a guess', (remedy) => {
  expect(unclearCommands(`remedy: '${remedy}'`)).not.toEqual([])
})

test.each([
  'Run "zkops data ls --verify" to see why.',
  'Resync it with zkops data repair --remedy data.resync. Then start it.',
  'To see why, run: zkops data ls --verify',
])('%j is clear about its command', (remedy) => {
  expect(unclearCommands(`remedy: '${remedy}'`)).toEqual([])
})

test('every command is quoted or ends its clause, and only support/advice.ts gives it a place', () => {
  expect(inSources(unclearCommands).filter((one) => !HELP.test(one))).toEqual([])
})

test('no message calls diagnose by its alias, or data doctor "the doctor"', () => {
  const otherNames = (source: string) =>
    source.replace(/^\s*(?:\/?\*|\/\/).*/gm, '').match(/zkops doctor|the doctor/gi) ?? []
  expect(inSources(otherNames)).toEqual([])
})
