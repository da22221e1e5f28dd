import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { expectValid } from '../assertions/schema.ts'
import { zkopsInProcess } from '../cli/in-process.ts'
import { zkops } from '../cli/run.ts'
import type { TestEnsemble } from '../servers/ensemble.ts'
import { type RealServer, startServer } from '../servers/server.ts'
import { createJoiners } from './config-joiner.ts'
import { idOfState } from './roll.ts'

export interface Outcome {
  readonly exitCode: number | null
  readonly result: {
    readonly outcome?: string
    readonly undo?: string
    readonly plan: {
      readonly steps: readonly { readonly action: string; readonly target: string; readonly detail: string }[]
      readonly undo: string
    }
    readonly refused: { readonly code: string; readonly why: string } | null
    readonly verified: readonly { readonly check: string; readonly ok: boolean | null; readonly detail: string }[]
    readonly prechecks: readonly Readonly<Record<'check' | 'about' | 'result' | 'detail', string>>[]
    readonly error?: { readonly code: string }
  }
  readonly text: string
}

export type Joiner = RealServer & {
  readonly id: number
  readonly line: string
  readonly clientPort: number
  readonly adminPort: number
}

/** Changes the membership of a real ensemble with zkops, and starts the joining servers. */
export interface ReconfigRunner extends AsyncDisposable {
  readonly env: Readonly<Record<string, string>>
  /** The flags that select the ensemble and the user. */
  readonly access: readonly string[]
  reconfig(args: readonly string[], env?: Readonly<Record<string, string>>): Promise<Outcome>
  /** Applies a change and expects all post-checks to pass. */
  done(...args: readonly string[]): Promise<Outcome>
  /** Expects the change to be refused with this code. */
  refused(code: string, ...args: readonly string[]): Promise<Outcome>
  /** Returns the membership, for example `1 2 4o`, where `o` marks an observer. */
  members(): Promise<string>
  leader(): Promise<number>
  follower(): Promise<number>
  /** Generates a joiner with `config joiner` and starts it. */
  joiner(id: number, role?: 'participant' | 'observer', source?: Parameters<typeof createJoiners>[5]): Promise<Joiner>
  /** The inventory fields for all servers, such as `exec` and `stop`. */
  readonly commands: Record<string, string>
  /**
   * Writes an inventory of the members and these joiners, with their AdminServers, and returns the flags that select
   * it.
   */
  inventory(...joiners: Joiner[]): readonly string[]
}

/** `directory` receives the files of joiners and the journals. */
export async function createReconfigRunner(
  ensemble: TestEnsemble,
  version: string,
  directory: string,
): Promise<ReconfigRunner> {
  const password = (await ensemble.password()).trim()
  const env = { ZKOPS_PASSWORD: password, XDG_STATE_HOME: join(directory, 'state') }
  const access = ['--connect', ensemble.connect, '--auth-user', 'super']
  const joiners: RealServer[] = []
  const runner: ReconfigRunner = {
    env,
    access,
    commands: {},
    async reconfig(args, own = {}) {
      const named = args.includes('--inventory') ? access.slice(2) : access
      const { exitCode, stdout, stderr } = await zkops(['reconfig', ...args, ...named, '--json'], {
        env: { ...env, ...own },
      })
      const result = JSON.parse(stdout)
      if (result.error === undefined) await expectValid(`reconfig-${args[0]}`, result)
      return { exitCode, result, text: `${stderr}${stdout}` }
    },
    async done(...args) {
      const outcome = await runner.reconfig([...args, '--execute'])
      expect(outcome.exitCode, outcome.text).toBe(0)
      expect(outcome.result.outcome).toBe('done')
      expect(outcome.result.verified.filter(({ ok }) => ok === false)).toEqual([])
      const passed = outcome.result.verified.filter(({ ok }) => ok === true).map(({ check }) => check.split(' ')[0])
      expect(passed, outcome.text).toEqual(expect.arrayContaining(['POST1', 'POST2', 'POST3']))
      return outcome
    },
    async refused(code, ...args) {
      const outcome = await runner.reconfig([...args, '--execute'])
      const actual = outcome.result.refused?.code ?? outcome.result.error?.code
      expect([outcome.exitCode, actual], outcome.text).toEqual([5, code])
      return outcome
    },
    async members() {
      const { stdout } = await zkopsInProcess(['reconfig', 'show', '--connect', ensemble.connect, '--json'])
      const { servers } = JSON.parse(stdout) as { servers: { id: number; role: string }[] }
      return servers.map(({ id, role }) => (role === 'observer' ? `${id}o` : String(id))).join(' ')
    },
    leader: () => idOfState(ensemble, 'leading'),
    follower: () => idOfState(ensemble, 'following'),
    async joiner(id, role = 'participant', source = undefined) {
      const [created] = await createJoiners(ensemble, version, join(directory, `j${id}`), [id], role, source)
      const { config, clientPort, adminPort, value } = created!
      const server = await startServer({ version, config, clientPort })
      joiners.push(server)
      return Object.assign(server, { id, clientPort, adminPort, line: `server.${id}=${value}` })
    },
    inventory(...joining) {
      const own = ensemble.status.servers.map(({ id, role, ...ports }) => ({ id, role, ...ports }))
      const others = joining.map(({ id, line, clientPort, adminPort }) => {
        const [, quorumPort, electionPort, role] = /:(\d+):(\d+):(\w+);/.exec(line)!
        return { id, role, quorumPort, electionPort, clientPort, adminPort }
      })
      const servers = [...own, ...others].map(({ id, role, quorumPort, electionPort, clientPort, adminPort }) => {
        const ports = `{quorum: ${quorumPort}, election: ${electionPort}, client: ${clientPort}, admin: ${adminPort}}`
        return `      - {id: ${id}, host: 127.0.0.1, role: ${role}, ports: ${ports}}`
      })
      const commands = Object.entries(runner.commands).map(([name, command]) => `    ${name}: ${command}\n`)
      const file = join(directory, 'zkops.yaml')
      writeFileSync(file, `ensembles:\n  prod:\n${commands.join('')}    servers:\n${servers.join('\n')}\n`)
      return ['--inventory', file]
    },
    async [Symbol.asyncDispose]() {
      for (const joiner of joiners.splice(0)) await joiner[Symbol.asyncDispose]()
    },
  }
  return runner
}
