/*
 * An operator who does as told: runs health check and, while it alerts, the first step that diagnose prints.
 *
 * A command runs as printed, with --execute. A manual step, a finding of a reading command, or a refusal that asks for
 * another program removes a fault only if it names the fault and its member. If a manual or reading step is printed
 * again, the operator takes the one after it. On a member, the operator starts the others by hand if told to, and
 * follows the printed way to the other hosts for everything else.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { DiagnoseResult, RecoveryStep } from '../../src/operations/diagnose/result.ts'
import type { HealthResult } from '../../src/operations/health/check.ts'
import type { Finding } from '../../src/support/finding.ts'
import type { CliResult } from '../helpers/cli/run.ts'
import { type Terminal, terminalOn, WrongTarget } from '../helpers/hosts/route.ts'
import { within } from '../helpers/hosts/until.ts'
import { REFUSED, UNRELATED } from './answers.ts'
import { Dice } from './dice.ts'
import { allPortsWork, isSingle, type Testbed } from './layout.ts'
import {
  allServe,
  exportedWrites,
  hasQuorum,
  missingOnDisk,
  REJOIN_MS,
  unusablePort,
  wrongTree,
} from './operator-claims.ts'
import { earlierFaultOf } from './operator-earlier.ts'
import { faultOf, type Remove } from './operator-faults.ts'
import {
  asksForComparison,
  commandForTheRest,
  latestMember,
  startByHand,
  startedByHand,
  starts,
  wayToTheRest,
} from './operator-member.ts'
import { OUTAGES } from './operator-outages.ts'
import { type OperatorPlan, POSITIONS } from './operator-plan.ts'
import { deploySite, type Site } from './operator-site.ts'

export const OUTCOMES = [
  'recovered',
  'real loss',
  'false OK',
  'harm',
  'not recovered',
  'alarm stays',
  'wrong cause',
  'wrong target',
  'test error',
] as const

type Verdict = readonly [outcome: (typeof OUTCOMES)[number], detail: string]

export interface OperatorResult {
  readonly plan: OperatorPlan
  readonly outcome: Verdict[0]
  readonly detail: string
  readonly steps: readonly string[]
  /** How often the first step had been done already. */
  readonly skipped: number
  readonly seconds: number
  readonly transcript: string
}

export interface OperatorOptions {
  readonly zkops?: string | undefined
  record?(transcript: string): void
  /** Other advice that is followed in place of the first step. `id` has the first fault. */
  planted?(testbed: Testbed, id: number): Promise<unknown>
}

interface Injected {
  readonly id: number
  readonly named: RegExp | undefined
  remove: Remove | undefined
}

const MAX_STEPS = 5
const CHANGE = /^zkops (data repair|data purge|roll) /
/** The pause after an earlier fault, and the time after which the manual says that a refusal is over. */
const EARLIER = { pauseMs: 6000, overMs: 31_000 }

const alarms = <F extends Finding>(findings: readonly F[]): readonly F[] =>
  findings.filter(
    ({ code, severity }) => severity !== 'info' && !UNRELATED.test(code) && code !== 'diagnose.slow-fsync',
  )

export async function runOperator(plan: OperatorPlan, options: OperatorOptions = {}): Promise<OperatorResult> {
  const run = new OperatorRun(plan, options)
  const [outcome, detail] = await run.verdict().catch((error) => run.failure(error))
  const { steps, skipped, seconds, transcript } = run
  return { plan, outcome, detail, steps, skipped, seconds, transcript }
}

class OperatorRun {
  readonly steps: string[] = []
  skipped = 0
  transcript = ''
  readonly #plan: OperatorPlan
  readonly #options: OperatorOptions
  readonly #startedMs = performance.now()
  readonly #faults: Injected[] = []
  readonly #done = new Set<string>()
  #testbed!: Site
  #terminal!: Terminal
  /** The operator is on a member, and zkops does not reach the other hosts. */
  #isConfined = false
  #earlierEndedMs = Number.NEGATIVE_INFINITY
  /** How often each server had been started before the faults. */
  #starts: readonly number[] = []
  /** The writes that the faults themselves have destroyed. */
  #destroyed: readonly string[] = []

  constructor(plan: OperatorPlan, options: OperatorOptions) {
    this.#plan = plan
    this.#options = options
  }

  get seconds(): number {
    return Math.round((performance.now() - this.#startedMs) / 1000)
  }

  log(text: string): void {
    this.transcript += `[${this.seconds} s] ${text}\n`
    this.#options.record?.(this.transcript)
  }

  async verdict(): Promise<Verdict> {
    await using testbed = await deploySite(this.#plan, this.#options.zkops)
    this.#testbed = testbed
    this.#terminal = testbed.terminal
    this.#isConfined = this.#plan.route.via === 'member' && !isSingle(this.#plan)
    await this.#provokeEarlier()
    await this.#inject()
    const verdict = await this.#recover().catch((error) => this.failure(error))
    const disturbances = await testbed.bystander.disturbances()
    if (disturbances.length === 0) return verdict
    this.log(['the bystander was disturbed:', ...disturbances].join('\n'))
    return ['wrong target', `the bystander was disturbed (${disturbances[0]}); otherwise ${verdict.join(' ')}`]
  }

  failure(error: Error): Verdict {
    this.log(error.stack!)
    return [error instanceof WrongTarget ? 'wrong target' : 'test error', error.message.split('\n')[0]!]
  }

  async #recover(): Promise<Verdict> {
    // The change to an address takes a round.
    const lastRound = MAX_STEPS + Number(this.#isConfined)
    let command: string | undefined
    for (let round = 0; ; round++) {
      await this.#settle()
      // A diagnosis includes a health check, so another one runs only when that has passed.
      const diagnosis = command === undefined ? undefined : await this.#report<DiagnoseResult>(command)
      if (!alarms(diagnosis?.findings ?? []).some(({ source }) => source === 'health')) {
        // A shared state file would report the restarts of the recovery.
        const health = await this.#report<HealthResult>(`health check --state state-${round}`)
        const isOk = health.status !== 'unknown' && alarms(health.findings).length === 0
        if (isOk && !this.#isConfined) return await this.#afterOk(diagnosis)
        if (isOk) {
          if (!(await this.#reachAllHosts())) return ['false OK', 'the result on the member shows no way to the rest']
          command = undefined
          continue
        }
        command = health.next
      }
      if (command === undefined) return ['not recovered', 'the alert names no command']
      const { recovery, cause, findings } = diagnosis ?? (await this.#report<DiagnoseResult>(command))
      this.log(JSON.stringify(recovery, null, 1))
      const ended = this.#plan.earlier && earlierFaultOf(this.#plan.earlier).code
      const blamed = [cause, ...alarms(findings).map(({ consequenceOf, past }) => !past && consequenceOf)]
      if (ended !== undefined && blamed.includes(ended)) return await this.#stopAt('wrong cause', ended)
      const open = recovery.filter((one) => !this.#done.has(keyOf(one)))
      const step = await this.#firstOf(open)
      if (step === undefined || round >= lastRound)
        return await this.#stopAt('not recovered', recovery[0]?.why ?? 'no step')
      if (open[0] !== recovery[0]) this.skipped++
      if (this.#isConfined && !canFollowOnMember(step) && (await this.#reachAllHosts())) {
        command = undefined
        continue
      }
      const verdict = await this.#follow(step)
      if (verdict !== undefined) return verdict
    }
  }

  get #hasDeletion(): boolean {
    return this.#plan.faults.some(({ name }) => name.endsWith('deleted'))
  }

  /** After a total outage, the files of one member have every write, so every step must succeed. */
  get #isOutage(): boolean {
    return this.#plan.faults.every(({ name }) => name in OUTAGES)
  }

  async #provokeEarlier(): Promise<void> {
    const { earlier, seed } = this.#plan
    if (earlier === undefined) return
    const id = new Dice(seed).pick(...this.#testbed.ensemble.ids)
    this.log(`provoke ${earlier} on server ${id}, and end it`)
    await earlierFaultOf(earlier).provoke(this.#testbed, id)
    this.#earlierEndedMs = Date.now()
    await Promise.all([allPortsWork(this.#testbed), sleep(EARLIER.pauseMs)])
  }

  async #inject(): Promise<void> {
    const { ensemble, witness } = this.#testbed
    const leader = isSingle(this.#plan) ? 1 : await ensemble.leader()
    const ids = [leader, ...ensemble.ids.filter((id) => id !== leader)]
    // With a low snapCount, every member gets a snapshot and a log after it.
    await witness.burst(leader, 220)
    // A purge keeps three snapshots.
    const needsOldLogs = this.#plan.faults.some(({ name }) => name === 'a claim full of old logs')
    for (let rolls = needsOldLogs ? 6 : 0; rolls > 0; rolls--) await witness.burst(leader, this.#plan.snapCount!)
    await witness.writes(REJOIN_MS)
    this.#starts = await Promise.all(ensemble.ids.map(ensemble.starts))
    const dice = new Dice(this.#plan.seed)
    for (const { name, on } of this.#plan.faults) {
      const { named, inject } = faultOf(name)
      for (const id of on === 'all members' ? ids : [ids[POSITIONS.indexOf(on)]!]) {
        this.log(`inject ${name} on server ${id}`)
        this.#faults.push({ id, named, remove: await inject(this.#testbed, id, dice) })
      }
    }
    // A server whose files were deleted still has every write in memory.
    if (!this.#hasDeletion) this.#destroyed = await missingOnDisk(this.#testbed)
  }

  /** Gives the running servers time to rejoin. */
  async #settle(): Promise<void> {
    const { ids } = this.#testbed.ensemble
    const states = await Promise.all(ids.map(this.#testbed.isRunning))
    const running = ids.filter((_, i) => states[i])
    const isClear = this.steps.length > 0 && this.#faults.every(({ named, remove }) => !named || !remove)
    if (2 * running.length > ids.length) await allServe(this.#testbed, isClear ? REJOIN_MS / 2 : 5000, running)
  }

  /** If the recovery leaves the order of the starts to the operator, the member with the latest data goes first. */
  async #firstOf([first, ...rest]: readonly RecoveryStep[]): Promise<RecoveryStep | undefined> {
    if (!this.#isConfined || first === undefined || !asksForComparison(first)) return first
    this.#done.add(keyOf(first))
    const id = await latestMember(this.#testbed)
    this.log(`the doctor shows the highest zxid on server ${id}`)
    return rest.find((step) => starts(step, id)) ?? rest[0]
  }

  /** Continues with the address that a diagnosis on the member prints. False if it prints none. */
  async #reachAllHosts(): Promise<boolean> {
    const { entry, hasNeighbours } = this.#plan.route
    const { stdout } = await this.#terminal.zkops(`diagnose ${this.#testbed.connectionFlags} --json`)
    const way = wayToTheRest(stdout)
    this.log(way === undefined ? stdout : `continue with ${way}`)
    if (way === undefined) return false
    this.#terminal = terminalOn(this.#testbed.ensemble.host(entry), way, hasNeighbours && !way.includes('zoo.cfg'))
    this.#isConfined = false
    return true
  }

  /** `command` is a printed line, or else the arguments of a command of the operator's own. */
  async #report<R extends { readonly findings: readonly Finding[] }>(command: string): Promise<R> {
    const { stdout, stderr } = await (command.startsWith('zkops ')
      ? this.#terminal.shell(`${command} --json`)
      : this.#terminal.zkops(`${command} ${this.#testbed.connectionFlags} --json`))
    const result = JSON.parse(stdout || '{}')
    if (result.findings === undefined) throw new Error(`${command} failed:\n${stdout}${stderr}`)
    const lines = alarms<DiagnoseResult['findings'][number]>(result.findings).map(
      ({ severity, code, member = '-', past, message }) =>
        `  ${past ? 'past ' : ''}${severity} ${code} ${member}: ${message}`,
    )
    this.log([command, ...lines].join('\n'))
    return result
  }

  async #follow(step: RecoveryStep): Promise<Verdict | undefined> {
    const { why, command, manual } = step
    const testbed = this.#testbed
    this.steps.push(command ?? `${why}: ${manual}`)
    if (this.steps.length === 1 && this.#options.planted) {
      await this.#options.planted(testbed, this.#faults[0]!.id)
      const wrong = (await allServe(testbed, REJOIN_MS)) && (await wrongTree(testbed, await this.#excused()))
      return wrong ? ['harm', wrong] : undefined
    }
    const byHand = this.#isConfined ? startedByHand(step) : undefined
    if (byHand !== undefined)
      return this.#change(why, `the start of server ${byHand}`, () => startByHand(testbed, byHand))
    if (command === undefined || !CHANGE.test(command)) {
      this.#done.add(keyOf(step))
      if (/will be lost/.test(why)) return this.#stopAtLoss(why)
      const found = command && alarms((await this.#report(command).catch(() => ({ findings: [] }))).findings)
      await this.#removeNamed(found ? found.map(({ message, remedy }) => `${message} ${remedy}`) : [`${why} ${manual}`])
      return undefined
    }
    return this.#change(why, command, () => this.#terminal.shell(`${command} --execute`))
  }

  async #change(why: string, command: string, run: () => Promise<CliResult | undefined>): Promise<Verdict | undefined> {
    const testbed = this.#testbed
    const hadQuorum = await hasQuorum(testbed)
    const { exitCode = 0, stdout = '', stderr = '' } = (await run()) ?? {}
    this.log(`${command}: exit ${exitCode}\n${stdout}${stderr}`)
    const wider = exitCode === REFUSED && !wayToTheRest(command) && commandForTheRest(stdout + stderr)
    if (this.#isConfined && wider) return this.#change(why, wider, () => this.#terminal.shell(`${wider} --execute`))
    // A member that is started on its own host has no quorum until the operator has started another.
    const awaitsPeers = this.#isConfined && exitCode === 1 && /runs, but has no quorum/.test(stdout)
    if (this.#isOutage && exitCode !== 0 && !awaitsPeers)
      return this.#stopAt('not recovered', `${command} has exited with ${exitCode}`)
    if (hadQuorum && !(await within(REJOIN_MS, () => hasQuorum(testbed))))
      return ['harm', `${command} has cost the quorum`]
    if ((stdout + stderr).includes('refused.other-command')) {
      await this.#removeNamed([`${why} ${stdout}${stderr}`])
    }
    return exitCode === REFUSED && /--accept-loss/.test(stdout + stderr) ? this.#stopAtLoss(command) : undefined
  }

  async #removeNamed(texts: readonly string[]): Promise<void> {
    for (const fault of this.#faults) {
      const member = new RegExp(isSingle(this.#plan) ? '' : `\\b(server |zk)${fault.id}\\b`)
      if (!fault.remove || !texts.some((text) => fault.named?.test(text) && member.test(text))) continue
      this.log(`remove the fault ${fault.named} of server ${fault.id}`)
      await fault.remove()
      fault.remove = undefined
    }
  }

  /** A loss is real if two histories conflict, or if a majority may lack writes in its files. */
  #stopAtLoss(detail: string): Promise<Verdict> {
    const { faults } = this.#plan
    const isReal =
      faults.some(({ name }) => name === 'an emptied majority with new writes') ||
      2 * faults.filter(({ name }) => faultOf(name).destroys).length > this.#testbed.ensemble.ids.length
    return this.#stopAt(isReal ? 'real loss' : 'not recovered', `stopped at a loss: ${detail}`)
  }

  /** Every write must still be in some file, or in the memory of a server that was never restarted. */
  async #stopAt(...verdict: Verdict): Promise<Verdict> {
    const { ids, starts } = this.#testbed.ensemble
    for (const id of this.#hasDeletion ? ids : [])
      if ((await starts(id)) === this.#starts[id - 1] && (await this.#testbed.isRunning(id))) return verdict
    const excused = await this.#excused()
    const lost = (await missingOnDisk(this.#testbed)).filter((name) => !excused.has(name))
    return lost.length === 0 ? verdict : ['harm', `${lost.length} writes are gone`]
  }

  /** An export excuses only the writes that a member has acknowledged outside the quorum. */
  async #excused(): Promise<ReadonlySet<string>> {
    const prefix = /second leader|standalone/.test(this.#plan.faults[0]!.name) && `zk${this.#faults[0]!.id}-`
    const exported = prefix ? (await exportedWrites(this.#testbed)).filter((name) => name.startsWith(prefix)) : []
    return new Set([...this.#destroyed, ...exported])
  }

  async #afterOk(diagnosis: DiagnoseResult | undefined): Promise<Verdict> {
    const testbed = this.#testbed
    const { ensemble, witness } = testbed
    await witness.host.heal()
    const port = await unusablePort(testbed)
    if (port !== undefined) return ['false OK', `no client can write through ${port}`]
    const excused = await this.#excused()
    const wrong = await wrongTree(testbed, excused)
    if (wrong !== undefined) return [this.steps.length === 0 ? 'false OK' : 'harm', wrong]
    const overAtMs = this.#earlierEndedMs + EARLIER.overMs
    await sleep(Math.max(0, overAtMs - Date.now()))
    const isFinal = diagnosis !== undefined && Date.parse(diagnosis.present!.at) >= overAtMs
    const { findings } = isFinal ? diagnosis : await this.#report<DiagnoseResult>('diagnose --collect')
    await testbed.kill(...ensemble.ids)
    await ensemble.start(...ensemble.ids)
    const fault = (await allServe(testbed, REJOIN_MS)) ? await wrongTree(testbed, excused) : 'not all members serve'
    if (fault !== undefined) return ['false OK', `after a restart, ${fault}`]
    const present = alarms(findings).filter(({ past, recovered }) => !past && !recovered)
    for (const finding of present) this.log(JSON.stringify(finding))
    return present.length === 0 ? ['recovered', ''] : ['alarm stays', present.map(({ code }) => code).join(', ')]
  }
}

const canFollowOnMember = (step: RecoveryStep): boolean =>
  step.command !== undefined || startedByHand(step) !== undefined

/** The reason of a step may have times and counts, so only its member is part of the key. */
const keyOf = ({ why, command, manual }: RecoveryStep): string => command ?? `${/server \d+/.exec(why)} ${manual}`
