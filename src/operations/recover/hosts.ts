/*
 * Examines the hosts on which `recover apply --install` sets up the new members. A member either gets an empty host,
 * or takes over the installation of a surviving member (in place).
 */

import type { ServerWork } from '../../change/install/servers.ts'
import { onEach, siteName } from '../../change/install/site.ts'
import { type Launch, launchOf } from '../../ensemble/restart/launch.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { type Refusal, refusal, throwIfRefused } from '../../support/change.ts'
import { pathsOfInstaller } from '../config/generate/service.ts'
import { hostNotes } from '../install/host-notes.ts'
import { configNameRefusal, hostsRefusal, platformRefusal } from '../install/host-refusals.ts'
import { examineHost, factsOf, type NewServer } from '../install/hosts.ts'
import type { MemberSite } from '../install/member-site.ts'
import { moveNotes, moveRefusal } from '../install/rehearse.ts'
import { sampleOf } from '../install/served.ts'
import type { RecoveryData } from './deployment.ts'
import type { Recovery } from './draft.ts'
import { fenceStep } from './next-steps.ts'

export interface RecoveryHosts {
  readonly servers: readonly NewServer[]
  readonly survivors: readonly MemberSite[]
  /** The survivors whose installation a new member takes over. */
  readonly inPlace: readonly MemberSite[]
  /** The survivor whose installation `server` takes over. Undefined on a new host. */
  survivorOf(server: NewServer): MemberSite | undefined
}

/** `renamed` pairs the id of each survivor that is taken over with that of its new member. Throws `refused.*`. */
export async function examineHosts(
  { generated, release }: Recovery,
  survivors: readonly MemberSite[],
  renamed: readonly (readonly [oldId: number, newId: number])[],
  work: ServerWork,
): Promise<RecoveryHosts> {
  throwIfRefused(platformRefusal(work.target.servers))
  const servers = await onEach(generated, ({ installer }) => examineHost(installer, release, { keepsUnit: true }, work))
  const survivorOf = ({ executor }: NewServer): MemberSite | undefined =>
    survivors.find((site) => renamed.some(([oldId, newId]) => oldId === site.executor.id && newId === executor.id))
  const inPlace = servers.flatMap((server) => survivorOf(server) ?? [])
  return { servers, survivors, inPlace, survivorOf }
}

/** Without a `requestedRelease`, the hosts must have a release that the survivors have. */
export function recoveryHostsRefusal(
  { servers, survivors, inPlace, survivorOf }: RecoveryHosts,
  requestedRelease: string | undefined,
  snapshotBytes: number,
): Refusal | null {
  const renumbered = servers.find((server) => {
    const survivor = survivorOf(server)
    return survivor !== undefined && survivor.service?.start.text !== server.service?.start.text
  })
  if (renumbered !== undefined) {
    return refusal(
      'id',
      `the commands of ${siteName(survivorOf(renumbered)!)} depend on its id. Keep that id in --server`,
    )
  }

  const installedReleases = servers.filter(survivorOf).flatMap((server) => factsOf(server)?.releases ?? [])
  const releases = requestedRelease === undefined ? installedReleases : [requestedRelease]
  return (
    hostsRefusal(servers, { releases, snapshotBytes }, (server) => (survivorOf(server) ? 'member' : 'empty')) ??
    configNameRefusal(servers, survivors[0]?.survey.files.config?.path ?? 'zoo.cfg') ??
    inPlace.map((site) => moveRefusal(site, snapshotBytes)).find(Boolean) ??
    null
  )
}

export function recoveryNotes({ servers, inPlace, survivorOf }: RecoveryHosts, { lost }: Recovery): readonly string[] {
  return [
    `Your confirmation states that you have done this: ${fenceStep(lost)}`,
    ...hostNotes(servers.filter((server) => !survivorOf(server))),
    ...moveNotes(inPlace),
  ]
}

/** What the journal records to install and verify the members without the survivors. */
export function installationOf(
  { servers, survivors, survivorOf }: RecoveryHosts,
  { tree, accepted, members }: Recovery,
  hasOtherSettings: boolean,
): Pick<RecoveryData, 'paths' | 'tree' | 'launches'> {
  return {
    paths: servers.map((server) => ({
      ...pathsOfInstaller(server.installer),
      isInPlace: survivorOf(server) !== undefined,
    })),
    tree: { acceptedEpoch: Number(accepted), sample: sampleOf(tree.content), members },
    launches: Object.fromEntries(
      servers.map((server) => [
        server.executor.id,
        expectedLaunch(survivorOf(server)?.survey, survivors[0]?.survey, hasOtherSettings),
      ]),
    ),
  }
}

/**
 * A member keeps the user and flags of the survivor on its host. On a new host, where that user may have another uid, it
 * gets those of the `first` survivor. With `hasOtherSettings`, its peers decide the flags. Pure.
 */
export function expectedLaunch(
  ownSurvey: Survey | undefined,
  first: Survey | undefined,
  hasOtherSettings: boolean,
): Launch {
  const { user, flags } = launchOf(ownSurvey ?? first) ?? {}
  const keepsUid = ownSurvey !== undefined || user === undefined
  return { user: keepsUid ? user : 'unprivileged', flags: hasOtherSettings ? undefined : flags }
}
