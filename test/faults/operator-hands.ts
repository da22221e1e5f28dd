/* How the operator carries out one step: by pasting what is printed, and otherwise by the work that the text names. */
import type { RecoveryStep } from '../../src/operations/diagnose/result.ts'
import type { CliResult } from '../helpers/cli/run.ts'
import type { Terminal } from '../helpers/hosts/route.ts'
import { within } from '../helpers/hosts/until.ts'
import { REFUSED } from './answers.ts'
import { isSingle } from './layout.ts'
import { hasQuorum, REJOIN_MS } from './operator-claims.ts'
import type { Incident, Verdict } from './operator-incident.ts'
import { startedByHand, wayToTheRest } from './operator-member.ts'
import { isOutage, type OperatorPlan } from './operator-plan.ts'
import {
  acceptsLoss,
  confirmed,
  isChange,
  isZkops,
  type PrintedCommand,
  printedCommands,
  refusalIn,
} from './operator-printed.ts'
import type { Site } from './operator-site.ts'

/** How many commands of successive refusals the operator follows. */
const MAX_REFUSALS = 3

const outputOf = ({ stdout, stderr }: CliResult): string => stdout + stderr

function memberIn(text: string): string | undefined {
  return (/(?<=host of )server \d\b/.exec(text) ?? /\b(?:server |zk)\d\b/.exec(text))?.[0]
}

export class Hands {
  /** What the operator has run. Work by hand counts as one command. */
  readonly commands: string[] = []
  terminal: Terminal
  /** The operator is on a member, and zkops does not reach the other hosts. */
  isConfined: boolean
  /** The last step has ended with a refusal. */
  wasRefused = false
  readonly #plan: OperatorPlan
  readonly #site: Site
  readonly #incident: Incident
  readonly #log: (text: string) => void

  constructor(plan: OperatorPlan, site: Site, incident: Incident, log: (text: string) => void) {
    this.#plan = plan
    this.#site = site
    this.#incident = incident
    this.#log = log
    this.terminal = site.terminalAt(this.entry)
    this.isConfined = plan.route.via === 'member' && !isSingle(plan)
  }

  /** The member at which the operator begins. Nobody begins at a host that is gone. */
  get entry(): number {
    const { entry } = this.#plan.route
    const isGone = this.#incident.faults.some(({ id, returns }) => returns && id === entry)
    return isGone ? (entry % this.#site.ensemble.ids.length) + 1 : entry
  }

  async follow(step: RecoveryStep): Promise<Verdict | undefined> {
    const { why, command, manual } = step
    this.wasRefused = false
    const byHand = this.isConfined ? startedByHand(step) : undefined
    if (byHand !== undefined) return this.#startByHand(byHand, step)
    if (command !== undefined && isChange(command)) return this.#change(why, command, this.terminal)
    if (/will be lost/.test(why) && !this.#incident.goneHost) return this.#incident.stopAtLoss(why)
    if (command === undefined) return this.#work(why, manual!)
    if (!isZkops(command)) return this.#work(why, `Run: ${command}`)

    // A finding is a line with the indented lines below it.
    const findings = outputOf(await this.#paste(command, this.terminal)).split(/\n(?=\S)/)
    if (await this.#incident.removeNamed(findings)) this.commands.push(`by hand: the findings of ${command}`)
    return undefined
  }

  /** Runs the check that the output leaves to a client's host, and acts on its failure. Returns whether that was any work. */
  async checkFromOutside(output: string): Promise<boolean> {
    const advice = output.split('\n').find((line) => line.includes('on the host of a client'))
    const [check] = printedCommands(advice ?? '')
    if (check === undefined) return false
    const { operator } = this.#site.ensemble
    const { exitCode } = await this.#paste(check.line, { shell: (line) => operator.run(line, { user: 'admin' }) })
    const hasWorked = exitCode !== 0 && (await this.#incident.removeNamed([advice!]))
    if (hasWorked) this.commands.push(`by hand: ${advice}`)
    return hasWorked
  }

  /**
   * Runs the check that doctor names for the files that it has not read, and the repair that this check prints. Returns
   * whether that was any work.
   */
  async checkFiles(ids: readonly number[]): Promise<Verdict | boolean> {
    let hasWorked = false
    for (const id of ids) {
      const member = isSingle(this.#plan) ? '' : ` --member ${id}`
      const examination = await this.#paste(`data doctor${member}`, { shell: (args) => this.terminal.zkops(args) })
      if (examination.exitCode > 1) throw new Error(`data doctor has failed:\n${outputOf(examination)}`)
      const repair = printedCommands(outputOf(examination)).find(({ line }) => isChange(line))
      if (examination.exitCode === 0 || repair === undefined) continue
      hasWorked = true
      const verdict = await this.#change(`server ${id}`, repair.line, this.terminal)
      if (verdict !== undefined) return verdict
    }
    return hasWorked
  }

  async #paste(line: string, terminal: Pick<Terminal, 'shell'>): Promise<CliResult> {
    this.commands.push(line)
    const result = await terminal.shell(line)
    this.#incident.read(outputOf(result))
    this.#log(`$ ${line}\nexit ${result.exitCode}\n${outputOf(result)}`)
    return result
  }

  /**
   * Runs the commands of other programs, and removes by hand the faults that the text names but has no command for.
   * Only work that the advice asks for before its first command is done first.
   */
  async #work(why: string, advice: string): Promise<Verdict | undefined> {
    const incident = this.#incident
    const text = `${why}: ${advice}`
    const pasted = printedCommands(advice).filter(({ line, isRuledOut }) => !isRuledOut && !isZkops(line))
    const lines = pasted.map(({ line }) => line)
    const lead = lines.length === 0 ? text : `${memberIn(text)}: ${advice.slice(0, advice.indexOf(lines[0]!))}`
    const faultsBefore = incident.openFaults
    let hasWorked = await incident.removeNamed([lead], lines)
    const hasSprungTrap = await incident.springTraps(lead)
    for (const command of pasted) await this.#paste(command.line, this.#loginFor(command, text))
    if (incident.openFaults < faultsBefore || pasted.length > 0 || hasSprungTrap) await incident.awaitSupervisor()
    const harm = await incident.harmSoFar()
    if (harm === undefined && !hasWorked) hasWorked = await incident.removeNamed([text], lines)
    if (hasWorked || pasted.length === 0) this.commands.push(`by hand: ${text}`)
    return harm
  }

  /** A command runs on the host that the text is about, unless it goes there by itself. */
  #loginFor({ line, isForRoot }: PrintedCommand, text: string): Pick<Terminal, 'shell'> {
    if (line.startsWith('ssh ')) return this.terminal
    const id = Number(memberIn(text)?.at(-1) ?? this.entry)
    if (id === this.#incident.goneHost?.id) return { shell: (one) => this.terminal.shell(`ssh zk${id} ${one}`) }
    return { shell: (one) => this.#site.ensemble.host(id).run(one, { user: isForRoot ? 'root' : 'admin' }) }
  }

  /** Starts a member if the doctor on its host allows it. Otherwise the repair that the doctor prints starts it. */
  async #startByHand(id: number, { why, manual }: RecoveryStep): Promise<Verdict | undefined> {
    if (id === this.#incident.goneHost?.id) return this.#work(why, `server ${id} is unreachable`)
    const login = this.#site.loginOn(id)
    const examination = await this.#paste(printedCommands(manual!)[0]!.line, login)
    if (examination.exitCode === 0) {
      this.commands.push(`by hand: start server ${id}`)
      return void (await this.#site.ensemble.start(id))
    }
    const repair = printedCommands(outputOf(examination)).find(({ line }) => isChange(line))
    if (repair !== undefined) return this.#change(why, repair.line, login)
    return this.#work(why, outputOf(examination))
  }

  async #change(why: string, command: string, terminal: Terminal, refusals = 0): Promise<Verdict | undefined> {
    const [site, incident] = [this.#site, this.#incident]
    const hadQuorum = await hasQuorum(site)
    const result = await this.#paste(confirmed(command), terminal)
    this.wasRefused = result.exitCode === REFUSED
    const refusal = this.wasRefused ? refusalIn(outputOf(result)) : ''
    const next = refusals < MAX_REFUSALS ? this.#commandAfter(command, refusal) : undefined
    const isWider = this.isConfined && next !== undefined && wayToTheRest(next) !== undefined
    // A member that is started on its own host has no quorum until the operator has started another.
    const awaitsPeers = this.isConfined && result.exitCode === 1 && /runs, but has no quorum/.test(result.stdout)
    // After a total outage, the files of one member have every write, so every step must succeed.
    if (isOutage(this.#plan) && result.exitCode !== 0 && !awaitsPeers && !isWider)
      return incident.stopAt('not recovered', `${command} has exited with ${result.exitCode}`)
    if (hadQuorum && !(await within(REJOIN_MS, () => hasQuorum(site))))
      return ['harm', `${command} has cost the quorum`]
    if (!this.wasRefused) return undefined

    if (acceptsLoss(command)) return incident.stopAt('not recovered', `refused in spite of its consent: ${command}`)
    if (next !== undefined) return this.#change(why, next, terminal, refusals + 1)
    const harm = refusal.includes('refused.other-command') ? await this.#work(why, refusal) : undefined
    if (harm !== undefined) return harm
    return /--accept-loss/.test(refusal) && !incident.goneHost ? incident.stopAtLoss(command) : undefined
  }

  /**
   * The command that a refusal prints. The operator consents to a loss only while a host is gone. One of the members
   * that remain then has every acknowledged write, so none may be missing afterwards.
   */
  #commandAfter(refused: string, refusal: string): string | undefined {
    const mayConsent = this.#incident.goneHost !== undefined
    const isFollowed = ({ line, isRuledOut }: PrintedCommand): boolean => (acceptsLoss(line) ? mayConsent : !isRuledOut)
    const changes = printedCommands(refusal).filter(
      ({ line }) => isChange(line) && confirmed(line) !== confirmed(refused),
    )
    const consent = mayConsent ? /\bpass (--accept older-data)/.exec(refusal)?.[1] : undefined
    return changes.find(isFollowed)?.line ?? (consent && `${refused} ${consent}`)
  }
}
