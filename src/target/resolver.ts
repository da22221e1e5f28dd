/*
 * Turns the flags and the environment of a command into its target. Only `cli/` imports this directory, so an operation
 * works on the target that it is given and cannot look for another.
 *
 * 1. --connect, --config or --ensemble selects it, else ZKOPS_ENSEMBLE, else ZKOPS_CONNECT, else the inventory's only or
 *    default ensemble, else this host.
 * 2. The inventory is --inventory, else zkops.yaml in the working directory or an ancestor, else the user's own.
 *    A name that is not in it may refer to a sandbox. A sandbox is never selected implicitly.
 * 3. Flags take precedence over the environment, and the environment over the inventory.
 *
 * The readers are imported on first use, because most offline commands need no target.
 *
 * An operation receives a `Target`, or a `LazyTarget` if it may need none. Roles, zxids and processes are observed
 * again before each step, but what the target means never changes. default-input.ts turns the server that is found
 * into the --config or --member of an offline command.
 */

import type { CredentialGap, TerminalDefault } from '../config/inventory/host-credentials.ts'
import type { FoundTarget, LazyTarget, LiveOptions, TargetHosts } from '../config/inventory/target.ts'
import type { CredentialOffer } from '../ensemble/credentials/offer.ts'
import type { Discovery } from '../ensemble/discovery/model.ts'
import { type SearchContext, searchContext } from '../ensemble/inventory/search-context.ts'
import { podAddressOf } from '../net/platform/pod-host.ts'
import type { Change } from '../support/change.ts'
import type { ChosenTarget, OnChosen } from '../support/chosen-target.ts'
import { parseHostAddress } from '../support/host-address.ts'
import type { Selector } from '../support/selector.ts'
import { quoted } from '../support/shell-words.ts'
import { describeTarget, type ShownTarget } from './describe.ts'
import { namedSelection } from './named-selection.ts'
import type { Access, Selection } from './selection.ts'
import type { FoundBase } from './sources.ts'

export type Reaches = LiveOptions['reaches']

/** One resolver serves one command, or all lines of a shell. It reads each source once. */
export class Resolver {
  readonly #givenSearch: SearchContext | undefined
  readonly #terminalDefault: TerminalDefault
  readonly #bases = new Map<string, Promise<FoundBase>>()
  readonly #completed = new Map<FoundBase, Promise<FoundBase>>()
  readonly #targets = new Map<string, Promise<FoundTarget>>()
  #chosen: FoundBase | undefined
  #chosenOptions: LiveOptions = {}
  #selection: Selection | undefined
  #named: Selection | undefined
  #choice: ChosenTarget | undefined
  #listener: OnChosen | undefined
  #member: number | undefined
  #hosts: readonly string[] = []
  #lastLive: { readonly base: FoundBase['base']; readonly target: FoundTarget['target'] } | undefined

  constructor(search?: SearchContext, terminalDefault: TerminalDefault = 'login') {
    this.#terminalDefault = terminalDefault
    this.#givenSearch = search
  }

  get search(): SearchContext {
    return this.#givenSearch ?? searchContext()
  }

  /** The target that the command asked for last, which is the one that its plan changes. */
  get shown(): ShownTarget | undefined {
    return this.#chosen && describeTarget(this.#chosen, this.search.home)
  }

  /** Why a change to that target must name its server. */
  get changeAmbiguity(): Error | undefined {
    const source = this.#chosen?.base.source
    return source?.kind === 'host' ? source.changeAmbiguity : undefined
  }

  /** Refuses a change to the members of that target if its inventory has reached another ensemble. */
  async guard(change: Change, accept: readonly string[], signal: AbortSignal): Promise<Change> {
    const base = this.#chosen?.base
    if (base?.source.kind !== 'inventory') return change
    const live = this.#lastLive?.base.source === base.source ? this.#lastLive.target : undefined
    const { guardedChange } = await import('./guard.ts')
    return guardedChange(change, { base, live }, accept, signal)
  }

  /** How printed commands select that target again. Until it is resolved, that is what the flags name. */
  get selection(): Selection | undefined {
    return this.#selection ?? this.#named
  }

  /** What would give the command more access. It is also known after a search that found a server, and then failed. */
  get access(): Access {
    const { selection } = this
    const knowsOnlyPorts = selection?.source === 'connect' || selection?.source === 'config'
    const hostAddress = knowsOnlyPorts ? selection.address : this.#choice?.widerAddress
    const lacksHosts = hostAddress !== undefined || selection?.servers.some(({ exec }) => exec === null)
    // ssh reaches neither a pod nor its Service.
    const podAddress = lacksHosts ? this.#hosts.map(podAddressOf).find(Boolean) : undefined
    return { lacksRoot: this.#choice?.lacksRoot ?? false, widerAddress: podAddress ?? hostAddress }
  }

  /** Takes the flags of a command. `listener` gets each server that a search chooses, and may throw to reject it. */
  begin(selector: Selector, listener?: OnChosen): void {
    this.#named = namedSelection(selector)
    this.#listener = listener
    this.#hosts = []
  }

  readonly onChosen: OnChosen = (choice) => {
    this.#listener?.(choice)
    this.#choice = choice
  }

  /** The one member that the command works on, by its flag or by default. */
  get member(): number | undefined {
    return this.#member
  }

  selectMember(ids: number | readonly number[] | undefined): void {
    const [id, ...others] = [ids].flat()
    this.#member = others.length === 0 ? id : undefined
  }

  /** Records that the files of this host's server are read in place. `connect` is the address that selects it again. */
  selectFilesInPlace(connect: string | undefined): void {
    this.#selection ??= {
      source: 'host',
      flags: connect === undefined ? '' : ` --connect ${quoted(connect)}`,
      servers: [],
    }
  }

  /** Throws `usage.*` if the target is ambiguous or missing, `input.*` if a file cannot be read, and `server.refused`. */
  async live(typedOptions: LiveOptions): Promise<FoundTarget> {
    const { completeTarget, withVariables } = await import('./complete.ts')
    const options = withVariables(await this.#read(typedOptions), typedOptions, this.search)
    const foundBase = await this.#choose(options)
    const found = await once(this.#targets, JSON.stringify(options), async () => ({
      ...(await completeTarget(foundBase, options, this.search, this.#terminalDefault)),
      onHosts: (hosts) => {
        this.#hosts = hosts
      },
    }))
    this.#lastLive = { base: foundBase.base, target: found.target }
    return found
  }

  /** Whether the live target that the command asked for last has the credentials of zkCli.sh by default. */
  get hasDefaultLogin(): boolean {
    return this.#lastLive?.target.hostCredentials === 'default'
  }

  /** What --host-credentials would add to the live target that the command asked for last. Undefined if nothing. */
  async credentialOffer(gap: CredentialGap): Promise<CredentialOffer | undefined> {
    if (this.#lastLive === undefined) return undefined
    const { credentialOffer } = await import('../ensemble/credentials/offer.ts')
    return credentialOffer(gap, this.#lastLive.base, this.#lastLive.target, this.search.environment)
  }

  /** The target without its credentials, for work that needs no client port. Throws like `live`. */
  async hosts(options: LiveOptions): Promise<TargetHosts> {
    const { hostsOf } = await import('./complete.ts')
    return hostsOf(await this.#choose(await this.#forHosts(options)), options)
  }

  /** The target as its source defines it, before any flag is applied. Throws like `live`. */
  async base(options: LiveOptions): Promise<FoundBase['base']> {
    return (await this.#choose(options)).base
  }

  /** Like `hosts`, but with only the saved members, and undefined if nothing names any server and this host has none. */
  async hostsIfAny(options: LiveOptions): Promise<TargetHosts | undefined> {
    const { isNoTarget } = await import('../config/inventory/target.ts')
    const { hostsOf } = await import('./complete.ts')
    return this.#choose(options)
      .then((found) => hostsOf(found, options))
      .catch((error) => (isNoTarget(error) ? undefined : Promise.reject(error)))
  }

  /** For a command that may need no target. */
  lazy(options: LiveOptions): LazyTarget {
    return { hosts: () => this.hosts(options), live: () => this.live(options) }
  }

  /**
   * The target as far as the user has written it down. It asks no host, and is undefined if one would have to be asked.
   * It does not become the command's target.
   */
  async listed(options: LiveOptions): Promise<FoundBase['base'] | undefined> {
    const { isListed } = await import('./sources.ts')
    return isListed(options, this.search) ? (await this.#read(options)).base : undefined
  }

  /** The inventory's entry for the target. Undefined for another source. It does not become the command's target. */
  async saved(options: LiveOptions): Promise<FoundBase['saved']> {
    return (await this.#read(options)).saved
  }

  /** All that the hosts at the address in `options` show of their servers, for `init`. Throws like `live`. */
  async discovery(options: LiveOptions): Promise<Discovery> {
    const { discover } = await import('../ensemble/discovery/discover.ts')
    return discover(parseHostAddress(options.connect!), { ...options, isThorough: true, onChosen: this.onChosen })
  }

  /** The `backup` entry of a listed target. An ensemble that has one becomes the command's target. */
  async listedBackup(options: LiveOptions): Promise<TargetHosts['backup']> {
    const backup = (await this.listed(options))?.backup
    if (backup !== undefined) await this.#choose(options)
    return backup
  }

  /** Work on the files of one saved member needs no other. */
  async #forHosts(options: LiveOptions): Promise<LiveOptions> {
    const isSaved = (await this.#read(options)).base.servers.some(({ id }) => id === this.#member)
    return { ...options, reaches: isSaved ? undefined : 'hosts' }
  }

  async #choose(options: LiveOptions): Promise<FoundBase> {
    const [foundBase, { describeSelection }] = await Promise.all([this.#readAll(options), import('./selection.ts')])
    // A request for the hosts carries no login, so it keeps that of an earlier request for the same target.
    this.#chosenOptions =
      foundBase.base.source === this.#chosen?.base.source ? { ...this.#chosenOptions, ...options } : options
    this.#chosen = foundBase
    this.#selection = describeSelection(foundBase, this.#chosenOptions)
    return foundBase
  }

  /** Once the added members were sought, every later request gets them too. */
  async #readAll(options: LiveOptions): Promise<FoundBase> {
    const found = await this.#read(options)
    if (found.saved !== undefined && options.reaches !== undefined) {
      const { looksForMembers, withAddedMembers } = await import('./added-members.ts')
      const isDue = !this.#completed.has(found) && looksForMembers(found, options)
      if (isDue) this.#completed.set(found, withAddedMembers(found, options, this.search.home))
    }
    return this.#completed.get(found) ?? found
  }

  async #read(options: LiveOptions): Promise<FoundBase> {
    const { findBase } = await import('./sources.ts')
    const { inventory, ensemble, connect, config, sudo = false } = options
    const key = JSON.stringify([inventory, ensemble, connect, config, sudo])
    return once(this.#bases, key, () => findBase({ ...options, onChosen: this.onChosen }, this.search))
  }
}

/** A failure is not kept, so that a line of a shell can be repeated. */
function once<T>(results: Map<string, Promise<T>>, key: string, find: () => Promise<T>): Promise<T> {
  const earlierResult = results.get(key)
  if (earlierResult !== undefined) return earlierResult
  const result = find()
  results.set(key, result)
  result.catch(() => results.delete(key))
  return result
}
