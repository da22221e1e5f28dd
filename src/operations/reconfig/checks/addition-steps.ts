/*
 * Lists the steps that lead to a successful `reconfig add`, in order and with complete commands. An earlier step can
 * change the flags of the later ones, for example by creating an inventory or a superuser.
 */

import { inventoryFile } from '../../../change/install/inventory.ts'
import { type Target, targetFlags } from '../../../config/inventory/target.ts'
import { hostKind } from '../../../config/topology.ts'
import { addressOfServer } from '../../../ensemble/all-hosts.ts'
import { entersContainer } from '../../../ensemble/command-routes.ts'
import { CONFIG_DIRECTORY_RISK } from '../../../ensemble/preflight/config-directory.ts'
import { quoted } from '../../../support/shell-words.ts'
import { loginFlags } from '../enable/superuser.ts'

/** Splits a name such as zk01.example.com into its prefix, its number and its domain. */
const NUMBERED_HOST = /^([a-z][\w-]*?)(\d+)((?:\.[\w.-]+)?)$/i
const BARE_ID = /^(?:server\.)?(\d+)$/

export interface Addition {
  readonly target: Target
  /** The members, with the hosts of their entries. */
  readonly members: readonly { readonly id: number | null; readonly host: string; readonly clientPort: number | null }[]
  /** The arguments of `reconfig add`. */
  readonly servers: readonly string[]
  readonly isEnabled: boolean
  readonly hasWriteAccess: boolean
  readonly hasSuperuser: boolean
  /** Commands run as root on every member's host. */
  readonly hasRoot: boolean
  /** What root must run on the members before reconfig can be enabled. */
  readonly preparations: readonly string[]
}

/** Pure. Empty for containers, whose platform creates the members, and for loopback addresses, which no other host can join. */
export function additionSteps(addition: Addition): readonly string[] {
  const { target, members, isEnabled, hasWriteAccess, hasSuperuser, preparations } = addition
  const isOnLoopback = members.every(({ host }) => hostKind(host) !== 'other')
  if (isOnLoopback || target.servers.some(({ exec }) => entersContainer(exec))) return []

  const { step: initStep, flags } = rootAccessOf(addition)
  const needsLogin = !hasWriteAccess && target.auth === null
  const createsLogin = needsLogin && !hasSuperuser
  const steps = initStep === undefined ? [] : [initStep]
  const preparationLead = `Let the server store the membership beside zoo.cfg. ${CONFIG_DIRECTORY_RISK}`
  steps.push(...preparations.map((command) => `${preparationLead}. On each member, run: sudo ${command}`))
  if (!isEnabled || createsLogin) {
    const goals = isEnabled ? [] : ['enable reconfig']
    if (createsLogin) goals.push('create a superuser')
    steps.push(`Restart the members to ${goals.join(' and ')}: zkops reconfig enable${flags}`)
  }

  // The last command needs login flags, unless an inventory records the superuser that was just created.
  if (needsLogin && hasSuperuser) return [...steps, addStep(addition, `${flags} --auth-user super`)]
  const isLoginUnrecorded = createsLogin && initStep === undefined && inventoryFile(target) === undefined
  return [...steps, addStep(addition, isLoginUnrecorded ? flags + loginFlags(target) : flags)]
}

/** The step that gives zkops root on the hosts, and the flags that select the ensemble after it. */
function rootAccessOf({ target, members, hasRoot }: Addition): {
  readonly step?: string
  readonly flags: string
} {
  const { source, selector, given } = target
  if (hasRoot) return { flags: '' }
  if (source.kind === 'host' && source.address.scheme === 'ssh') {
    return { flags: targetFlags({ ...given, ...selector, sudo: true }) }
  }
  // `other` is neither a loopback nor a wildcard host. `additionSteps` has checked that there is one.
  const { host, clientPort } = members.find((member) => hostKind(member.host) === 'other')!
  // An address in the environment would take precedence over the new inventory, unless the ensemble is named.
  const entry = {
    inventory: selector.inventory,
    ensemble: selector.ensemble ?? ((selector.connect ?? given.config) && 'main'),
  }
  const {
    jaas,
    clientConfig,
    hostCredentials,
    tlsCa,
    tlsCert,
    tlsKey,
    tlsServername,
    authUser,
    authScheme,
    passwordFile,
  } = given
  const initFlags = targetFlags({
    ...entry,
    jaas,
    clientConfig,
    hostCredentials,
    tlsCa,
    tlsCert,
    tlsKey,
    tlsServername,
  })
  return {
    step: `Give zkops access to the hosts: zkops init ${quoted(addressOfServer(host, clientPort))} --sudo${initFlags}`,
    flags: targetFlags({ ...entry, authUser, authScheme, passwordFile }),
  }
}

/** The `reconfig add` command, with a likely host for each id that the inventory lacks. */
function addStep({ target, members, servers }: Addition, flags: string): string {
  const entries = servers.map((server) => {
    const match = BARE_ID.exec(server)
    if (match === null) return server
    const id = Number(match[1])
    const isInInventory = target.servers.some((candidate) => candidate.id === id)
    return isInInventory ? server : `server.${id}=${likelyHost(id, members) ?? 'HOST'}`
  })
  const naming = entries.some((entry, i) => entry !== servers[i])
    ? 'Name the new host, which needs'
    : 'Add the host, which needs'
  return `${naming} only Java and ZooKeeper: zkops reconfig add ${entries.map(quoted).join(' ')} --install${flags}`
}

/** Continues the members' numbering, as from zk1, zk2 and zk3 to zk4. */
function likelyHost(id: number, members: Addition['members']): string | undefined {
  const guesses = members.map((member) => {
    const [, prefix, digits, domain] = NUMBERED_HOST.exec(member.host) ?? []
    if (digits === undefined || !member.id) return undefined
    const hostNumber = Number(digits) + id - member.id
    return `${prefix}${String(hostNumber).padStart(digits.length, '0')}${domain}`
  })
  return new Set(guesses).size === 1 ? guesses[0] : undefined
}
