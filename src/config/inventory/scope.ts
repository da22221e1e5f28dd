/* The cluster and namespace, or the engine, in which the name of a pod or container has its meaning. Pure. */

/** A field is undefined if the tool does not report it, as kubectl does not inside a cluster. */
export interface Scope {
  readonly tool: 'kubectl' | 'docker'
  readonly context?: string | undefined
  readonly namespace?: string | undefined
  /** The URL of the API server or engine, without a user. Two kubeconfigs may have contexts of the same name. */
  readonly endpoint?: string | undefined
  /** The command that makes this scope the current one again. Undefined unless `exec` relied on the current one. */
  readonly switchCommand?: string | undefined
}

const LOCAL_ENGINE = 'unix:///var/run/docker.sock'

/** A phrase such as "context prod, namespace zk". Empty if nothing is known. */
export function scopeText({ tool, context, namespace, endpoint }: Scope): string {
  if (tool === 'kubectl') {
    return [context && `context ${context}`, namespace && `namespace ${namespace}`].filter(Boolean).join(', ')
  }
  if (context === undefined) return ''
  // The default context follows DOCKER_HOST, so its name says nothing about the engine.
  const followsVariable = context === 'default' && endpoint !== undefined && endpoint !== LOCAL_ENGINE
  return followsVariable ? `Docker host ${endpoint}` : `Docker context ${context}`
}

/** The fields of a target whose members are in these scopes. */
export function scopeFields(scopes: readonly Scope[]): { readonly scopes: readonly Scope[]; readonly scope?: string } {
  const scope = [...new Set(scopes.map(scopeText))].filter(Boolean).join(' and ')
  return scope === '' ? { scopes } : { scopes, scope }
}
