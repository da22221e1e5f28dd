import { join } from 'node:path'
import { clientAddresses } from '../../config/inventory/target.ts'
import { hostPort } from '../../support/host-port.ts'
import { quoted } from '../../support/shell-words.ts'
import { commandOn, scriptCommand } from '../config/install-command.ts'
import { entryOf } from '../config/joiner/listing.ts'
import type { GeneratedMember } from './generate.ts'
import type { OldMembers } from './old-members.ts'

const RESTART_CLIENTS =
  'Restart the clients, which do not detect the recovery, and set the ACL of /zookeeper/config again if it had one.'
const LOSSLESS_CLIENT_STEP = `Notify application owners. ${RESTART_CLIENTS}`
export const CLIENT_STEP = `Notify application owners of the time after which writes may be lost. ${RESTART_CLIENTS}`

export function fenceStep(lost: OldMembers['lost']): string {
  const names = lost?.map((id) => `server ${id}`).join(', ') || 'every lost member'
  return `Fence ${names} permanently: cut the power or network, or disable the service. If a majority of the old members starts without reaching the new ones, it forms a separate ensemble.`
}

/** Runs each install.sh. No member may start before all have the tree, because the old data would win an election. */
export function deploySteps(generated: readonly GeneratedMember[], output: string): readonly string[] {
  const hostOf = ({ own }: GeneratedMember): string => own.line.addresses[0]!.host
  const installs = generated.map((member) => {
    const { id, confDir } = member.installer
    const command = scriptCommand({ directory: join(output, String(id)), host: hostOf(member), script: 'install.sh' })
    return `Install server.${id}, with zoo.cfg in ${confDir} (--conf-dir): ${command}`
  })
  const starts = generated.map((member) =>
    commandOn(hostOf(member), `sudo systemctl enable --now ${quoted(member.installer.unit)}`),
  )
  return [...installs, `Once all are installed, start them: ${starts.join(' && ')}`]
}

/** The steps that the operator takes after the files are written, in order. */
export function nextSteps(
  generated: readonly GeneratedMember[],
  { lost, majority }: OldMembers,
  { output }: { readonly output: string },
): readonly string[] {
  const servers = generated.map((member) => entryOf(member, []))
  const plaintext = clientAddresses(servers, false)
  const clients = (plaintext.length > 0 ? plaintext : clientAddresses(servers, true)).map(hostPort)
  const tls = plaintext.length > 0 ? '' : ' (add your --client-config, or --tls-ca, --tls-cert and --tls-key)'
  return [
    fenceStep(lost),
    ...deploySteps(generated, output),
    `Verify the members${tls}: zkops recover verify ${quoted(output)} --connect ${quoted(clients.join(','))}`,
    'Give the clients and any inventory only the new members. With --member and --install, zkops does the steps from 2 to this one.',
    majority ? LOSSLESS_CLIENT_STEP : CLIENT_STEP,
  ]
}
