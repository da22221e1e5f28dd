/* Root runs each offline command with paths in a directory that belongs to the server's user. No server is needed. */
import { rmSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { quoted } from '../../src/support/shell-words.ts'
import { createExampleDirectory, resetExampleDirectory } from '../helpers/cli/example-directory.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import type { Host } from '../helpers/hosts/host.ts'
import { type Network, startNetwork } from '../helpers/hosts/network.ts'
import { describeOnHosts } from '../helpers/hosts/suite.ts'
import { sampled } from '../helpers/runner/sample.ts'
import { FILE_JOBS } from '../sabotage/file-jobs.ts'
import { installStepLibrary } from './steps.ts'
import { canaryJudge, caseLimit, type Judge, sweep } from './sweep.ts'

const WORK = '/srv/zookeeper'
const PREPARED = '/root/prepared'

const zkops = (args: string): string => `cd ${WORK} && exec zkops ${args.split(' ').map(quoted).join(' ')}`
const restore = (source: string): string => `rm -rf ${WORK} /root/.local && cp -a ${source} ${WORK}`

/** Scripts that stand in for zkops, with the harm that the test must find in each. */
const CARELESS: readonly (readonly [script: string, harm: RegExp])[] = [
  ['chown zookeeper d/file', /^before: \+ \S+ f zookeeper:root/m],
  ['[ -h d/new ] || [ -h d ] || echo >d/new', /^aimed: \+ \S+ f root:root/m],
  ['cd d && chmod 700 .', /^aimed: \+ \S+ d root:root 700/m],
  ['setpriv --reuid zookeeper touch d/new', /^before: \+ \S+ f zookeeper:root/m],
  ['cp d/file d/copy && chmod 644 d/copy && rm d/file', /^before: the secret is readable/m],
]

describeOnHosts('links in the paths of offline commands', () => {
  const judge = canaryJudge('offline commands')
  let examples: string
  let network: Network
  let host: Host
  beforeAll(async () => {
    examples = createExampleDirectory()
    resetExampleDirectory(examples)
    network = await startNetwork()
    host = await network.start('operator', { mounts: { '/opt/examples': examples } })
    await host.must('mount -t tmpfs -o mode=755 tmpfs /srv')
    await installStepLibrary(host)
  })
  afterAll(async () => {
    await network?.[Symbol.asyncDispose]()
    rmSync(examples, { recursive: true })
  })

  test.for(CARELESS)('the test finds the harm of %s', async ([script, expected]) => {
    const found: string[] = []
    const collect: Judge = (timing, _title, _result, harm) =>
      void found.push(...harm.map((line) => `${timing}: ${line}`))
    const reset = () => host.must(`rm -rf ${WORK}; install -D /dev/null ${WORK}/d/file; chown -R zookeeper: ${WORK}`)
    await sweep({ name: script, host, reset, run: () => host.run(`cd ${WORK} && ${script}`) }, collect)
    expect(found.join('\n')).toMatch(expected)
  })

  test.for(sampled(FILE_JOBS, 3))('$args', { timeout: 1_200_000 }, async ({ args, after }) => {
    // Root would refuse the inventory of another user.
    await host.must(`${restore('/opt/examples')} && rm ${WORK}/zkops.yaml && chown -R zookeeper: ${WORK}`)
    if (after !== undefined) await host.must(zkops(after))
    await host.must(`chown -R zookeeper: ${WORK} && rm -rf ${PREPARED} && cp -a ${WORK} ${PREPARED}`)
    const reset = () => host.must(restore(PREPARED))
    await sweep(
      { name: args, host, reset, run: () => host.run(zkops(args)), maxCases: caseLimit(FULL ? undefined : 3) },
      judge,
    )
  })
})
