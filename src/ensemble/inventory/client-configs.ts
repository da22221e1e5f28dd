/*
 * Loads the client settings of a target: the Java properties files for the client port and for the AdminServer, the
 * files that are read through an address, and the settings of zkCli.sh. Most commands need none, so the readers are
 * imported on first use.
 */

import type { TargetBase } from '../../config/inventory/build-target.ts'
import type { ClientConfigs } from '../../config/inventory/credentials.ts'
import { type CredentialGap, credentialGap, givenCredentials } from '../../config/inventory/host-credentials.ts'
import { DEFAULT_TIMEOUT_MS, type Environment, type LiveOptions } from '../../config/inventory/target.ts'
import { ZkopsError } from '../../support/errors.ts'
import { warn } from '../../support/warn.ts'

/** Throws `input.*` and the failures of `exec`. */
export async function loadClientConfigs(
  base: TargetBase,
  options: LiveOptions,
  environment: Environment,
): Promise<ClientConfigs> {
  const configs = await loadNamedConfigs(base, options)
  if (options.hostCredentials || base.hostCredentials) {
    const { askedSettings } = await import('../credentials/use-host.ts')
    return { ...configs, host: await askedSettings(base, options, configs, environment) }
  }
  const gap = credentialGap(base, options, configs) ?? (await probedGap(base, options, configs, environment))
  if (gap === undefined) return configs
  const { neededSettings } = await import('../credentials/use-host.ts')
  return { ...configs, host: await neededSettings(gap, base, options, configs, environment) }
}

/** A connect string does not say what its servers require. They are asked only if there is a variable to use. */
async function probedGap(
  base: TargetBase,
  options: LiveOptions,
  configs: ClientConfigs,
  { CLIENT_JVMFLAGS: flags }: Environment,
): Promise<CredentialGap | undefined> {
  if (!flags?.includes('-D') || base.source.kind !== 'connect') return undefined
  const { scheme, hasTls, hasSasl } = givenCredentials(base, options, configs)
  if (hasTls) return undefined
  const { probeGap } = await import('../credentials/probe-gap.ts')
  const lacksLogin = scheme === undefined && !hasSasl
  return probeGap(base.connect, { flags, lacksLogin }, options.timeoutMs ?? DEFAULT_TIMEOUT_MS)
}

/** The files that the flags and the inventory name. A flag outranks the inventory. Prints the warnings about them. */
export async function loadNamedConfigs(base: TargetBase, options: LiveOptions): Promise<ClientConfigs> {
  const { client, memberFiles } = await loadClientPortFiles(base, options)
  const adminFile = options.admin?.clientConfig ?? base.admin?.clientConfig
  const admin = adminFile === undefined ? undefined : await readLocalConfig(adminFile)

  for (const text of [...(client?.warnings ?? []), ...(admin?.warnings ?? [])]) warn(text)
  const jaas = options.jaas ?? base.jaas
  if (client?.sasl === null && jaas !== undefined) {
    warn(`${client.file} sets zookeeper.sasl.client=false, so ${jaas} is not used and zkops does not log in with SASL.`)
  }
  if (admin?.tls === null) {
    throw new ZkopsError('input.malformed', `${admin.file} does not enable TLS for the AdminServer`, {
      file: admin.file,
      hint: 'Set zookeeper.client.secure=true and zookeeper.ssl.trustStore.location in the file.',
    })
  }
  return { client, admin, memberFiles }
}

async function loadClientPortFiles(base: TargetBase, options: LiveOptions): Promise<ClientConfigs> {
  const { source } = base
  const { clientConfig, jaas, passwordFile, tlsCa, tlsCert } = options
  const seesOtherFiles = source.kind === 'host' && (source.sudo || source.address.scheme !== 'local')
  if (seesOtherFiles && (clientConfig ?? jaas ?? passwordFile ?? tlsCa ?? tlsCert) !== undefined) {
    const { readNamedFiles } = await import('../credentials/named-files.ts')
    return readNamedFiles(base, options)
  }
  const file = clientConfig ?? base.clientConfig
  return file === undefined ? {} : { client: await readLocalConfig(file) }
}

async function readLocalConfig(file: string): Promise<NonNullable<ClientConfigs['client']>> {
  const { readClientConfig } = await import('../../config/client/files.ts')
  return readClientConfig(file)
}
