/* The ensemble of a campaign run and its faults. Everything here is known from the hosts and the witness, not from zkops. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { OpensslCa } from '../helpers/certificates/quorum-tls.ts'
import type { CliResult } from '../helpers/cli/run.ts'
import type { HostEnsemble } from '../helpers/hosts/ensemble.ts'
import type { Heal, Running } from '../helpers/hosts/host.ts'
import { until } from '../helpers/hosts/until.ts'
import type { Witness } from '../helpers/hosts/witness.ts'
import type { Endpoint, Fault } from './plan.ts'
import { applyState, type Harm, STATES, type StateName } from './states.ts'

/** An election takes a few seconds. Writes that stop for this long have stopped for another reason, even under load. */
export const ELECTION_LIMIT_MS = 45_000
/** Servers notice a silent peer after syncLimit, which is 5 s. */
const DETECTION_MS = 7000

export type Claim =
  'no write is lost' | 'a change is safe' | 'can lose' | 'state' | 'exit code' | 'ordinary changes work'

/** Evidence that a claim of zkops is false. It ends the run. */
export class Violation extends Error {
  readonly claim: Claim

  constructor(claim: Claim, message: string) {
    super(message)
    this.claim = claim
  }
}

export class World {
  readonly ensemble: HostEnsemble
  readonly witness: Witness
  readonly log: (step: string, detail?: string) => void
  /** The voters, in id order. */
  members: readonly number[]
  /** A running server that is not a member yet. */
  joiner: number | undefined
  readonly killed = new Set<number>()
  readonly paused = new Set<number>()
  operatorIsCutOff = false
  hidden: { readonly name: StateName; readonly id: number; readonly harms: Harm; readonly heal: Heal } | undefined
  /** Present if the members use quorum TLS. */
  readonly authority: OpensslCa | undefined
  #blocked: ((from: number, to: number, port: number) => boolean) | undefined
  #positions: readonly number[] = []
  #lastId: number

  constructor(ensemble: HostEnsemble, witness: Witness, log: World['log'], authority?: OpensslCa) {
    this.authority = authority
    this.ensemble = ensemble
    this.witness = witness
    this.log = log
    this.members = ensemble.ids
    this.#lastId = ensemble.ids.length
  }

  /** The members and the joiner. */
  get servers(): readonly number[] {
    return this.joiner === undefined ? this.members : [...this.members, this.joiner]
  }

  get hasNetworkFault(): boolean {
    return this.#blocked !== undefined
  }

  isRunning(id: number): boolean {
    return !this.killed.has(id) && !this.paused.has(id)
  }

  isBlocked(from: number, to: number, port: number): boolean {
    return from !== to && this.#blocked?.(from, to, port) === true
  }

  /** Fixes the positions of the members for an episode. */
  async assignPositions(): Promise<void> {
    const leader = await this.ensemble.leader(...this.members)
    this.#positions = [leader, ...this.members.filter((id) => id !== leader)]
  }

  idOf(endpoint: Endpoint): number {
    // An aborted change can leave fewer members than the plan expected.
    return endpoint === 'joiner' ? this.joiner! : this.#positions[endpoint % this.#positions.length]!
  }

  /** The mode of every member that serves. */
  async modes(): Promise<ReadonlyMap<number, string>> {
    const running = this.members.filter((id) => this.isRunning(id))
    const modes = await Promise.all(running.map(this.ensemble.mode))
    return new Map(running.flatMap((id, i) => (modes[i] === undefined ? [] : [[id, modes[i]] as const])))
  }

  /** Starts zkops, and records its output when it exits. */
  spawn(args: string): Running {
    const running = this.ensemble.spawn(args)
    const result = running.result.then((ended) => {
      this.log(`zkops ${args}: ${ended.signal ?? `exit ${ended.exitCode}`}`, running.output())
      return ended
    })
    return { ...running, result }
  }

  zkops(args: string): Promise<CliResult> {
    return this.spawn(args).result
  }

  async startJoiner(): Promise<void> {
    this.joiner = ++this.#lastId
    this.log(`start server ${this.joiner} as a joiner`)
    await this.ensemble.startJoiner(this.joiner, this.members)
    await this.ensemble.serving(this.joiner)
    this.witness.writeThrough(this.joiner)
  }

  async kill(...ids: readonly number[]): Promise<void> {
    this.log(`kill server ${ids.join(' and ')}`)
    for (const id of ids) this.killed.add(id)
    await this.ensemble.signal('KILL', ...ids)
  }

  async cutOffOperator(): Promise<void> {
    this.log('cut off the operator')
    this.operatorIsCutOff = true
    await this.ensemble.operator.isolate()
  }

  async hide(name: StateName, id: number): Promise<void> {
    this.log(`give server ${id} ${name}; server ${this.idOf(0)} leads`)
    this.hidden = { name, id, harms: STATES[name].harms, heal: await applyState(name, id, this) }
  }

  /** Applies a fault, and waits until the servers have reacted to it. */
  async inject(fault: Fault): Promise<void> {
    const { host } = this.ensemble
    const leader = this.idOf(0)
    if (fault.kind === 'cut off the operator') return this.cutOffOperator()
    if (fault.kind === 'kill') await this.kill(this.idOf(fault.member))
    if (fault.kind === 'pause') {
      const id = this.idOf(fault.member)
      this.log(`pause server ${id}`)
      this.paused.add(id)
      await this.ensemble.signal('STOP', id)
    }
    if (fault.kind === 'isolate the leader') {
      this.log(`isolate the leader, server ${leader}, from the other servers`)
      this.#blocked = (from, to) => from === leader || to === leader
      await host(leader).isolate(this.ensemble.operator, this.witness.host)
    }
    if (fault.kind === 'block') {
      const { ports, bothDirections, rejects } = fault
      const outward = fault.to.map((to) => [this.idOf(fault.from), this.idOf(to)] as const).filter(([a, b]) => a !== b)
      const pairs = [...outward, ...(bothDirections ? outward.map(([a, b]) => [b, a] as const) : [])]
      const paths = pairs.map((pair) => pair.join(' > ')).join(', ')
      this.log(`${rejects ? 'reject' : 'drop'} port ${ports.join(' and ')} on ${paths}; server ${leader} leads`)
      this.#blocked = (from, to, port) => ports.includes(port) && pairs.some(([a, b]) => a === from && b === to)
      const verdict = rejects ? 'reject with icmpx admin-prohibited' : 'drop'
      for (const [from, to] of pairs) await host(to).block({ from: host(from), ports, verdict })
      // Only connections to the leader are in use.
      if (pairs.every(([, to]) => to !== leader)) return
    }
    await this.#settle()
  }

  /** Removes all faults, and waits until all members accept writes. */
  async heal(): Promise<void> {
    const { ensemble, witness } = this
    const hadFault = this.#blocked !== undefined || this.killed.size + this.paused.size > 0 || this.operatorIsCutOff
    if (hadFault || this.hidden !== undefined) this.log('remove all faults')
    await this.hidden?.heal()
    this.hidden = undefined
    await ensemble.network.heal()
    await ensemble.signal('CONT', ...this.paused)
    await ensemble.start(...this.killed)
    this.#blocked = undefined
    this.operatorIsCutOff = false
    this.killed.clear()
    this.paused.clear()
    // A server that was paused or cut off can report its old mode for a while, but it cannot commit a write.
    await until('all members accept writes', async () => {
      const voters = await this.voters()
      return (await Promise.all(voters.map((id) => witness.writes(5000, id)))).every(Boolean)
    })
  }

  /** Learns the members after a change, and discards the other servers. */
  async adoptMembership(): Promise<void> {
    const { ensemble } = this
    const voters = await this.voters()
    for (const id of this.servers.filter((one) => !voters.includes(one))) {
      await ensemble.stop(id)
      // A state may have to be removed from this host, too.
      if (this.hidden === undefined) await ensemble.network.destroy(ensemble.host(id))
      this.killed.delete(id)
      this.paused.delete(id)
    }
    this.members = voters
    this.joiner = undefined
    await ensemble.writeInventory({}, voters)
  }

  /** A joiner that has lost its leader may not find one again, so it is reinstalled, as the guide says. */
  async reviveJoiner(): Promise<void> {
    const { joiner, ensemble, witness } = this
    if (joiner === undefined || (await witness.writes(DETECTION_MS, joiner))) return
    this.log(`install and start server ${joiner} again`)
    await ensemble.stop(joiner)
    await ensemble.startJoiner(joiner, this.members)
    await ensemble.serving(joiner)
  }

  /** The committed membership, read at a leader. */
  async voters(): Promise<readonly number[]> {
    const leader = await this.ensemble.leader(...this.servers.filter((id) => this.isRunning(id)))
    return (await this.witness.read(leader)).voters
  }

  /** Waits until no member has changed its mode for longer than servers need to notice a fault. */
  async #settle(): Promise<void> {
    const deadline = performance.now() + ELECTION_LIMIT_MS
    for (let last = '', since = performance.now(); performance.now() < deadline; await sleep(1000)) {
      const now = JSON.stringify([...(await this.modes())])
      if (now !== last) [last, since] = [now, performance.now()]
      if (performance.now() - since > DETECTION_MS) return
    }
  }
}
