import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { clock } from '../../../src/support/clock.ts'
import { reservePorts } from '../servers/ports.ts'
import { type FakeMember, fakeMember, fakeResponses, LOOKING_RESPONSES } from './fake-member.ts'

type Mode = 'leader' | 'follower' | 'observer'

/**
 * Scripted members that can be restarted and can change their leader, for states that a real ensemble does not reach on
 * demand.
 */
export class FakeEnsemble implements AsyncDisposable {
  readonly inventory: string
  private readonly running = new Map<number, FakeMember>()
  readonly ports: readonly number[]
  private readonly versions: string[]
  private leader: number
  /** The configuration versions with which members start, if not the usual one. */
  readonly configVersions = new Map<number, string>()

  private readonly observers: readonly number[]

  constructor(ports: readonly number[], versions: readonly string[], observers: readonly number[], fields: string) {
    this.ports = ports
    this.versions = [...versions]
    this.observers = observers
    this.leader = 2
    this.inventory = join(mkdtempSync(join(tmpdir(), 'zkops-fake-')), 'zkops.yaml')
    const servers = ports.map(
      (port, i) =>
        `      - {id: ${i + 1}, host: 127.0.0.1, zone: z${i + 1}, role: ${this.roleOf(i + 1)}, ports: {client: ${port}, admin: null}}`,
    )
    const shared = fields.split('\n').map((line) => `    ${line}`)
    writeFileSync(this.inventory, `ensembles:\n  prod:\n${shared.join('\n')}\n    servers:\n${servers.join('\n')}\n`)
  }

  static async start(
    fields: string,
    versions: readonly string[] = ['3.8.6', '3.8.6', '3.8.6'],
    observers: readonly number[] = [],
  ): Promise<FakeEnsemble> {
    const ports = await reservePorts(versions.length)
    const ensemble = new FakeEnsemble(ports, versions, observers, fields)
    for (const [i] of versions.entries()) await ensemble.begin(i + 1)
    return ensemble
  }

  async begin(id: number): Promise<void> {
    const membership = [
      ...this.ports.map(
        (port, i) => `server.${i + 1}=127.0.0.1:${2000 + i}:${3000 + i}:${this.roleOf(i + 1)};127.0.0.1:${port}`,
      ),
      `version=${this.configVersions.get(id) ?? '100000000'}`,
    ]
    const mode: Mode = id === this.leader ? 'leader' : this.observers.includes(id) ? 'observer' : 'follower'
    const words = fakeResponses({ id, mode, zxid: '0x100000005', version: this.versions[id - 1]!, membership })
    this.running.set(id, await fakeMember({ kind: 'words', words }, this.ports[id - 1]))
  }

  async end(id: number): Promise<void> {
    await this.running.get(id)?.[Symbol.asyncDispose]()
    this.running.delete(id)
  }

  /** Keeps the member in an election until it is restarted. */
  async startElection(id: number): Promise<void> {
    await this.end(id)
    this.running.set(id, await fakeMember({ kind: 'words', words: LOOKING_RESPONSES }, this.ports[id - 1]))
  }

  /** Keeps the member down for 250 ms. */
  async restart(id: number, version?: string): Promise<void> {
    await this.end(id)
    await clock.sleep(250)
    if (version !== undefined) this.versions[id - 1] = version
    await this.begin(id)
  }

  /** Makes the member the leader, and the old leader a follower, without a pause. */
  async lead(id: number): Promise<void> {
    const old = this.leader
    this.leader = id
    for (const one of [old, id]) {
      await this.end(one)
      await this.begin(one)
    }
  }

  private roleOf(id: number): string {
    return this.observers.includes(id) ? 'observer' : 'participant'
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of [...this.running.keys()]) await this.end(id)
    rmSync(dirname(this.inventory), { recursive: true, force: true })
  }
}
