/* Loads the Java client properties files of a target: one for the client port, and one for the AdminServer. */

import type { TargetBase } from '../../config/inventory/build-target.ts'
import type { ClientConfigs } from '../../config/inventory/credentials.ts'
import type { LiveOptions } from '../../config/inventory/target.ts'
import { ZkopsError } from '../../support/errors.ts'
import { warn } from '../../support/warn.ts'

/** A flag outranks the inventory. Prints the warnings about the files. Throws `input.*`. */
export async function loadClientConfigs(base: TargetBase, options: LiveOptions): Promise<ClientConfigs> {
  const clientFile = options.clientConfig ?? base.clientConfig
  const adminFile = options.admin?.clientConfig ?? base.admin?.clientConfig
  if (clientFile === undefined && adminFile === undefined) return {}

  const { readClientConfig } = await import('../../config/client/files.ts')
  const client = clientFile === undefined ? undefined : readClientConfig(clientFile)
  const admin = adminFile === undefined ? undefined : readClientConfig(adminFile)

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
  return { client, admin }
}
