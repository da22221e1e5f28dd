/*
 * A new server's service and install script. The service comes from the first of these that is available:
 *
 * 1. A peer: a member whose host was inspected, so that its service, files and accounts can be copied.
 * 2. The text of a member's unit, with the paths adapted.
 * 3. The template, which --zookeeper-home always selects.
 */

import type { SiteFile } from '../../../change/install/stage.ts'
import { packagedScript } from '../../../net/remote/script.ts'
import { quoted } from '../../../support/shell-words.ts'
import { CONFIG_NAME, configPathOf, type Installer, installScript } from '../generate/service.ts'
import type { ServiceCopy } from './copy.ts'
import type { GeneratedJoiner } from './member-files.ts'
import type { Peer } from './peer.ts'
import { peerService } from './peer-service.ts'
import { serviceFunctions } from './service-functions.ts'
import { hasInitScript, peerOf, privateFileOf, type ServiceInputs } from './service-source.ts'
import { type ServiceTarget, targetOf } from './service-target.ts'
import { unitService } from './unit-service.ts'

/** The part of an installer that depends on where its service comes from. */
export interface Service extends Pick<Installer, 'user' | 'requires' | 'origin' | 'commands' | 'fallbackCommands'> {
  readonly files: readonly SiteFile[]
  readonly copy: ServiceCopy
}

/** With `bundle`, the script also installs a restored tree, and keeps the old data under that undo id. */
export function installerOf(
  joiner: Omit<GeneratedJoiner, 'directory'>,
  inputs: ServiceInputs,
  bundle?: string,
): Installer {
  const peer = peerToCopy(inputs, joiner.unit)
  const target = targetOf(joiner, inputs)
  const confPaths = confPathsOf(joiner.files, target)
  const service =
    peer === undefined ? unitService(target, inputs, bundle) : peerService(peer, joiner, target, inputs, confPaths)
  const script = renderScript(joiner, target, service, inputs, bundle)

  const { copy, files: serviceFiles, ...serviceFields } = service
  return {
    ...target,
    ...serviceFields,
    line: joiner.own.line,
    files: [...joiner.files, ...serviceFiles, { name: 'install.sh', bytes: Buffer.from(script) }],
    destinations: destinationsOf(confPaths, copy),
  }
}

function peerToCopy(inputs: ServiceInputs, unit: string): Peer | undefined {
  const peer = peerOf(inputs)
  if (peer === undefined) return undefined
  // An init script can start only the server that it was written for.
  return hasInitScript(peer) && peer.unit !== unit ? undefined : peer
}

/** All files belong in the configuration directory, except myid. */
function confNamesOf(files: GeneratedJoiner['files']): readonly string[] {
  return files.map(({ name }) => name).filter((name) => name !== 'myid')
}

/** The path of each configuration file on the host, by name. */
function confPathsOf(files: GeneratedJoiner['files'], target: ServiceTarget): ReadonlyMap<string, string> {
  const pathOf = (name: string): string => (name === CONFIG_NAME ? configPathOf(target) : `${target.confDir}/${name}`)
  return new Map(confNamesOf(files).map((name) => [name, pathOf(name)]))
}

/** The staged name of each file that is installed unconditionally, by its path on the host. */
function destinationsOf(confPaths: ReadonlyMap<string, string>, copy: ServiceCopy): Installer['destinations'] {
  const destinations = new Map<string, string>()
  for (const [name, path] of confPaths) destinations.set(path, name)
  for (const { path, name, unless } of copy.files) {
    if (unless === undefined) destinations.set(path, name)
  }
  return destinations
}

export const swapFunctions = (): string => ['data', 'swap'].map(packagedScript).join('').trimEnd()

function renderScript(
  { own, files }: Pick<GeneratedJoiner, 'own' | 'files'>,
  target: ServiceTarget,
  service: Service,
  inputs: ServiceInputs,
  bundle: string | undefined,
): string {
  const { confDir, dataDir, logDir, unit } = target
  const hasOwnSettings = String(inputs.hasOwnSettings ?? false)
  const restoreValues = bundle === undefined ? {} : { bundle, hasOwnSettings, swap: swapFunctions() }
  const template = bundle === undefined ? 'config/install-joiner.sh' : 'config/install-restored.sh'
  return installScript(template, {
    ...restoreValues,
    id: String(own.id),
    confDir: quoted(confDir),
    dataDir: quoted(dataDir),
    logDir: quoted(logDir),
    unit: quoted(unit),
    user: quoted(service.user),
    confFiles: confNamesOf(files).join(' '),
    service: serviceFunctions(service.copy, target.configName, service.requires.groups, privateFileOf(inputs)),
  })
}
