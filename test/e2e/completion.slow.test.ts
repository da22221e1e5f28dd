import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { createExampleDirectory, resetExampleDirectory } from '../helpers/cli/example-directory.ts'
import { inPty } from '../helpers/cli/pty.ts'

/** What a shell has to be told, and a line that loads the completion. */
const SHELLS = {
  bash: [['bash', '--norc', '-i'], 'eval "$(zkops completion bash)"'],
  zsh: [['zsh', '-f', '-i'], 'autoload -U compinit; compinit -u -D; bindkey -e; source <(zkops completion zsh)'],
  fish: [['fish', '--no-config', '-i'], 'zkops completion fish | source'],
} as const

/** What is typed before Tab, and the words that the line then has. */
const CASES: readonly (readonly [typed: string, completed: string])[] = [
  ['zkops log du', 'zkops log dump'],
  ['zkops quorum ', 'zkops quorum simulate'],
  ['zkops config inv', 'zkops config inventory'],
  ['zkops log dump --ty', 'zkops log dump --type'],
  ['zkops log dump --format js', 'zkops log dump --format jsonl'],
  ['zkops log dump --format=js', 'zkops log dump --format=jsonl'],
  ['zkops ensemble status --ensemble st', 'zkops ensemble status --ensemble staging'],
  ['zkops reconfig remove --ensemble staging 1', 'zkops reconfig remove --ensemble staging 17'],
  ['zkops log verify version-2/log.18', 'zkops log verify version-2/log.185'],
  ['zkops snapshot verify version-2/s', 'zkops snapshot verify version-2/snapshot.184'],
  ['zkops snapshot verify a\\ copy/s', 'zkops snapshot verify a copy/snapshot.184'],
  ['zkops snapshot verify "a copy/s', 'zkops snapshot verify a copy/snapshot.184'],
  ['zkops config lint conf/z', 'zkops config lint conf/zoo.cfg'],
  ['zkops snapshot ls version-2/snapshot.184 /app/conf', 'zkops snapshot ls version-2/snapshot.184 /app/config'],
  ['zkops snapshot ls version-2 /zoo', 'zkops snapshot ls version-2 /zookeeper/'],
  ['zkops explain log.torn', 'zkops explain log.torn-tail'],
  ['zkops help server-d', 'zkops help server-does-not-start'],
]

let stage: string
beforeAll(() => {
  stage = createExampleDirectory()
  resetExampleDirectory(stage)
  cpSync(join(stage, 'version-2'), join(stage, 'a copy'), { recursive: true })
  writeFileSync(
    join(stage, 'zkops.yaml'),
    'ensembles:\n  prod: {connect: zk1}\n  staging:\n    servers: [{id: 17, host: zk17}, {id: 28, host: zk28}]\n',
  )
})
afterAll(() => rmSync(stage, { recursive: true, force: true }))

const isThere = (shell: string) => process.env.CI !== undefined || spawnSync(shell, ['-c', 'true']).error === undefined

test.each(Object.keys(SHELLS).filter(isThere))('Tab in %s', { timeout: 300_000 }, async (name) => {
  const [command, load] = SHELLS[name as keyof typeof SHELLS]
  const told = join(stage, `${name}.txt`)
  const env = { PATH: `${join(stage, 'bin')}:${process.env.PATH}`, HOME: stage, PS1: '> ' }
  const shell = inPty(command, { cwd: stage, env, columns: 200 })
  const lines = () => (existsSync(told) ? readFileSync(told, 'utf8').trim().split('\n') : [])
  const line = async (keys: string) => {
    const before = lines().length
    shell.send(keys)
    await vi.waitFor(() => expect(lines().length, shell.output().slice(-500)).toBeGreaterThan(before), 60_000)
  }
  await line(`${load}; echo loaded > ${told}\r`)
  // Ctrl-A and Ctrl-E: to the beginning and to the end of the line, which is then told instead of run
  for (const [typed] of CASES) await line(`${typed}\t\x01echo \x05 >> ${told}\r`)
  shell.send('exit\r')
  await shell.end
  expect(lines().slice(1)).toEqual(CASES.map(([, completed]) => completed))
})
