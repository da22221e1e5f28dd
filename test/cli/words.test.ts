import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { FIRST_SCREEN } from '../../src/cli/first-screen.ts'
import { boundedLines } from '../../src/cli/terminal/read-lines.ts'
import { shellLine } from '../../src/cli/words/shell-line.ts'
import { translate } from '../../src/cli/words/translate.ts'
import { complete } from '../../src/operations/meta/complete/complete.ts'
import { ZkopsError } from '../../src/support/errors.ts'
import { LIMITS } from '../../src/support/limits.ts'
import { shellWords, ZKCLI_SYNTAX } from '../../src/support/shell-words.ts'
import { findCommand, resolveMeaning } from '../../src/support/words/find-command.ts'
import { COMMON_WORDS, entriesOf, FLAGS, WORDS } from '../../src/support/words/table.ts'
import { manifestCommands } from '../helpers/cli/manifest.ts'
import { ROOT, zkops } from '../helpers/cli/run.ts'

const { commands } = JSON.parse(readFileSync(join(ROOT, 'oclif.manifest.json'), 'utf8'))
const vocabulary = { ids: Object.keys(commands), syntaxOf: async (id) => commands[id] }
const text = ({ id, argv }) => [...id.split(':'), ...argv].join(' ')
const translated = (line) => translate(findCommand(vocabulary.ids, shellWords(line).words), vocabulary)
const hintOf = (line) => translated(line).then(text, (error) => error.hint)
const unknownFlags = (id, words) =>
  words.filter((word) => word.startsWith('--') && !(word.slice(2).split('=')[0] in commands[id].flags))
const SNAPSHOT = join(ROOT, 'test/fixtures/examples/snapshot.184')

test.each([
  ['status', 'ensemble status'],
  ['health', 'health check'],
  ['health --quiet', 'health check --quiet'],
  ['cluster status', 'ensemble status'],
  ['stat', 'ensemble metrics --command=stat --here'],
  ['stat --json', 'ensemble metrics --json --command=stat --here'],
  ['srvr zk1 2181', 'ensemble metrics --command srvr --here --connect=zk1:2181'],
  ['ruok -server zk1 --sudo --timeout 1s', 'ensemble metrics --connect zk1 --sudo --timeout 1s --command ruok --here'],
  ['ruok --json', 'ensemble metrics --json --command ruok --here'],
  ['ruok --ensemble prod', 'ensemble metrics --ensemble prod --command ruok --here'],
  ['srvr -w json', 'ensemble metrics --json --command srvr --here'],
  ['mntr --json', 'ensemble metrics --json --command mntr --here'],
  ['cons --member 2', 'ensemble metrics --member 2 --command cons --here'],
  ['version -c zk1', 'ensemble status -c zk1 --versions'],
  ['config -c zk1', 'ensemble metrics -c zk1 --settings'],
  ['config get initLimit', 'ensemble metrics initLimit --settings'],
  ['config get tickTime --json', 'ensemble metrics tickTime --json --settings'],
  ['config set a=1,2 b=3 -y', 'roll config --execute --set a=1,2 --set b=3'],
  ['config set a b=3', 'roll config --set a=b=3'],
  ['watch /a', 'znode watch /a --children'],
  ['watch /a --format jsonl', 'znode watch /a --format jsonl --children'],
  ['watch /a --prefix', 'znode watch /a --recursive --children'],
  ['logs 1 2181', 'ensemble logs 1 2181'],
  ['txnlog ./log.1', 'log dump ./log.1'],
  ['snapshot -d snapshot.a', 'snapshot dump snapshot.a'],
  ['del /app/ --prefix', 'znode rm /app --recursive --keep-root'],
  ['-server zk1:2181 -timeout 3000 -r ls -R /', 'znode ls --connect zk1:2181 --timeout 3000ms -R /'],
  ['-server zk1:2181', 'shell --connect zk1:2181'],
  ['log --json verify x', 'log verify --json x'],
  ['--endpoints=http://a:2181,http://b:2181 endpoint status -w table', 'ensemble status --connect a:2181,b:2181'],
  ['member list -w json', 'ensemble status --json'],
  ['znode getacl /a', 'znode stat /a --acl-only'],
  ['acl add /a sasl:app:r', 'znode setacl /a --add sasl:app:r'],
  ['znode delete -v 3 /a -y', 'znode rm --if-version 3 /a --execute'],
  ['znode deleteall /a', 'znode rm /a --recursive'],
  ['set /a v 3', 'znode set /a v --if-version=3'],
  ['set /a 3', 'znode set /a 3'],
  ['set /a v -1', 'znode set /a v'],
  ['delete /a 0', 'znode rm /a --if-version=0'],
  ['deleteall /a 0', 'znode rm /a 0 --recursive'],
  ['rm -rf /a', 'znode rm --recursive /a --if-exists'],
  ['rm -fR /a', 'znode rm -R /a --if-exists'],
  ['rm -f /a', 'znode rm /a --if-exists'],
  ['rm /a --data -f', 'znode rm /a --data -f'],
  ['rm -fv /a', 'znode rm -fv /a'],
  ['grep -rniq needle /a', 'znode find -i -q /a --data=needle'],
  [`grep -ri needle ${SNAPSHOT}`, `snapshot find -i ${SNAPSHOT} --data=needle`],
  ['df -h', 'data ls --usage'],
  ['df -o json', 'data ls --json --usage'],
  ['df --verify', 'data ls --verify --usage'],
  ['snapshots', 'data ls'],
  ['sessions 0x1f', 'ensemble sessions --session=0x1f'],
  ['rm /a --yes=false', 'znode rm /a --yes=false'],
  ['create -c /a -c zk1', 'znode create --container /a -c zk1'],
  ['create -t 500 /a v world:anyone:r', 'znode create --ttl 500ms /a v --acl=world:anyone:r'],
  ['put key value', 'znode set /key value --create'],
  ['put /a -- -y', 'znode set /a --create -- -y'],
  ['set /a --data -y', 'znode set /a --data -y'],
  ['get -s -w /a', 'znode watch /a'],
  ['get /a --prefix --keys-only', 'znode find /a'],
  ['ls -w /a', 'znode watch /a --children'],
  ['grep -c zk1 needle /a', 'znode find -c zk1 /a --data=needle'],
  ['find / -name "lock*"', 'znode find / --match **/lock*'],
  [`cat ${SNAPSHOT} /app`, `snapshot cat ${SNAPSHOT} /app`],
  ['ls /tmp', 'znode ls /tmp'],
  ['config validate zoo.cfg', 'config lint zoo.cfg'],
  ['config set snapCount 5', 'roll config --set snapCount=5'],
  ['config set snapCount=5', 'roll config --set snapCount=5'],
  ['config -c', 'reconfig show'],
  ['reconfig -s -remove 3,4', 'reconfig remove 3 4'],
  ['data purge -n 3', 'data purge --keep 3'],
  ['restart', 'roll restart --here'],
  ['restart 2 3', 'roll restart --member=2,3'],
  ['restart --all -c ssh://zk1', 'roll restart -c ssh://zk1'],
  ['restart zk2', 'roll restart --member=zk2'],
  ['inspect list', 'inspect list'],
  ['status zk1', 'ensemble status --connect=zk1'],
  ['status ssh://zk', 'ensemble status --connect=ssh://zk'],
  ['status leader', 'ensemble status leader'],
  ['status --all', 'ensemble status'],
  ['ruok localhost', 'ensemble metrics --command ruok --here --connect=localhost'],
  ['ruok --all', 'ensemble metrics --all --command ruok --here'],
  ['mntr 10.0.0.1', 'ensemble metrics --command mntr --here --connect=10.0.0.1'],
  ['mntr p99', 'ensemble metrics p99 --command mntr --here'],
  ['cons 10.0.0.1', 'ensemble metrics 10.0.0.1 --command cons --here'],
  ['certs zk1.pem', 'health certs zk1.pem'],
  ['ls zk1:2181,zk2:2181/app', 'znode ls /app --connect=zk1:2181,zk2:2181'],
  ['set /a zk1:2181/app', 'znode set /a zk1:2181/app'],
  ['diff -c zk1', 'ensemble divergence -c zk1'],
  ['compare --path /a', 'ensemble divergence --path /a'],
  ['diff /app/a /app/b', 'znode diff live live --path=/app/a --path-b=/app/b'],
  [`compare ${SNAPSHOT} /app/b`, `znode diff ${SNAPSHOT} /app/b`],
  ['history /a', 'log history /a'],
  ['remove /a', 'znode rm /a'],
  ['remove 4', 'reconfig remove 4'],
  ['du -h /a', 'znode du /a'],
  ['export /a a.jsonl', 'znode export /a --output=a.jsonl'],
  ['import a.jsonl /b', 'znode import a.jsonl --to=/b'],
  ['-c zk1 upgrade 3.9.5', 'roll upgrade -c zk1 --to=3.9.5'],
  ['backup --to /b', 'backup create --repo /b'],
  ['restore /b --install', 'backup restore --install --repo=/b'],
  ['restore --server 1=a 2=b', 'backup restore --server 1=a 2=b'],
])('%s runs %s', async (line, meant) => {
  expect(text(await translated(line))).toBe(meant)
})

test.each([
  ['lgo dump log.1', 'Did you mean: zkops log dump log.1'],
  ['-c zk1 stauts', 'Did you mean: zkops -c zk1 status'],
  ['health chek', 'Did you mean: zkops health check'],
  ['generate --profile small', 'Did you mean: zkops config generate --profile small'],
  ['session 0x1f -c zk1', 'Did you mean: zkops session list 0x1f -c zk1'],
  ['let /a', 'Did you mean: zkops get /a'],
  ['znode getacls /a', 'Did you mean: zkops znode getAcl /a'],
  ['see /a', 'See zkops --help.'],
  ['-server zk1:2181 setquota -n 5 "/a b" -y', "Run: zkCli.sh -server zk1:2181 setquota -n 5 '/a b'"],
  ['setquota -n 5 /a', 'Run: zkCli.sh -server HOST:PORT setquota -n 5 /a'],
  ['srst -c ssh://zk1', 'Run: echo srst | nc HOST PORT'],
  ['mv /a /b -c zk1', 'Run: zkops cp /a /b -c zk1 && zkops rm -r /a -c zk1'],
  ['ls / --auth digest:bob:s3cret', 'Run: zkops ls / --auth-user bob'],
  ['addauth digest bob:s3cret', 'Run: zkops shell --auth-user bob'],
  ['removewatches -c /a', 'Run: zkops watch /'],
  ['history', 'Run: zkops shell'],
  ['stop 2 -c ssh://zk1', 'Run: zkops restart 2 -c ssh://zk1 --dry-run'],
  ['srst -c zk1:2182', 'Run: echo srst | nc zk1 2182'],
])('%s leads to one line', async (line, hint) => {
  expect(await hintOf(line)).toBe(hint)
})

test('the advice for a word keeps sudo', async () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  vi.stubEnv('SUDO_COMMAND', '/usr/bin/zkops whoami')
  vi.stubEnv('USER', 'root')
  vi.stubEnv('PATH', '/usr/bin')
  expect(await hintOf('whoami')).toBe('Run: echo whoami | sudo zkops shell')
})

test('-h asks for help, except with the words that print sizes', () => {
  const isHelp = (line) => findCommand(vocabulary.ids, line.split(' ')).isHelp
  expect(['df -h', '-c zk1 du -h /', 'du --help', 'znode du -h', 'ls -h'].filter(isHelp)).toEqual([
    'du --help',
    'znode du -h',
    'ls -h',
  ])
})

test.each([
  [['snapshot', 'find', SNAPSHOT, '--data=^WITH STAT', '-qi'], 0, /^$/],
  [['snapshot', 'find', SNAPSHOT, '--data=^WITH STAT', '-q'], 1, /^$/],
  [['snapshot', 'find', SNAPSHOT, '--data=^WITH STAT'], 0, /^$/],
  [['data', 'ls', '--usage', dirname(SNAPSHOT)], 0, /^ +USED +FREE +DIRECTORY\n.*iB .*iB .*examples\n$/],
  [['set', '/a', '--file', '/dev/null', '--non-empty'], 2, /^$/],
])('%j exits with %i', async (argv, exitCode, stdout) => {
  expect(await zkops(argv)).toMatchObject({ exitCode, stdout: expect.stringMatching(stdout) })
})

describe('the table', () => {
  test('names only commands and flags that exist, and hides no command', () => {
    for (const [spelling, meaning] of entriesOf(WORDS)) {
      expect(vocabulary.ids).not.toContain(spelling.replaceAll(' ', ':'))
      const { id, implied, advice } = resolveMeaning(vocabulary.ids, meaning)
      if (advice === undefined) expect(unknownFlags(id, implied), spelling).toEqual([])
    }
    for (const [command, rows] of Object.entries(FLAGS).filter(([name]) => name !== '*')) {
      for (const [spellings, meaning] of rows) {
        const { id, implied } = resolveMeaning(vocabulary.ids, meaning)
        expect(unknownFlags(id || command.replace(' ', ':'), implied), `${command} ${spellings}`).toEqual([])
      }
    }
  })

  test('leaves the example and every own flag of each command as they are', { tags: ['slow'] }, async () => {
    for (const { id, words, examples } of manifestCommands()) {
      const flags = Object.values(commands[id].flags).flatMap(({ name, aliases = [], type }) =>
        [name, ...aliases].map((flag) => `--${flag}${type === 'option' ? ' json' : ''}`),
      )
      const name = words.join(' ')
      const typed = examples.flatMap((example) => new RegExp(`^zkops (${name} [^|&]*)$`).exec(example)?.[1] ?? [])
      for (const line of [...typed, ...flags.map((flag) => `${name} ${flag}`)]) {
        expect(text(await translated(line))).toBe(shellWords(line).words.join(' '))
      }
    }
  })

  test('has the words that help names', () => {
    expect(entriesOf(WORDS).map(([spelling]) => spelling)).toEqual(expect.arrayContaining(COMMON_WORDS.split(', ')))
  })

  test('is offered by completion', async () => {
    const offered = async (...words) => (await complete(ROOT, 'fish', words)).candidates.map(({ value }) => value)
    expect(await offered('delete')).toEqual(['delete', 'deleteall'])
    expect(await offered('member', 'pro')).toEqual(['promote'])
    expect(await offered('-c', 'zk1', 'ls', '--rec')).toEqual(['--recursive'])
  })
})

test('any line gives a command or a usage error', async () => {
  const known = [...entriesOf(WORDS), ...entriesOf(Object.values(FLAGS).flat())].flatMap(([spelling]) =>
    spelling.split(' '),
  )
  const word = fc.oneof(
    fc.constantFrom(...known),
    fc.constantFrom('--', '', '/a', '{1}', 'constructor', '__proto__'),
    fc.string(),
  )
  const property = fc.property(fc.array(word, { maxLength: 5 }), (argv) =>
    translate(findCommand(vocabulary.ids, argv), vocabulary).then(
      ({ id }) => vocabulary.ids.includes(id),
      (error) => error instanceof ZkopsError && error.code.startsWith('usage'),
    ),
  )
  await fc.assert(property, { seed: 1, numRuns: 300 })
})

test('the first screen fits a terminal, and its lines are complete commands', async () => {
  const lines = FIRST_SCREEN.split('\n')
  expect(lines.length).toBeLessThanOrEqual(24)
  expect(lines.filter((line) => line.length > 80)).toEqual([])
  const shown = lines.flatMap((line) => /^ {2}zkops (.*?)( {2}|$)/.exec(line)?.[1] ?? [])
  expect(shown.length).toBeGreaterThan(10)
  for (const line of shown) {
    const { id, argv } = await translated(line)
    expect(unknownFlags(id, argv), line).toEqual([])
  }
})

describe('a line of the shell', () => {
  const flags = [
    { flag: '-c', value: 'zk1', words: ['-c', 'zk1'] },
    { flag: '--execute', words: ['--execute'] },
  ]
  const inShell = (line) => shellLine(shellWords(line).words, { cwd: '/app', flags }, vocabulary).then(text)

  test.each([
    ['ls', 'znode ls /app -c zk1'],
    ['stat ..', 'znode stat / -c zk1'],
    ['set -v 1 mode on', 'znode set --if-version 1 /app/mode on -c zk1 --execute'],
    ['create -c box', 'znode create --container /app/box -c zk1 --execute'],
    ['set mode - 2', 'znode set /app/mode --if-version=2 --data=- -c zk1 --execute'],
    ['create mode --data -', 'znode create /app/mode --data - -c zk1 --execute'],
    ['deleteall', 'znode rm --recursive -c zk1 --execute'],
    ['cp a file:a', 'znode cp /app/a file:a -c zk1 --execute'],
    ['zkops znode undo ID --connect zk2', 'znode undo ID --connect zk2 --execute'],
  ])('%s runs %s', async (line, meant) => {
    expect(await inShell(line)).toBe(meant)
  })

  test('keeps the quotes and backslashes inside a value, as zkCli.sh does', async () => {
    expect(ZKCLI_SYNTAX.split(String.raw`set C:\dir\ "C:\a b\" {"k":"\n"} '{"a": 1}' ""`).words).toEqual([
      'set',
      'C:\\dir\\',
      'C:\\a b\\',
      String.raw`{"k":"\n"}`,
      '{"a": 1}',
      '',
    ])
    expect(ZKCLI_SYNTAX.split('get "a b').isUnbalanced).toBe(true)
    const property = fc.property(fc.string(), (name) => {
      const [typed] = ZKCLI_SYNTAX.escape([`/${name}`])
      expect(ZKCLI_SYNTAX.split(typed).words).toEqual([`/${name}`])
      expect(ZKCLI_SYNTAX.lastWord(`get ${typed}`)).toEqual([typed, `/${name}`])
    })
    await fc.assert(property, { seed: 1 })
  })

  test.each([
    ['get ', '', ''],
    ['get "/a b', '"/a b', '/a b'],
    ['get "/a b/"c', '"/a b/"c', '/a b/c'],
  ])('completes the end of %j', (line, typed, word) => expect(ZKCLI_SYNTAX.lastWord(line)).toEqual([typed, word]))

  test('may be as long as its limit, and no longer', { tags: ['slow'] }, async () => {
    const { bytes } = LIMITS.shellLine
    const values = ['x'.repeat(bytes), `"${'x '.repeat(bytes / 2)}"`, `"${'\\"'.repeat(bytes / 2)}"`]
    expect(values.map((value) => ZKCLI_SYNTAX.split(value).words.length)).toEqual([1, 1, 1])

    const lengths = []
    const read = async () => {
      for await (const line of boundedLines(Readable.from(['a\r\nb', 'c\n', values[0], '\n', values[0], 'x']))) {
        lengths.push(line.length)
      }
    }
    await expect(read()).rejects.toMatchObject({ code: 'input.too-long' })
    expect(lengths).toEqual([1, 0, 2, bytes])
  })

  test('the advice for mv consists of lines of the shell', async () => {
    await expect(inShell('mv a b')).rejects.toMatchObject({ hint: 'Type "cp a b" and, if that succeeds, "rm -r a".' })
  })

  test('the advice for logs has the address of the host', async () => {
    await expect(inShell('logs')).rejects.toMatchObject({
      hint: 'Run: zkops ensemble logs --connect ssh://zk1/clientPort=2181',
    })
  })

  test('a command to run outside the shell selects the same ensemble', async () => {
    const inventory = [{ flag: '--inventory', words: ['--inventory', 'test.yaml'] }]
    await expect(shellLine(['health'], { cwd: '/', flags: inventory }, vocabulary)).rejects.toMatchObject({
      hint: 'Run: zkops health check --inventory test.yaml',
    })
  })

  test.each(['restart', 'shell', 'set mode --file -', 'import -'])('%s is a usage error', async (line) => {
    await expect(inShell(line)).rejects.toMatchObject({ code: 'usage' })
  })
})
