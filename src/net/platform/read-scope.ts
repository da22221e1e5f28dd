/* Asks kubectl or docker which context and namespace an `exec` would use now. Both only read their own configuration. */

import { LOCAL_ENGINE, type Scope } from '../../config/inventory/scope.ts'
import { quoted } from '../../support/shell-words.ts'
import { objectIn, type Run } from './ask.ts'
import type { Container } from './container.ts'
import type { KubeConfig } from './kubernetes-objects.ts'

/** The output of `docker context inspect`. */
interface DockerContext {
  readonly Name?: string
  readonly Endpoints?: { readonly docker?: { readonly Host?: string } }
}

export interface FoundScope {
  readonly scope: Scope
  /** The namespace that the context selects by itself. */
  readonly defaultNamespace?: string | undefined
}

const NAMES_ENGINE = /^(?:-[Hc]|--(?:host|context)(?:=|$))/

const withoutUser = (url: string | undefined): string | undefined => url?.replace(/(?<=:\/\/)[^/]*@/, '')

/** Undefined for a tool without contexts, and for Docker on another host, where the operator switches none. */
export function scopedTool({ platform, tool, engineCommand }: Container): Scope['tool'] | undefined {
  if (platform === 'kubernetes') return 'kubectl'
  const { program, args } = engineCommand()
  const isRemote = [program, ...args].some((word) => /(?:^|[\s/])ssh(?:\s|$)/.test(word))
  return tool === 'docker' && !isRemote ? 'docker' : undefined
}

/** `container` must have a `scopedTool`. Throws `interrupted`. */
export async function readScope(container: Container, run: Run): Promise<FoundScope> {
  if (container.platform !== 'kubernetes') {
    return { scope: dockerScope(container, objectIn(await run(container.engineCommand('context', 'inspect')))) }
  }
  const config = objectIn(await run(container.command('config', 'view', '--minify', '-o', 'json')))
  return kubectlScope(container, config, process.env.KUBERNETES_SERVICE_HOST !== undefined)
}

/** Pure. */
export function kubectlScope(
  { options, command }: Container,
  config: KubeConfig | undefined,
  isInCluster: boolean,
): FoundScope {
  const entry = config?.contexts?.[0]
  const context = entry?.name
  if (context === undefined) {
    return { scope: { tool: 'kubectl', context: options.context, namespace: options.namespace } }
  }

  // Inside a cluster, a context without a namespace gets that of the pod, which kubectl does not show.
  const defaultNamespace = entry?.context?.namespace || (isInCluster ? undefined : 'default')
  const switches: string[] = []
  if (options.context === undefined) switches.push(command('config', 'use-context', context).text)
  if (options.namespace === undefined && defaultNamespace !== undefined) {
    switches.push(command('config', 'set-context', context, `--namespace=${defaultNamespace}`).text)
  }
  const scope: Scope = {
    tool: 'kubectl',
    context,
    namespace: options.namespace ?? defaultNamespace,
    endpoint: withoutUser(config?.clusters?.[0]?.cluster?.server),
    switchCommand: switches.join(' && ') || undefined,
  }
  return { scope, defaultNamespace }
}

function dockerScope({ engineCommand }: Container, inspected: DockerContext | undefined): Scope {
  const host = inspected?.Endpoints?.docker?.Host
  const context = inspected?.Name
  // A docker that is another program, such as Podman, prints no endpoint and takes no --context.
  if (host === undefined || context === undefined) return { tool: 'docker' }
  const scope: Scope = { tool: 'docker', context, endpoint: withoutUser(host) }
  if (engineCommand().args.some((word) => NAMES_ENGINE.test(word))) return scope

  const selection =
    context === 'default' && host !== LOCAL_ENGINE
      ? `export DOCKER_HOST=${quoted(host)}`
      : `unset DOCKER_HOST && ${engineCommand('context', 'use', context).text}`
  return { ...scope, switchCommand: `unset DOCKER_CONTEXT && ${selection}` }
}
