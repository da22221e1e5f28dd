/*
 * The interface through which hosts, Compose and Kubernetes supply the next steps of config generate, and the steps
 * and checks that they share.
 */

import type { Release } from '../../../../config/release.ts'
import { MAX_MEMBERS, votersOf } from '../../../../quorum/quorum.ts'
import { call } from '../../../../support/shell-words.ts'
import type { GeneratedMember } from '../extras/extra.ts'
import type { NewFile } from '../files.ts'
import type { GenerateOptions } from '../generate.ts'
import { canJoin, type Rollout, USE_RECONFIG } from '../membership/judge-change.ts'
import type { ServerList } from '../membership/lists.ts'
import type { Output } from '../output.ts'

export interface DeploymentInputs {
  readonly output: Output
  readonly generated: readonly GeneratedMember[]
  readonly release: Release
  /** The flags that select the ensemble in a printed zkops command. */
  readonly target: readonly string[]
}

export interface ListChange {
  readonly from: ServerList
  readonly to: ServerList
  readonly joining: readonly number[]
  /** The members that are in both lists, in restart order. */
  readonly staying: readonly number[]
  readonly leaving: readonly number[]
}

export interface PendingJobs {
  readonly options: GenerateOptions
  /** The files generated for --with. */
  readonly files: readonly NewFile[]
  /** The names of those that are not deployed yet. */
  readonly pending: readonly string[]
  readonly isUpdate: boolean
}

/** Except in `redeploy`, no step may stop more than one member of the ensemble at a time. */
export interface Deployment {
  /** The server list in the replaced files, or undefined if the output directory did not contain this deployment. */
  readonly from: ServerList | undefined
  readonly to: ServerList
  readonly target: readonly string[]
  /** Returns why this rollout cannot deploy the new files to the running members, and what to do instead. */
  obstacle(rollout: Rollout | undefined): string | undefined
  /** Starts a new ensemble. */
  install(): string[]
  /** Stops an existing ensemble and starts it with the new files. Its members get no first-start permission. */
  redeploy(change: ListChange): string[]
  /** Deploys changed settings, sizes or releases to the same members. */
  update(change: ListChange): string[]
  /** Rolls out a new static server list. */
  replaceList(change: ListChange): string[]
  /** Adds start and stop steps to the reconfig commands: servers start before they join, and leave before they stop. */
  reconfigure(change: ListChange, commands: readonly string[]): string[]
  /** Installs the scheduled jobs. */
  jobSteps(jobs: PendingJobs): string[]
}

/** Returns the step only if there are members that it applies to. */
export function stepIf(members: readonly unknown[], step: string): string[] {
  return members.length === 0 ? [] : [step]
}

export function serverNames(ids: readonly number[]): string {
  return ids.map((id) => `server.${id}`).join(', ')
}

/** The voters that lose their vote. They should give up leadership before the other members get the new list. */
export function losingVote({ from, to }: ListChange): number[] {
  return votersOf(from).filter((id) => to.servers.get(id) !== 'participant')
}

const RELEASE_IN_HEADER = /^#.*\bZooKeeper (\d+\.\d+)/m

/** Whether the header of a replaced zoo.cfg names another release line. */
export function isUpgrade({ output, release }: DeploymentInputs, { staying }: ListChange): boolean {
  const oldReleaseLines = staying.map((id) => RELEASE_IN_HEADER.exec(output.before(`${id}/zoo.cfg`) ?? '')?.[1])
  return oldReleaseLines.some((line) => line !== undefined && line !== release.line)
}

/**
 * Tells the user to delete the leaving members from the inventory. Generating keeps them there, because the earlier
 * steps need them until they have stopped.
 */
export function retireStep({ leaving }: ListChange, inventory: string): string[] {
  return stepIf(leaving, `Delete ${serverNames(leaving)} from ${inventory}.`)
}

/** Why running containers cannot change to the new list. Undefined if they can, or if the deployment is new. */
export function containerObstacle(from: ServerList | undefined, to: ServerList): string | undefined {
  if (from === undefined) return undefined
  return logVolumeObstacle(from, to) ?? removalObstacle(from, to)
}

/**
 * Rejects enabling reconfig and removing a member in one run. All members must restart with reconfig before the
 * removal, but the new files omit the leaving member's container.
 */
function removalObstacle(from: ServerList, to: ServerList): string | undefined {
  const leaving = [...from.servers.keys()].filter((id) => !to.servers.has(id))
  if (from.reconfig || !to.reconfig || leaving.length === 0) return undefined
  return `cannot enable reconfig and remove ${serverNames(leaving)} in one run: all present members must restart with reconfig first. ${USE_RECONFIG}`
}

/** The steps that prepare the volumes of stopped containers for a start with the new files. */
export function volumeSteps({ from, to, joining }: ListChange): string[] {
  const steps: string[] = []
  if (from.hasLogDir !== to.hasLogDir) {
    steps.push(`Move the transaction logs of each member to its ${to.hasLogDir ? 'log' : 'data'} volume.`)
  }
  // If the old voters are not a quorum of the new list, the joiners have to vote. `canJoin` supports at most
  // MAX_MEMBERS voters.
  const joinersNeedData = new Set([from, to].flatMap(votersOf)).size <= MAX_MEMBERS && !canJoin(from, to)
  if (joinersNeedData && joining.length > 0) {
    steps.push(
      `Copy the snapshots and transaction logs of the most recent member to ${serverNames(joining)}, which cannot vote without data.`,
    )
  }
  return steps
}

/** The variable that makes start.sh accept this list unchecked. Its value must equal that script's `voters` output. */
export function acceptVoters(list: ServerList): string {
  const quorumRules = [
    ...[...list.groups].map(([group, ids]) => `group.${group}=${ids.join(':')}`),
    ...[...list.weights].flatMap(([id, weight]) => (weight === 1 ? [] : `weight.${id}=${weight}`)),
  ]
  return `ACCEPT_VOTERS=${[...quorumRules.sort(), ...votersOf(list).toSorted((a, b) => a - b)].join()}`
}

/** Rejects adding or removing the log volume: a container would lose its logs, and StatefulSet claims are immutable. */
function logVolumeObstacle(from: ServerList, to: ServerList): string | undefined {
  if (from.hasLogDir === to.hasLogDir) return undefined
  return from.hasLogDir
    ? 'the members would lose the volume with their transaction logs. Pass --log-dir'
    : 'the members would get an empty volume for their transaction logs. Keep the previous profile, without --log-dir'
}

/** With fewer voters, no restart leaves a quorum. */
export const MIN_ROLLING_VOTERS = 3

export function survivesRestart(list: ServerList): boolean {
  return votersOf(list).length >= MIN_ROLLING_VOTERS
}

/** A step that runs "zkops roll". */
export function rollStep(purpose: string, list: ServerList, words: readonly string[]): string {
  if (survivesRestart(list)) return `${purpose}, one member at a time: ${call('zkops', 'roll', ...words)}`
  return `${purpose}, which interrupts the service: ${call('zkops', 'roll', ...words, '--accept', 'downtime')}`
}
