/*
 * Generates zkops.yaml for containers. In an existing file, the entry gets the current servers and directories, and
 * keeps the user's commands, credentials and comments. An entry that reaches the members in another way is not changed.
 */

import { join } from 'node:path'
import { readEnsemble } from '../../../../config/ensemble.ts'
import { serversOf } from '../../../../config/inventory/from-config.ts'
import type { InventoryServer } from '../../../../config/inventory/inventory.ts'
import { mergedInventory, newInventory } from '../../../../config/inventory/merge.ts'
import { readYaml, type YamlText } from '../../../../config/inventory/yaml.ts'
import { finding } from '../../../../config/profiles/findings.ts'
import { INVENTORY_NAME } from '../../../../ensemble/inventory/find.ts'
import { readInventory } from '../../../../ensemble/inventory/read.ts'
import { ZkopsError } from '../../../../support/errors.ts'
import type { Finding } from '../../../../support/finding.ts'
import { servicesIn } from '../extras/compose.ts'
import { type Extra, type GeneratedMember, valueFor } from '../extras/extra.ts'
import { kubectlFor, statefulSetIn } from '../extras/statefulset.ts'
import type { NewFile } from '../files.ts'
import { podLists, type ServerList, serverLists } from '../membership/lists.ts'
import type { Output } from '../output.ts'

export interface ContainerTarget {
  readonly kind: 'compose' | 'kubernetes'
  /** The flags that select its entry. */
  readonly target: readonly string[]
}

export interface ContainerInventory {
  readonly files: readonly NewFile[]
  readonly containers: readonly ContainerTarget[]
  readonly findings: readonly Finding[]
}

interface Entry {
  readonly kind: ContainerTarget['kind']
  readonly list: ServerList
  readonly commands: Readonly<Record<string, unknown>>
}

/** Recognizes the `exec` of an entry, even after the user has added flags or a wrapper. */
const EXEC = { compose: /docker|podman|nerdctl/, kubernetes: /kubectl|\{pod\}/ } as const

export function containerInventory(
  extras: readonly Extra[],
  name: string,
  generated: readonly GeneratedMember[],
  output: Output,
): ContainerInventory {
  const entries: Entry[] = []
  if (extras.includes('kubernetes')) entries.push(kubernetesEntry(name, generated, output))
  if (extras.includes('compose')) entries.push(composeEntry(generated, output))
  if (entries.length === 0) return { files: [], containers: [], findings: [] }

  const file = join(output.directory, INVENTORY_NAME)
  const targets = (names: readonly string[]): ContainerTarget[] =>
    entries.map(({ kind }, i) => ({
      kind,
      target: ['--inventory', file, ...(names[i] ? ['--ensemble', names[i]] : [])],
    }))
  try {
    let text = output.before(INVENTORY_NAME)
    // This throws if the existing file is invalid.
    if (text !== undefined) readInventory(file)
    const names: string[] = []
    for (const entry of entries) {
      const updated = withEntry(text, entry, name, generated)
      text = updated.text
      names.push(updated.name)
    }
    const isOnly = Object.keys(ensemblesIn(text)).length === 1
    return { files: [{ name: INVENTORY_NAME, text: text! }], containers: targets(isOnly ? [] : names), findings: [] }
  } catch (error) {
    if (!(error instanceof ZkopsError)) throw error
    const message = `${file} is not updated: ${error.message}`
    const findings = [finding('generate.inventory-kept', 'warning', message, { evidence: { inventory: file } })]
    return { files: [], containers: targets([]), findings }
  }
}

function kubernetesEntry(name: string, generated: readonly GeneratedMember[], output: Output): Entry {
  const statefulSet = statefulSetIn(output.after, name)
  const kubectl = kubectlFor(statefulSet)
  // A StatefulSet cannot stop a single pod, so there is no stop or start.
  const commands = {
    pod: `${statefulSet.name}-{ordinal}`,
    exec: `${kubectl} exec -i {pod} -c ${statefulSet.container} -- sh -c`,
    restart: { here: `${kubectl} delete pod {pod}` },
  }
  return { kind: 'kubernetes', list: podLists(output, generated).to, commands }
}

function composeEntry(generated: readonly GeneratedMember[], output: Output): Entry {
  const container = [...servicesIn(output.after).values()][0]?.containerPattern ?? '{host}'
  const lifecycle = ['restart', 'stop', 'start'].map((verb) => [verb, { here: `docker ${verb} ${container}` }])
  const commands = { exec: `docker exec -i ${container} sh -c`, ...Object.fromEntries(lifecycle) }
  return { kind: 'compose', list: serverLists(output, generated).to, commands }
}

type Ensembles = Readonly<Record<string, { readonly via?: unknown; readonly exec?: unknown } | null>>

function ensemblesIn(text: string | undefined): Ensembles {
  return text === undefined ? {} : ((readYaml(text) as YamlText).value as { ensembles: Ensembles }).ensembles
}

function withEntry(
  text: string | undefined,
  { kind, list, commands }: Entry,
  ensemble: string,
  generated: readonly GeneratedMember[],
): { readonly name: string; readonly text: string } {
  const ensembles = ensemblesIn(text)
  const isNew = (name: string): boolean => !Object.hasOwn(ensembles, name)
  const isOwn = (name: string): boolean =>
    ensembles[name]?.via === 'exec' && EXEC[kind].test(String(ensembles[name].exec))
  const name = isNew(ensemble) || isOwn(ensemble) ? ensemble : `${ensemble}-${kind}`
  const config = `${generated[0]!.paths.confDir}/zoo.cfg`
  const servers = serversIn(list, generated, kind).map((server) => ({ ...server, config: isNew(name) ? null : config }))
  const fields = isNew(name) ? { config, logs: 'container', via: 'exec', ...commands } : {}
  const known = { name, zookeeper: null, connect: null, servers, fields }
  if (text === undefined) return { name, text: newInventory(known) }
  const merged = mergedInventory(text, readYaml(text) as YamlText, known)
  // A file that needs no update also keeps its layout.
  return { name, text: JSON.stringify(ensemblesIn(merged)) === JSON.stringify(ensembles) ? text : merged }
}

function serversIn(list: ServerList, generated: readonly GeneratedMember[], kind: Entry['kind']): InventoryServer[] {
  const ensemble = readEnsemble([...list.lines.values()].map(({ setting }) => setting))
  return generated.map((server) => {
    // All pods have the settings of the first member.
    const source = kind === 'kubernetes' ? generated[0]! : server
    const port = (key: string): number | null => Number(valueFor(source, key)) || null
    const defaults = {
      clientPort: port('clientPort'),
      secure: port('secureClientPort'),
      clientHost: null,
      ownId: server.member.id,
      admin: valueFor(source, 'admin.enableServer') === 'false' ? null : port('admin.serverPort'),
      dataDir: source.paths.dataDir,
      dataLogDir: source.paths.logDir,
    }
    return serversOf(ensemble, defaults).find(({ id }) => BigInt(id) === server.member.id)!
  })
}
